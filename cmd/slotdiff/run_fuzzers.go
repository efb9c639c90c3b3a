package main

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/running"
	"github.com/slotdiff/slotdiff/app/running/fuzzphase"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
)

// episodeFlags adds the flags for the episodes of fuzz swarm and fuzz bus in a run of two builds.
func episodeFlags(fl *pflag.FlagSet, p *fuzzphase.Plans) {
	*p = fuzzphase.DefaultPlans()
	fl.Uint64Var(&p.Swarm.Episodes, "swarm-episodes", p.Swarm.Episodes, "add `N` episodes of fuzz swarm, which the shards share; the default is for a run of all cases with --new")
	fl.DurationVar(&p.Swarm.Duration, "swarm-time", 0, "in place of those episodes, search for this long after the cases of the first shard")
	fl.Uint64Var(&p.Bus.Episodes, "bus-episodes", p.Bus.Episodes, "with --new, add the unsafe cases and `N` episodes of fuzz bus to a run of all cases; its shards share them")
}

// chooseEpisodes decides whether a run has episodes of fuzz swarm and fuzz bus. A run with --new has them if it selects all cases, or if a flag such as
// --bus-episodes asks for them. Any other run can only ask with --swarm-episodes. A run with --rest-of counts as having all cases if it names none.
func chooseEpisodes(fl *pflag.FlagSet, p *fuzzphase.Plans, o running.Options, allCases bool) error {
	shard, _ := selection.ParseShard(o.Shard) // --shard has been validated already
	p.Swarm.Shard, p.Bus.Shard = shard, shard
	swarmFlag := "swarm-episodes"
	switch byTime := fl.Changed("swarm-time"); {
	case byTime && fl.Changed(swarmFlag):
		return errors.New("--swarm-time replaces --swarm-episodes; give only one")
	case p.Swarm.Duration < 0:
		return fmt.Errorf("--swarm-time %v: must not be negative", p.Swarm.Duration)
	case byTime:
		swarmFlag, p.Swarm.Episodes, p.Swarm.Shard = "swarm-time", 0, campaign.Shard{}
	}
	keep := func(plan *fuzzphase.Plan, flag string) error {
		plan.AllCases = allCases
		asked := fl.Changed(flag)
		switch {
		case asked && flag == "swarm-episodes": // the swarm checks a cluster against itself
		case asked && plan.Searches() && !o.Rules.New:
			return fmt.Errorf("--%s compares two builds; add --new, or use slotdiff fuzz %s", flag, plan.Name())
		case !o.Rules.New, !allCases && !asked, plan.Duration > 0 && shard.Index > 0:
			plan.Episodes, plan.Duration = 0, 0
		}
		return nil
	}
	return errors.Join(keep(&p.Swarm, swarmFlag), keep(&p.Bus, "bus-episodes"))
}

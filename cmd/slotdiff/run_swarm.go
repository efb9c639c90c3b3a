package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/internal/app/swarmphase"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
)

// swarmPhase has the flags for the episodes of fuzz swarm in a run of two builds.
type swarmPhase struct {
	swarmphase.Plan
	// change is [campaign.Env].Change.
	change string
}

func (p *swarmPhase) flag(fl *pflag.FlagSet) {
	fl.Uint64Var(&p.Episodes, "swarm-episodes", swarmphase.DefaultEpisodes, "with --new, add `N` episodes of fuzz swarm to a run of all cases; its shards share them")
	fl.DurationVar(&p.Duration, "swarm-time", 0, "in place of those episodes, search for this long after the cases of the first shard")
}

// choose drops the phase unless it was asked for, or the run has all cases. The rest of a stopped run has it too.
func (p *swarmPhase) choose(fl *pflag.FlagSet, o *suiteOptions, allCases bool) error {
	shard, _ := parseShard(o.shard) // it has been checked
	byTime, byCount := fl.Changed("swarm-time"), fl.Changed("swarm-episodes")
	p.Asked, p.AllCases = byTime || byCount, allCases
	flag := "--swarm-episodes"
	if byTime {
		flag, p.Episodes = "--swarm-time", 0
	} else {
		p.Shard = shard
	}
	switch {
	case byTime && byCount:
		return errors.New("--swarm-time replaces --swarm-episodes; give only one")
	case p.Duration < 0:
		return fmt.Errorf("--swarm-time %v: must not be negative", p.Duration)
	case p.Asked && p.Searches() && !o.gate.New:
		return errors.New(flag + " compares two builds; add --new, or use slotdiff fuzz swarm")
	case !o.gate.New, !allCases && !p.Asked, byTime && shard.Index > 0:
		*p = swarmPhase{}
	}
	return nil
}

func (s *session) beginSwarm(ctx context.Context, suite *gate.Suite, cases gate.Run, out report.Printer) *swarmphase.Phase {
	return swarmphase.Begin(ctx, swarmphase.Options{
		Plan: s.swarm.Plan, Change: s.swarm.change, Suite: suite, Cases: cases, Out: out,
		Campaign:       campaign.Options{FailFlaky: s.gate.FailFlaky, Triage: s.triageOf(suite)},
		AllowAdditions: s.gate.AllowAdditions, MeasuresCoverage: s.untested.store != nil, Public: evidence.HidesShipped(s.format == "github"),
	})
}

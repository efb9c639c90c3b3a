package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cluster"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/oracle/process"
)

// clusterFuzz holds the flags of fuzz cluster, and the engine and the server of --upgrade-from that the command has
// opened.
type clusterFuzz struct {
	cmd                         *fuzzer
	opts                        cluster.Options
	faults, upgradeFrom, replay string
	engine                      *cluster.Engine
}

// Defaults that differ from those of other campaigns, because an episode takes about half a minute.
const (
	clusterDuration     = 2 * time.Minute
	clusterReduceBudget = 3 * time.Minute
	// clusterReplays is how often --replay runs a schedule before it concludes that the schedule no longer fails.
	clusterReplays = 3
)

func fuzzClusterCommand() *fuzzer {
	c := &clusterFuzz{}
	c.cmd = campaignCommand(campaignUse{
		short: "Inject faults into real clusters of the target, under writes",
		long: `Starts a cluster of the target, and injects a random sequence of faults (a schedule)
while clients write: kills, pauses, partitions, delays, failovers, slot migrations and membership
changes. Checks epochs, votes, convergence, replicas, restarts and the clients' history, and
compares outages with Redis's. A violation that Redis does not show is confirmed, reduced, and saved
with a replay command and a timeline. With --oracle none, the checks alone decide.

Servers like Redis run in virtual time, where the faults are denser and a schedule replays exactly.

With --upgrade-from, each episode is a rolling upgrade to the target.`,
		help: `

--shard, --resume, --baseline and the exit codes work as for the other fuzzers.
See docs/reference/cluster.md.`,
		example: `slotdiff fuzz cluster --target "cmd:./my-server" --max-time 10m --seed random
  slotdiff fuzz cluster --target cmd:./v2 --upgrade-from cmd:./v1 --faults none`,
		flags: c.flags, ownInputs: true,
		Name: "cluster", SelfChecking: true,
		Prepare: c.prepare, Release: c.release, Engine: c.newEngine, Adjust: c.adjust,
		LeftOut: func() []string { return c.engine.LeftOut },
		Unsuited: func(env campaign.Env) error {
			if env.Oracle == nil {
				return cluster.Unsuited(env.Target, env.Server, env.Hook)
			}
			return cmp.Or(cluster.Unsuited(env.Oracle, feature.Server{}, ""), cluster.Unsuited(env.Target, env.Server, env.Hook))
		},
	})
	clockFlag(c.cmd.Flags(), &c.cmd.opt.Rules)
	return c.cmd
}

func (c *clusterFuzz) flags(fl *pflag.FlagSet) {
	fl.IntVar(&c.opts.Plan.Shards, "masters", plan.MinShards, fmt.Sprintf("masters in each cluster, %d to %d", plan.MinShards, plan.MaxShards))
	fl.IntVar(&c.opts.Plan.Replicas, "replicas", 0, fmt.Sprintf("replicas of each master, 0 to %d (default: each seed draws 1 or 2)", plan.MaxReplicas))
	fl.StringVar(&c.faults, "faults", "all", "`kinds` of fault: all, none, or some of "+strings.ReplaceAll(plan.All.String(), ",", ", "))
	fl.StringVar(&c.upgradeFrom, "upgrade-from", "", "start every node as this `server`, then replace them one at a time by the target")
	fl.BoolVar(&c.opts.Plan.Rollback, "rollback", false, "with --upgrade-from: go back to the old version afterwards")
	fl.StringVar(&c.replay, "replay", "", "run only the schedule in this `file`")
	fl.Lookup("max-time").Usage = "stop after this time (2m if --execs is not given either)"
	fl.IntVar(&c.opts.Workers, "parallel", 0, "episodes to run at once (default: depends on the CPU count and the cluster size)")
	reduceFor(fl, clusterReduceBudget)
}

// reduceFor changes the default of --max-reduce-time.
func reduceFor(fl *pflag.FlagSet, d time.Duration) {
	budget := fl.Lookup("max-reduce-time")
	budget.DefValue = d.String()
	if err := budget.Value.Set(budget.DefValue); err != nil {
		panic(err) // a Duration always formats as a valid duration
	}
}

// prepare checks the flags, reads the schedule of --replay, and opens the server of --upgrade-from.
func (c *clusterFuzz) prepare(ctx context.Context) (err error) {
	fl, p := c.cmd.Flags(), &c.opts.Plan
	switch {
	case p.Shards < plan.MinShards || p.Shards > plan.MaxShards:
		return fmt.Errorf("--masters %d: want %d to %d", p.Shards, plan.MinShards, plan.MaxShards)
	case p.Replicas < 0 || p.Replicas > plan.MaxReplicas:
		return fmt.Errorf("--replicas %d: want 0 to %d", p.Replicas, plan.MaxReplicas)
	case c.opts.Workers < 0:
		return fmt.Errorf("--parallel %d: want at least 1, or 0 to choose automatically", c.opts.Workers)
	case p.Rollback && c.upgradeFrom == "":
		return errors.New("--rollback needs --upgrade-from")
	case !fl.Changed("replicas"):
		p.Replicas = -1
	}
	if err := c.opts.SetFaults(c.faults); err != nil {
		return fmt.Errorf("--faults: %w", err)
	}
	if c.replay != "" {
		if c.opts.Schedule, err = replay.ReadSchedule(c.replay); err != nil {
			return err
		}
		if err := cluster.Validate(c.opts.Schedule); err != nil {
			return fmt.Errorf("%s: %w", c.replay, err)
		}
	}
	if c.upgradeFrom == "" {
		return nil
	}
	old, err := gate.OpenSpec(ctx, "--upgrade-from", c.upgradeFrom, process.Extras{Progress: reporting.Lines(c.cmd.ErrOrStderr())})
	if err == nil && old.Recorded() {
		return errors.New("--upgrade-from: a recording cannot be upgraded; name a server")
	} else if err == nil {
		c.opts.Old = old.Driver
	}
	return err
}

func (c *clusterFuzz) release() error {
	if c.opts.Old == nil {
		return nil
	}
	return c.opts.Old.Close()
}

func (c *clusterFuzz) newEngine(ctx context.Context, env campaign.Env) (_ campaign.Engine, err error) {
	fl := c.cmd.Flags()
	if c.engine, err = cluster.New(ctx, env, c.opts); err != nil {
		return nil, fmt.Errorf("fuzz cluster: %w", err)
	}
	lost := slices.IndexFunc(c.engine.LeftOut, func(line string) bool {
		_, rest, _ := strings.Cut(line, " ")
		return strings.HasPrefix(rest, "faults")
	})
	if lost >= 0 && fl.Changed("faults") && c.faults != "all" {
		return nil, fmt.Errorf("fuzz cluster: --faults %s: %s", c.faults, c.engine.LeftOut[lost])
	}
	return c.engine, nil
}

func (c *clusterFuzz) adjust(env campaign.Env, opts *campaign.Options) {
	opts.Corpus, opts.Own = c.engine.Digest(), ""
	opts.Concurrency, opts.Workers = c.engine.Workers, c.engine.Workers
	if c.replay == "" { // a missing feature would fail the replay of a fixed bug, and a schedule that needs such a feature is refused
		opts.Lacks = env.Lacking(feature.Transactions | feature.Scripts | feature.PubSub | c.engine.Needs(c.opts.Plan.Faults))
	}
	switch {
	case opts.Duration > 0 || opts.Execs > 0:
	case c.replay != "":
		opts.Execs, opts.UntilFinding = clusterReplays, true
	default:
		opts.Duration = clusterDuration
	}
	words := opts.Triage.Flags
	for _, name := range []string{"oracle", "target", "upgrade-from", "control"} {
		if f := c.cmd.Flags().Lookup(name); f.Changed {
			words = append(words, "--"+name+"="+f.Value.String())
		}
	}
	c.engine.Replay = func(path string) string {
		if c.cmd.opt.Servers.Control { // replay has no such flag
			return evidence.CommandLine(append([]string{"fuzz", "cluster", "--replay", path}, words...)...)
		}
		return evidence.CommandLine(append([]string{"replay", path}, words...)...)
	}
}

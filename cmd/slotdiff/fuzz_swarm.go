package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/internal/app/vocabulary"
	"github.com/slotdiff/slotdiff/internal/harness/checks"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

const (
	swarmDuration     = time.Minute
	swarmReduceBudget = 75 * time.Second
	// swarmReplaysAtOnce is how many clusters run the trace of --replay.
	swarmReplaysAtOnce = 6
	// swarmWorkers is how many violations may at least be confirmed and reduced at once. They mostly wait for their clusters.
	swarmWorkers = 8
)

func fuzzSwarmCommand() *cobra.Command {
	var cmd *cobra.Command
	var file string
	var engine *swarm.Engine
	cmd = campaignCommand(campaignUse{
		name:  "swarm",
		short: "Use many features at once on a real cluster",
		long: `Each episode draws a few of the target's own commands and directives, some modes of a
connection, and events such as failovers, migrations and pauses. Many clients then work on
a few keys. No node may crash or hang, each request must get one reply, and the data must
be the same on a replica, after a restart and after a migration.

A violation is reduced to a few steps, which later episodes leave out. The reference only
says whether it has the same fault. With --oracle none, every violation counts.`,
		help: `

--new, --shard, --resume, --baseline and the exit codes work as for the other fuzzers.
See docs/reference/swarm.md.`,
		example: `slotdiff fuzz swarm --oracle none --target cmd:./my-server --seed random
slotdiff fuzz swarm --new --oracle cmd:./old-server --target cmd:./my-server`,
		parallel:     "episodes to run at once (default: by the processors)",
		selfChecking: true, comparesNothing: true, favorsChange: true,
		flags: func(fl *pflag.FlagSet) {
			fl.StringVar(&file, "replay", "", "run only the trace in this `file`")
			fl.Lookup("max-time").Usage = "stop after this time (1m if --execs is not given either)"
			hide(fl, "corpus", "workers")
			reduceFor(fl, swarmReduceBudget)
		},
		unsuited: func(env campaign.Env) error {
			switch {
			case env.Oracle == env.Target:
				return errors.New("it compares no answers, so a control has no noise to measure")
			case env.Baseline.Predates().Has(checks.Swarm):
				return errors.New("the baseline is built in, or older than this fuzzer")
			}
			return nil
		},
		engine: func(ctx context.Context, env campaign.Env) (_ campaign.Engine, err error) {
			if engine, err = newSwarm(ctx, env, file); err != nil {
				return nil, fmt.Errorf("fuzz swarm: %w", err)
			}
			return engine, nil
		},
		leftOut: func() []string { return engine.LeftOut },
		adjust: func(_ campaign.Env, opts *campaign.Options) {
			adjustSwarm(engine, opts)
			switch {
			case file != "":
				opts.Execs, opts.Concurrency, opts.UntilFinding = cmp.Or(opts.Execs, swarm.Replays), swarmReplaysAtOnce, true
			case opts.Execs == 0:
				opts.Duration = cmp.Or(opts.Duration, swarmDuration)
			}
		},
	})
	return cmd
}

// newSwarm returns the engine for the servers of env. file is a trace to replay, or empty.
func newSwarm(ctx context.Context, env campaign.Env, file string) (_ *swarm.Engine, err error) {
	var opts swarm.Options
	if file != "" {
		if opts.Trace, err = swarm.ReadTrace(file); err != nil {
			return nil, err
		}
		if err := loopback.In(ctx).Start(opts.Trace.Start, nil); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	if err := cmp.Or(swarm.Unsuited(env.Target), swarm.Unsuited(env.Oracle)); err != nil {
		return nil, err
	}
	servers := vocabulary.ForSwarm(ctx, slices.DeleteFunc([]oracle.Driver{env.Target, env.Oracle}, func(d oracle.Driver) bool { return d == nil })...)
	for _, s := range servers {
		found, err := feature.Of(ctx, s.Driver)
		if err != nil {
			return nil, err
		}
		if s.Driver == env.Target {
			s.Server = env.Server
		} else {
			s.Server = env.Reference
		}
		s.Lacks |= found.Lacks & feature.Commands // env leaves out what both sides lack
		s.Hook = feature.HookOf(ctx, s.Driver)
	}
	opts.Target = servers[0]
	if env.Oracle != nil {
		opts.Reference = servers[1]
	}
	return swarm.New(ctx, env, opts)
}

// adjustSwarm fits an engine and the options of its campaign to each other.
func adjustSwarm(engine *swarm.Engine, opts *campaign.Options) {
	opts.Concurrency, opts.Workers, opts.Corpus, opts.Own = engine.Concurrency(), max(swarmWorkers, engine.Parallel), "", ""
	t := opts.Triage
	flags := slices.Clone(t.Flags)
	if t.OracleFlag != "" {
		flags = append(flags, "--oracle", t.OracleFlag)
	}
	if t.Oracle == t.Target {
		flags = append(flags, "--target", cmp.Or(t.OracleFlag, defaultOracle))
	} else if t.TargetFlag != "" {
		flags = append(flags, "--target", t.TargetFlag)
	}
	engine.Replay = func(path string) string { return evidence.CommandLine(append([]string{"replay", path}, flags...)...) }
}

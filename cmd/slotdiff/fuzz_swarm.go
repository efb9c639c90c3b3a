package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/fuzzing"
	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

const swarmDuration = time.Minute

func fuzzSwarmCommand() *fuzzer {
	var file string
	var engine *swarm.Engine
	var rules gate.Options
	return campaignCommand(campaignUse{
		short: "Use many features at once on a real cluster",
		long: `Each episode draws a few of the target's own commands and directives, some modes of a
connection, and events such as failovers, migrations and pauses. Many clients then work on
a few keys. No node may crash or hang, each request must get one reply, and the data must
be the same on a replica, after a restart and after a migration.

A violation is reduced to a few steps, which later episodes leave out. The reference says
whether it has the same fault. With --oracle none, every violation counts. With --new, all
answers of the two builds are compared too.`,
		help: `

--new, --shard, --resume, --baseline and the exit codes work as for the other fuzzers.
See docs/reference/swarm.md.`,
		example: `slotdiff fuzz swarm --oracle none --target cmd:./my-server --seed random
slotdiff fuzz swarm --new --oracle cmd:./old-server --target cmd:./my-server`,
		parallel:     "episodes to run at once (default: by the processors)",
		favorsChange: true, ownInputs: true,
		flags: func(fl *pflag.FlagSet) {
			fl.StringVar(&file, "replay", "", "run only the trace in this `file`")
			additionsFlag(fl, &rules)
			fl.Lookup("max-time").Usage = "stop after this time (1m if --execs is not given either)"
			reduceFor(fl, fuzzing.SwarmReduceBudget)
		},
		Name:         "swarm",
		SelfChecking: true, ComparesNothing: true, NeedsNoSeeds: true,
		Unsuited: func(env campaign.Env) error {
			if env.Oracle == env.Target {
				return errors.New("it compares answers only with --new, so a control has no noise to measure")
			}
			return nil
		},
		Engine: func(ctx context.Context, env campaign.Env) (_ campaign.Engine, err error) {
			opts := swarm.Options{Describe: vocabulary.ForSwarm, File: file}
			if env.Oracle == nil && file == "" {
				opts.Describe = vocabulary.ForSwarmAlone
			}
			rules.New = env.ReferenceKind == refkind.OtherBuild
			if err := rules.Check(); err != nil {
				return nil, fmt.Errorf("fuzz swarm: %w", err)
			}
			if rules.AllowAdditions {
				opts.AllowedFields = vocabulary.Added(ctx, env.Oracle, env.Target).Fields
			}
			if engine, err = swarm.Open(ctx, env, opts); err != nil {
				return nil, fmt.Errorf("fuzz swarm: %w", err)
			}
			if rules.AllowAdditions {
				engine.AllowAdditions()
			}
			return engine, nil
		},
		LeftOut: func() []string {
			leftOut := engine.LeftOut
			return leftOut
		},
		Adjust: func(_ campaign.Env, opts *campaign.Options) {
			words := serverWords(opts)
			if rules.AllowAdditions {
				words = append(words, "--allow-additions")
			}
			engine.Adjust(opts, words...)
			if opts.Execs == 0 {
				opts.Duration = cmp.Or(opts.Duration, swarmDuration)
			}
		},
	})
}

// serverWords returns the flags that name a campaign's servers in a replay command.
func serverWords(opts *campaign.Options) []string {
	t := opts.Triage
	flags := slices.Clone(t.Flags)
	if t.OracleFlag != "" {
		flags = append(flags, "--oracle", t.OracleFlag)
	}
	if t.Oracle == t.Target {
		flags = append(flags, "--target", cmp.Or(t.OracleFlag, gate.DefaultOracle))
	} else if t.TargetFlag != "" {
		flags = append(flags, "--target", t.TargetFlag)
	}
	return flags
}

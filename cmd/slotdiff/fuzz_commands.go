package main

import (
	"context"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/commands"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/app/vocabulary"
	"github.com/slotdiff/slotdiff/oracle"
)

func fuzzCommandsCommand() *cobra.Command {
	var opts commands.Options
	return campaignCommand(campaignUse{
		name:  "commands",
		short: "Send streams of commands to both sides and compare the replies",
		long: `Builds a cluster of three on each side, and sends one node of each the same
commands. Keys fall in owned, foreign, migrating, importing and unassigned
slots. Commands run in transactions, in scripts and on several connections,
interleaved with CLUSTER commands that change the slot table. Replies are
compared as raw bytes, one window of commands at a time. The state is compared
after each window. Each episode draws encoding limits, appendonly and keyspace
notifications, as far as the target accepts them with CONFIG SET.

The two peers are scripted. For a target without Redis's bus they are real
nodes, joined by CLUSTER commands or by --topology-hook. A target that allows
neither is fuzzed as one node that owns every slot.

With --new, some episodes draw their commands and directives from both builds'
tables, and send them to nodes that replicate or migrate slots.`,
		example:  "slotdiff fuzz commands --seed 1 --max-time 60s",
		features: commands.Features,
		parallel: "episodes to run at once, each on servers of its own (default 1)",
		adjust:   func(env campaign.Env, opts *campaign.Options) { opts.Concurrency = env.Parallel },
		hook:     true,
		flags: func(f *pflag.FlagSet) {
			f.IntVar(&opts.Window, "window", commands.DefaultWindow, "maximum commands per window")
			f.IntVar(&opts.Commands, "batch", commands.DefaultCommands, "commands per episode")
			alias(f, "commands", "batch")
			f.StringSliceVar(&opts.Only, "only", nil, "run only these commands or command groups, such as stream")
			f.IntVar(&opts.Large, "large", commands.DefaultLarge, "use sizes around 2^16 and 2^20 in one of `N` episodes (0: never)")
			f.BoolVar(&opts.Lockstep, "lockstep", false, "send one command at a time")
		},
		engine: func(ctx context.Context, env campaign.Env) (campaign.Engine, error) {
			opts.Oracle, opts.Target, opts.Corpus = env.Oracle, env.Target, env.Corpus
			opts.Probed, opts.Baseline, opts.OnlyNew = env.Probed(), env.Baseline, env.OnlyNew
			opts.SendKnownBugs = env.SendsKnownBugs()
			opts.Progress = lineWriter(os.Stderr)
			if env.OnlyNew && env.Baseline.Current() {
				opts.Situations = situations(ctx, env)
			}
			return commands.NewParallel(opts, env.Parallel), nil
		},
	})
}

// situations returns the busy nodes that both builds allow.
func situations(ctx context.Context, env campaign.Env) commands.Situations {
	reference := referenceOf(env)
	s := vocabulary.ForStreams(ctx, [2]oracle.Driver{env.Oracle, env.Target}, reference.Lacks, func(c *scenario.Case) bool {
		return runner.DemandOf(c).Blocking(reference, false, env.Target) == 0
	})
	s.Pair = triage.NewPair(env.Pair(reference), env.Baseline, env.Unrecorded)
	return s
}

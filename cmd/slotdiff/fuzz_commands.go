package main

import (
	"context"
	"os"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/commands"
)

func fuzzCommandsCommand() *fuzzer {
	var opts commands.Options
	return campaignCommand(campaignUse{
		short: "Send generated commands to both servers and compare the replies",
		long: `Builds one three-node cluster for the target and one for the reference, and sends the
same commands to one node of each. Keys fall in owned, foreign, migrating, importing and unassigned
slots. Commands run in transactions, in scripts and on several connections, interleaved with CLUSTER
commands that change the slot table. Replies are compared as raw bytes, one pipeline of commands (a
window) at a time. The state is compared after each window. Each episode picks random settings for
encoding limits, appendonly and keyspace notifications, as far as the target accepts them with
CONFIG SET.

The two peers are scripted. For a target without Redis's bus they are real
nodes, joined by CLUSTER commands or by --topology-hook. A target that allows
neither is fuzzed as one node that owns every slot.`,
		example:  "slotdiff fuzz commands --seed random --max-time 60s",
		parallel: "episodes to run at once, each on servers of its own (default 1)",
		flags: func(f *pflag.FlagSet) {
			f.IntVar(&opts.Window, "window", commands.DefaultWindow, "maximum commands per window")
			f.IntVar(&opts.Commands, "batch", commands.DefaultCommands, "commands per episode")
			f.Var(f.Lookup("batch").Value, "commands", "") // an earlier manual shows this name
			hide(f, "commands")
			f.StringSliceVar(&opts.Only, "only", nil, "test and report only these commands or groups, such as stream")
			f.IntVar(&opts.Large, "large", commands.DefaultLarge, "use sizes around 2^16 and 2^20 in one of `N` episodes (0: never)")
			f.BoolVar(&opts.Lockstep, "lockstep", false, "send one command at a time")
		},
		Name:     "commands",
		Features: commands.Features,
		Adjust:   func(env campaign.Env, opts *campaign.Options) { opts.Concurrency = env.Parallel },
		Engine: func(ctx context.Context, env campaign.Env) (campaign.Engine, error) {
			opts.Oracle, opts.Target, opts.Corpus, opts.Bugs = env.Oracle, env.Target, env.Corpus, env.Bugs
			opts.Probed, opts.Baseline, opts.ReferenceKind = env.Probed(), env.Baseline, env.ReferenceKind
			opts.SendKnownBugs = env.SendsKnownBugs()
			opts.Progress = reporting.Lines(os.Stderr)
			engine := commands.NewParallel(opts, env.Parallel)
			vocabulary.AddToStreams(ctx, engine.(vocabulary.Learner), env.Oracle)
			return engine, nil
		},
	})
}

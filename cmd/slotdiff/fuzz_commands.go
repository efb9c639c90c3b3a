package main

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/commands"
	"github.com/slotdiff/slotdiff/internal/feature"
)

func fuzzCommandsCommand() *cobra.Command {
	var opts commands.Options
	return campaignCommand(campaignUse{
		name:  "commands",
		short: "Send streams of commands to both sides and compare the replies",
		long: `Builds a cluster of one node and two scripted peers on each side, and sends both nodes the
same commands. Keys fall in owned, foreign, migrating, importing and unassigned slots.
Commands run in transactions, in scripts and on several connections, interleaved with
CLUSTER commands that change the slot table. Replies are compared as raw bytes, one window
of commands at a time. The state is compared after each window.`,
		example: "slotdiff fuzz commands --seed 1 --duration 60s",
		flags: func(f *pflag.FlagSet) {
			f.IntVar(&opts.Window, "window", commands.DefaultWindow, "maximum commands per window")
			f.IntVar(&opts.Commands, "commands", commands.DefaultCommands, "commands per episode")
			f.StringSliceVar(&opts.Only, "only", nil, "run only these commands or command groups, such as stream")
			f.IntVar(&opts.Large, "large", commands.DefaultLarge, "use sizes around 2^16 and 2^20 in one of `N` episodes (0: never)")
			f.BoolVar(&opts.Lockstep, "lockstep", false, "send one command at a time")
		},
		engine: func(_ context.Context, env campaign.Env) (campaign.Engine, error) {
			if missing := env.Server.Lacks & (feature.Bus | feature.Admin); missing != 0 {
				return nil, fmt.Errorf("fuzz commands: the target lacks %s, which its scripted peers need; use fuzz cases", missing.Title())
			}
			opts.Oracle, opts.Target, opts.Corpus = env.Oracle, env.Target, env.Corpus
			opts.Progress = lineWriter(os.Stderr)
			return commands.New(opts), nil
		},
	})
}

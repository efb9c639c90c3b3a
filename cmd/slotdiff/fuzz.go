package main

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/fuzzing"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
)

func fuzzCommand() *cobra.Command {
	var opt fuzzing.Options
	var engines []string
	cmd := &cobra.Command{
		Use:   "fuzz",
		Short: "Look for differences and crashes that no case covers",
		Long: `Runs the fuzzers that work with your server (the target), in turns, and gives more
time to those that still find something. The result is one report, one corpus and one exit code.
A campaign under ten minutes leaves out sweep and cluster, unless --fuzzers names them.
Name a fuzzer to run it alone, with flags of its own.

One run of this command is a campaign. It consists of episodes, each of which is one batch of
generated input. A finding is a difference or a crash, saved with the input that reproduces it.

See docs/reference/fuzzing.md.`,
		Example: `slotdiff fuzz --target "cmd:./my-server" --max-time 30m --seed random
  slotdiff fuzz --oracle none --target "cmd:./my-server" --seed random`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !hasOwnFlag(cmd) {
				return cmd.Help()
			}
			return fuzzing.RunInTurns(cmd.Context(), campaignOf(cmd, opt), fuzzing.Turns{
				Names: engines, Named: cmd.Flags().Changed("fuzzers"),
				Describe: func(name string) fuzzing.Fuzzer { return fuzzers[name]().use.Fuzzer },
				Run: func(ctx context.Context, name string, o fuzzing.Options) (*campaign.Summary, error) {
					return runTurn(ctx, cmd, name, o)
				},
			})
		},
	}
	campaignFlags(cmd, &opt, campaignUse{favorsChange: true})
	fl := cmd.Flags()
	fl.StringSliceVar(&engines, "fuzzers", fuzzing.Order, "`names` of the fuzzers to run")
	fl.Int("parallel", 0, "pass this --parallel to each fuzzer")
	fl.Lookup("max-time").Usage = "stop after this time (5m if --execs is not given either)"
	fl.Lookup("execs").Usage = "stop each fuzzer after this many episodes"
	addGroup(cmd, "Test a server",
		fuzzSwarmCommand().Command, fuzzCommandsCommand().Command, fuzzCasesCommand().Command, fuzzSweepCommand().Command,
		fuzzBusCommand().Command, fuzzGarbageCommand().Command, fuzzClusterCommand().Command)
	addGroup(cmd, "Keep inputs", fuzzCorpusCommand())
	addGroup(cmd, "Test the bundled node", fuzzScheduleCommand().Command, fuzzLeaksCommand().Command)
	return cmd
}

// runTurn gives one fuzzer its turn in slotdiff fuzz, which shares its time among several fuzzers. It runs that fuzzer's command with the flags that
// slotdiff fuzz was given.
func runTurn(ctx context.Context, from *cobra.Command, engine string, o fuzzing.Options) (*campaign.Summary, error) {
	cmd := newFuzzer(engine, from)
	// These flags are passed on only if the user gave them. Each fuzzer has its own default for some, and repeats the others in replay commands only
	// if they were given.
	for _, name := range []string{"parallel", "max-reduce-time", "oracle", "target", "control"} {
		if flag := from.Flags().Lookup(name); flag.Changed {
			if err := cmd.Flags().Set(name, flag.Value.String()); err != nil {
				return nil, err
			}
		}
	}
	o.ReduceBudget, o.Parallel = cmd.opt.ReduceBudget, cmd.opt.Parallel
	cmd.opt = o
	cmd.SetContext(ctx)
	return cmd.run()
}

// hasOwnFlag reports whether the user has given a flag that the command does not inherit.
func hasOwnFlag(cmd *cobra.Command) (given bool) {
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { given = given || f.Changed })
	return given
}

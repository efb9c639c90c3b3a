package main

import (
	"cmp"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/internal/app/fuzzing"
)

// campaignUse plugs an engine into the tool: `slotdiff fuzz <name>` with the flags that all campaigns share. An engine with InProcess has no
// flags for servers, unless TargetOnly is set too.
type campaignUse struct {
	fuzzing.Fuzzer
	short, long, example string
	// help, if not empty, replaces campaignHelp.
	help string
	// flags adds the engine's own flags. It may be nil.
	flags func(*pflag.FlagSet)
	// parallel, if not empty, is the help of --parallel, which the engine gets in its Env.
	parallel string
	// favorsChange is set for an engine that reads the Change of its Env.
	favorsChange bool
}

// fuzzer is the command of one engine. Other commands run it too: slotdiff fuzz for a turn, and replay, reduce and run for a saved file.
type fuzzer struct {
	*cobra.Command
	use campaignUse
	opt fuzzing.Options
}

// fuzzers has those that other commands run.
var fuzzers = map[string]func() *fuzzer{
	"commands": fuzzCommandsCommand, "bus": fuzzBusCommand, "cases": fuzzCasesCommand, "sweep": fuzzSweepCommand, "cluster": fuzzClusterCommand,
	"swarm": fuzzSwarmCommand, "schedule": fuzzScheduleCommand,
}

func campaignCommand(use campaignUse) *fuzzer {
	f := &fuzzer{use: use}
	f.Command = &cobra.Command{
		Use: use.Name, Short: use.short, Long: use.long + cmp.Or(use.help, campaignHelp), Example: use.example, Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error { return fuzzing.ExitError(f.runCampaign()) },
	}
	campaignFlags(f.Command, &f.opt, use)
	return f
}

// newFuzzer returns a fuzzer with the context and the output of the command that runs it.
func newFuzzer(name string, from *cobra.Command) *fuzzer {
	f := fuzzers[name]()
	f.SetContext(from.Context())
	f.SetOut(from.OutOrStdout())
	f.SetErr(from.ErrOrStderr())
	return f
}

// run runs the campaign for another command. The summary is nil if none has started.
func (f *fuzzer) run() (*campaign.Summary, error) {
	if err := f.PreRunE(f.Command, nil); err != nil {
		return nil, err
	}
	return f.runCampaign()
}

func (f *fuzzer) runCampaign() (*campaign.Summary, error) {
	return fuzzing.Run(f.Context(), campaignOf(f.Command, f.opt), f.use.Fuzzer)
}

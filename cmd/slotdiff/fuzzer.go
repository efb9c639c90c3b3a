package main

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/fuzzing"
	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// campaignUse describes one engine to [campaignCommand], which makes `slotdiff fuzz NAME` from it, with the flags that all campaigns share. An engine
// with InProcess gets no flags for servers.
type campaignUse struct {
	fuzzing.Fuzzer
	short, long, example string
	// help, if not empty, replaces campaignHelp.
	help string
	// flags adds the engine's own flags. It may be nil.
	flags func(*pflag.FlagSet)
	// parallel, if not empty, adds the flag --parallel with this help text. The engine finds the flag's value in its Env.
	parallel string
	// favorsChange is set for an engine that favors what has changed in the target's source. It adds the flags --base and --clock.
	favorsChange bool
	// ownInputs is set for an engine whose inputs are no cases, and which triages them itself. It has no flags --corpus and --workers.
	ownInputs bool
}

// fuzzer is the cobra command of one engine. Other commands run it too: slotdiff fuzz gives it a share of its time, and replay, reduce and run use it
// for a saved trace or schedule.
type fuzzer struct {
	*cobra.Command
	use campaignUse
	opt fuzzing.Options
}

// fuzzers maps the name of each fuzzer that other commands run to the function that makes its command.
var fuzzers = map[string]func() *fuzzer{
	"commands": fuzzCommandsCommand, "bus": fuzzBusCommand, "cases": fuzzCasesCommand, "sweep": fuzzSweepCommand, "cluster": fuzzClusterCommand,
	"swarm": fuzzSwarmCommand, "schedule": fuzzScheduleCommand,
}

func campaignCommand(use campaignUse) *fuzzer {
	f := &fuzzer{use: use}
	f.Command = &cobra.Command{
		Use: use.Name, Short: use.short, Long: use.long + cmp.Or(use.help, campaignHelp), Example: use.example, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if use.InProcess {
				if err := bundled.HandOver(cmd.Context()); err != nil {
					return err
				}
			}
			if err := locateReplay(cmd); err != nil {
				return err
			}
			return fuzzing.ExitError(f.runCampaign())
		},
	}
	campaignFlags(f.Command, &f.opt, use)
	return f
}

// locateReplay points --replay, if the fuzzer has that flag, to where its file has moved.
func locateReplay(cmd *cobra.Command) error {
	flag := cmd.Flags().Lookup("replay")
	if flag == nil {
		return nil
	}
	file, err := replay.Locate(flag.Value.String(), notifier(cmd))
	if err != nil {
		return fmt.Errorf("--replay: %w", err)
	}
	return flag.Value.Set(file)
}

// newFuzzer returns a fuzzer with the context and the output of the command that runs it.
func newFuzzer(name string, from *cobra.Command) *fuzzer {
	f := fuzzers[name]()
	f.SetContext(from.Context())
	f.SetOut(from.OutOrStdout())
	f.SetErr(from.ErrOrStderr())
	return f
}

// run runs the fuzzer's campaign on behalf of another command. The summary is nil if the campaign could not start.
func (f *fuzzer) run() (*campaign.Summary, error) {
	if err := f.PreRunE(f.Command, nil); err != nil {
		return nil, err
	}
	return f.runCampaign()
}

func (f *fuzzer) runCampaign() (*campaign.Summary, error) {
	return fuzzing.Run(f.Context(), campaignOf(f.Command, f.opt), f.use.Fuzzer)
}

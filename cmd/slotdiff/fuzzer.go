package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
)

// campaignUse plugs an engine into the tool: `slotdiff fuzz <name>` with the flags that all campaigns share.
type campaignUse struct {
	name, short, long, example string
	// flags adds the engine's own flags. It may be nil.
	flags func(*pflag.FlagSet)
	// features are those that the engine tests. It leaves out what the target lacks, which fails the campaign unless it is accepted.
	features feature.Set
	// parallel, if not empty, is the help of --parallel, which the engine gets in its Env.
	parallel string
	// unsuited, if not nil, says why slotdiff fuzz leaves the engine out for a target, or returns nil.
	unsuited func(env campaign.Env) error
	// targetOnly is set for an engine that needs no oracle.
	targetOnly bool
	// selfChecking is set for an engine that runs with --oracle none, and comparesNothing if it loses no check by that. A recording then
	// stands for none too.
	selfChecking, comparesNothing bool
	// inProcess, if not nil, reports whether the engine tests the bundled node inside this process, and needs no server. Unless targetOnly
	// is set it always does, and the command has no flags for servers.
	inProcess func() bool
	// favorsChange is set for an engine that reads the Change of its Env.
	favorsChange bool
	// needsNoSeeds is set for an engine that neither reads the Corpus of its Env nor saves its digest.
	needsNoSeeds bool
	// help, if not empty, replaces campaignHelp.
	help string
	// adjust, if not nil, is called after engine and may change the campaign's options.
	adjust func(env campaign.Env, opts *campaign.Options)
	// leftOut, if not nil, is called after engine. It has a line for each thing that the engine does not test on these servers.
	leftOut func() []string
	// prepare, if not nil, is called before the sides are opened, and release after the campaign.
	prepare func(context.Context) error
	release func() error
	// engine makes the engine once the sides are open.
	engine func(ctx context.Context, env campaign.Env) (campaign.Engine, error)
}

// fuzzer is the command of one engine. Other commands run it too: slotdiff fuzz for a turn, and replay, reduce and run for a saved file.
type fuzzer struct {
	*cobra.Command
	use   campaignUse
	flags campaignFlags
}

// fuzzers has those that other commands run.
var fuzzers = map[string]func() *fuzzer{
	"commands": fuzzCommandsCommand, "bus": fuzzBusCommand, "cases": fuzzCasesCommand, "sweep": fuzzSweepCommand, "cluster": fuzzClusterCommand,
	"swarm": fuzzSwarmCommand, "schedule": fuzzScheduleCommand,
}

func campaignCommand(use campaignUse) *fuzzer {
	f := &fuzzer{use: use}
	f.Command = &cobra.Command{
		Use: use.name, Short: use.short, Long: use.long + cmp.Or(use.help, campaignHelp), Example: use.example, Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error { return exitOf(f.runCampaign()) },
	}
	f.flags.define(f.Command, use)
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

func (f *fuzzer) runCampaign() (_ *campaign.Summary, err error) {
	if f.use.prepare != nil {
		if err := f.use.prepare(f.Context()); err != nil {
			return nil, fmt.Errorf("fuzz %s: %w", f.use.name, err)
		}
		defer func() { err = errors.Join(err, f.use.release()) }()
	}
	return f.flags.run(f.Command, f.use)
}

// exitOf adds the exit code of a campaign to its error. Both may be nil.
func exitOf(sum *campaign.Summary, err error) error {
	if sum == nil {
		return err
	}
	return exitWith(sum.ExitCode, err)
}

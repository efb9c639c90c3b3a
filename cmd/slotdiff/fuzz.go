package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
)

// fuzzerOrder has the fuzzers that slotdiff fuzz runs in turns. Those that find most in a short time come first, because a short campaign
// leaves out the last.
var fuzzerOrder = []string{"swarm", "commands", "bus", "cases", "sweep", "cluster"}

// errNoReference ends a fuzzer that cannot run with --oracle none.
const errNoReference = campaign.UnsuitedError("it needs a reference")

// combinedDuration applies to slotdiff fuzz without --max-time or --execs.
const combinedDuration = 5 * time.Minute

func fuzzCommand() *cobra.Command {
	var f campaignFlags
	var engines []string
	cmd := &cobra.Command{
		Use:   "fuzz",
		Short: "Look for differences and crashes that no case covers",
		Long: `Runs every fuzzer that works with your server (the target), in turns, and gives more
time to those that still find something. The result is one report, one corpus and one exit code.
Name a fuzzer to run it alone, with flags of its own.

One run of this command is a campaign. It consists of episodes, each of which is one batch of
generated input. A finding is a difference or a crash, saved with the input that reproduces it.

See docs/reference/fuzzing.md.`,
		Example: `slotdiff fuzz --target "cmd:./my-server" --max-time 30m --seed random
  slotdiff fuzz --oracle none --target "cmd:./my-server" --seed random`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if otherFlag(cmd) == "" {
				return cmd.Help()
			}
			return f.runInTurns(cmd, engines)
		},
	}
	f.define(cmd, campaignUse{favorsChange: true})
	fl := cmd.Flags()
	fl.StringSliceVar(&engines, "fuzzers", fuzzerOrder, "`names` of the fuzzers to run")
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

func (f *campaignFlags) runInTurns(cmd *cobra.Command, engines []string) (err error) {
	shard, err := f.check(cmd)
	if err == nil {
		err = f.loadBugs(cmd)
	}
	if err != nil {
		return fmt.Errorf("fuzz: %w", err)
	}
	chosen := slices.DeleteFunc(slices.Clone(fuzzerOrder), func(name string) bool { return !slices.Contains(engines, name) })
	if len(chosen) == 0 || len(chosen) < len(engines) {
		return fmt.Errorf("fuzz: --fuzzers %s: want some of %s, each once", strings.Join(engines, ","), strings.Join(fuzzerOrder, ", "))
	}
	opts := campaign.Options{
		Seed: f.seed, Shard: shard, Duration: f.duration, Execs: f.execs, UntilFinding: f.untilFinding, Dir: f.out, Resume: f.resume,
		Out: cmd.OutOrStdout(), JSON: f.format == "json", Brief: !f.verbose, Terminal: isTerminal(cmd.OutOrStdout()),
	}
	if f.duration == 0 && f.execs == 0 {
		opts.Duration = combinedDuration
	}
	began := time.Now()
	if err := f.open(cmd, f.oracle != noOracle && !slices.Equal(chosen, []string{"swarm"})); err != nil {
		return f.recordFailure(campaign.Combined, shard, fmt.Errorf("fuzz: %w", err))
	}
	defer func() { err = errors.Join(err, f.opened.Close()) }()
	opts.SetUp, opts.Triage.Oracle, opts.Triage.Bugs = time.Since(began), f.opened.Oracle, f.bugs.ForCampaign()
	opts.LeftOut = map[string]string{}
	isShort := opts.Duration > 0 && opts.Duration < shortCampaign && !cmd.Flags().Changed("fuzzers")
	for _, name := range chosen {
		switch {
		case f.oracle == noOracle && !fuzzers[name]().use.selfChecking:
			opts.LeftOut[name] = string(errNoReference)
		case isShort && !f.paysInAShortCampaign(name):
			opts.LeftOut[name] = fmt.Sprintf("it seldom finds a bug in so short a campaign; it needs --max-time %.0fm, or --fuzzers", shortCampaign.Minutes())
		}
	}
	run := func(ctx context.Context, engine string, opts campaign.Options) (*campaign.Summary, error) {
		return f.runTurn(ctx, cmd, engine, opts)
	}
	sum, err := campaign.RunInTurns(cmd.Context(), chosen, run, opts)
	if sum == nil {
		return f.recordFailure(campaign.Combined, shard, err)
	}
	return exitWith(sum.ExitCode, errors.Join(err, f.conclude(sum)))
}

// shortCampaign is the time from which a campaign runs all fuzzers.
const shortCampaign = 10 * time.Minute

// paysInAShortCampaign reports whether a fuzzer has found real bugs within minutes. Those of commands and cases were different answers.
func (f *campaignFlags) paysInAShortCampaign(fuzzer string) bool {
	findsAnswers := fuzzer == "commands" || fuzzer == "cases"
	return fuzzer == "swarm" || fuzzer == "bus" || findsAnswers && !f.failuresOnly
}

// runTurn runs the command of one fuzzer with the flags that slotdiff fuzz was given.
func (f *campaignFlags) runTurn(ctx context.Context, from *cobra.Command, engine string, opts campaign.Options) (*campaign.Summary, error) {
	if !slices.Contains(fuzzerOrder, engine) {
		return nil, fmt.Errorf("fuzz: %s: there is no fuzzer of that name", opts.Dir)
	}
	cmd, own := newFuzzer(engine, from), *f
	own.seed, own.shard, own.duration, own.out, own.resume = opts.Seed, opts.Shard.String(), opts.Duration, opts.Dir, opts.Resume
	// A fuzzer has its own default for these, or repeats them in replay commands only if they were given.
	for _, name := range []string{"parallel", "max-reduce-time", "oracle", "target", "control"} {
		if flag := from.Flags().Lookup(name); flag.Changed {
			if err := cmd.Flags().Set(name, flag.Value.String()); err != nil {
				return nil, err
			}
		}
	}
	own.reduceBudget, own.parallel, own.inTurn = cmd.flags.reduceBudget, cmd.flags.parallel, true
	cmd.flags = own
	cmd.SetContext(ctx)
	return cmd.run()
}

package main

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/fuzzing"
	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/confine"
)

const campaignHelp = `

An episode is one batch of generated input. It depends only on --seed and its index: --shard 2/4
runs every fourth episode of the same sequence, and --resume continues where a campaign stopped.
Findings are confirmed on fresh servers, reduced, grouped by cause and saved with a replay command.

--baseline and --update-baseline work as in run, on the same file. The target is probed
first, and what it lacks is left out.

A failure of the target is tried on the reference too. With --new, it does not fail the run if the
reference has it too (inherited). Neither does a failure that only the reference has (fixed).

Findings are confirmed within --max-time, the worst first. The last ones may take up to 15
seconds more, and what is left then counts as not confirmed.

Exit codes:
  0  no findings, or only what a mask, a known bug of Redis or the baseline excuses
  1  a finding against the target, or a missing feature that is not accepted
  2  a difference that did not repeat or was not confirmed in time, or a new fault of Redis
  3  usage error, an interruption, or nothing was compared

See docs/reference/fuzzing.md.`

// campaignFlags adds the flags that all campaigns share.
func campaignFlags(cmd *cobra.Command, o *fuzzing.Options, use campaignUse) {
	fl := cmd.Flags()
	o.Servers.Oracle, o.Servers.Target, o.Workers = string(oracle.SpecRecorded), gate.DefaultTarget, 1
	if !use.InProcess {
		campaignServerFlags(fl, o, use)
	}
	baselineFlag(fl, &o.Rules)
	updateFlag(fl, &o.Rules)
	seedFlag(fl, &o.Seed)
	fl.DurationVar(&o.Duration, "max-time", 0, "stop after this time (10s if --execs is not given either)")
	fl.StringVar(&o.BugsDir, "bugs", "", "keep each bug in this `folder`, and fail only for new ones")
	fl.Uint64Var(&o.Execs, "execs", 0, "stop after this many episodes")
	fl.BoolVar(&o.UntilFinding, "fail-fast", false, "stop at the first finding against the target")
	fl.StringVar(&o.Shard, "shard", "1/1", "run shard `i/n` of the episodes")
	fl.StringVar(&o.Resume, "resume", "", "resume the campaign in this `folder`")
	fl.DurationVar(&o.ReduceBudget, "max-reduce-time", reduce.DefaultBudget, "time limit for reducing one finding")
	fl.StringVar(&o.Output.Format, "format", "text", "output format: text or json")
	fl.BoolVarP(&o.Output.Verbose, "verbose", "v", false, "show every finding, all counts and the coverage")
	fl.StringVar(&o.Output.Dir, "out", campaign.DefaultDir, "`folder` for campaigns")
	if use.parallel != "" {
		fl.IntVar(&o.Parallel, "parallel", 0, use.parallel)
	}
	if use.favorsChange {
		fl.StringVar(&o.Servers.Base, "base", "", "let the swarm favor what has changed since this git `revision` (default: that of the reference's checkout)")
		clockFlag(fl, &o.Rules)
	}
	if use.flags != nil {
		use.flags(fl)
	}
	if fl.Lookup("target") != nil {
		tlsFlag(cmd)
	}
	reachFlags(completeFlags(cmd))
}

func campaignServerFlags(fl *pflag.FlagSet, o *fuzzing.Options, use campaignUse) {
	if !use.TargetOnly {
		fl.StringVar(&o.Servers.Oracle, "oracle", gate.DefaultOracle, "the reference server; see slotdiff oracle list")
		fl.BoolVar(&o.Servers.Control, "control", false, "use a second instance of the reference as the target, which must find nothing")
		newFlag(fl, &o.Rules)
		fl.BoolVar(&o.Rules.FailFlaky, "fail-flaky", false, "also exit with 1 for a failure of the target that did not reproduce")
		fl.BoolVar(&o.FailuresOnly, "failures-only", false, "fail only for crashes, hangs and broken checks; just list changed answers")
		fl.BoolVar(&o.Learn, "learn", false, "append new differences to the target's list in fixtures/versions")
		hide(fl, "learn") // it is for maintainers; users have --update-baseline
	} else {
		garbageFlags(fl, o)
	}
	fl.StringVar(&o.Servers.Target, "target", gate.DefaultTarget, "the server under test, such as cmd:./my-server")
	featureFlags(fl, &o.Rules)
	o.Workers = 6 // workers mostly wait
	if !use.ownInputs {
		fl.StringVar(&o.Corpus, "corpus", "", "`folder` of seed cases to use in addition to the suite")
		fl.IntVar(&o.Workers, "workers", o.Workers, "findings to confirm and reduce in parallel")
	}
}

// garbageFlags adds --oracle and --new, with which fuzz garbage checks whether another build has the target's failures too.
func garbageFlags(fl *pflag.FlagSet, o *fuzzing.Options) {
	fl.StringVar(&o.Servers.Oracle, "oracle", o.Servers.Oracle, "the other build, for --new")
	newFlag(fl, &o.Rules)
}

// campaignOf adds to the options of a campaign what does not come from flag values, such as the command line and the output streams.
func campaignOf(cmd *cobra.Command, o fuzzing.Options) fuzzing.Options {
	o.Args, o.Output, o.TargetGiven = commandLine(), outputOf(cmd, o.Output), cmd.Flags().Changed("target")
	o.Seal = cmp.Or(o.Seal, replay.SealOf(cmd.Flags())) // a turn of slotdiff fuzz has the seal of that command
	o.ReplayOfBug = func(file string) string { return replayOfBug(cmd, o, file) }
	return o
}

// replayOfBug returns the command that replays a bug in the folder of --bugs. The command names only the servers that this bug needs, because the
// folder may have bugs of other fuzzers.
func replayOfBug(cmd *cobra.Command, o fuzzing.Options, file string) string {
	words := append([]string{"replay", filepath.Dir(file)}, o.Rules.BaselineWords()...)
	s, _ := replay.FindSaved([]string{file}, true, cmd.Flags) // a case gives nil, and replay reports a file that cannot be read
	if s != nil && s.Fuzzer == "schedule" {
		return evidence.CommandLine(words...)
	}
	words = slices.Concat(words, o.Rules.FeatureWords(), transport.Flags(cmd.Context()), confine.Flags(cmd.Context()))
	if o.Servers.NamesReference() && (s == nil || !s.NeedsOnlyTarget()) {
		words = append(words, "--oracle", o.Servers.Oracle)
	}
	if old := cmd.Flags().Lookup("upgrade-from"); old != nil && old.Changed && s != nil && s.Fuzzer == "cluster" {
		words = append(words, "--upgrade-from", old.Value.String())
	}
	if o.Servers.Target != gate.DefaultTarget {
		words = append(words, "--target", o.Servers.Target)
	}
	return evidence.CommandLine(words...)
}

package main

import (
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/coverage/untested"
	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/running"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// runFlags adds the flags that run, control and replay share.
func runFlags(f *pflag.FlagSet, o *running.Options) {
	f.StringVar(&o.Servers.Oracle, "oracle", gate.DefaultOracle, "the reference server; see slotdiff oracle list")
	f.StringVar(&o.Rules.Mode, "mode", verdict.Strict,
		"strict: the target must match Redis byte for byte; hardened: it may differ where it logs an allowed defense against bad input; "+
			"both: strict, then hardened")
	seedFlag(f, &o.Seed)
	f.IntVar(&o.Parallel, "parallel", 0, "cases to run in parallel; 0 picks a number for the machine and the servers")
	f.IntVar(&o.Servers.Pace, "pace", 0,
		"speed up the bundled node's clock `N` times while a step waits; needs recorded answers. 0 means 10 with those, otherwise 1")
	f.DurationVar(&o.Lag, "lag", 0, "delay steps and packets at random by up to this `time`, to expose races in a case")
	f.StringVar(&o.Output.JUnit, "junit", "", "also write the JUnit report to this `file`")
	f.StringVar(&o.Output.Format, "format", "text", "output format: text, json or github")
	f.BoolVarP(&o.Output.Verbose, "verbose", "v", false, "show the servers, each case and all counts")
	f.StringVar(&o.Output.Dir, "out", evidence.DefaultDir, "`directory` for the run directories")
}

const selectionHelp = `

--shard 2/4 runs the second of four shards of the selected cases. Long cases are spread
evenly, and slotdiff merge combines the results. A run stopped by --max-time or a signal
lists the cases it did not run. It exits with 3, unless the completed cases already give 1
or 2.`

// shardFlags adds the flags that limit a run to a shard, or stop it early.
func shardFlags(f *pflag.FlagSet, o *running.Options) {
	f.StringVar(&o.Shard, "shard", "", "run shard `i/n` of the selected cases")
	f.BoolVar(&o.FailFast, "fail-fast", false, "stop at the first case or finding that fails")
	f.DurationVar(&o.MaxTime, "max-time", 0, "stop after this time, such as 10m")
}

func untestedFlags(f *pflag.FlagSet, u *untested.Options) {
	f.BoolVar(&u.Coverage, "coverage", false, "write the coverage of an instrumented target to "+evidence.LcovFile+" in the run directory")
	f.StringVar(&u.Since, "changed-since", "", "list the lines changed since this git `revision` that did not run; implies --coverage for an instrumented target")
	f.BoolVar(&u.FailUnreached, "fail-unreached", false, "fail if the target has a new command or directive that the run did not test")
}

// invokedAs adds to the options of a run what does not come from flags: the command's name, the command line and the output streams.
func invokedAs(cmd *cobra.Command, o running.Options) running.Options {
	o.Command, o.Args, o.Output = cmd.Name(), commandLine(), outputOf(cmd, o.Output)
	o.Seal = replay.SealOf(cmd.Flags())
	return o
}

// commandLine returns the words after the program's name.
func commandLine() []string { return os.Args[min(1, len(os.Args)):] }

func outputOf(cmd *cobra.Command, o reporting.Options) reporting.Options {
	o.Stdout, o.Stderr = cmd.OutOrStdout(), cmd.ErrOrStderr()
	return o
}

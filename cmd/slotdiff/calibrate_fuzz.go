package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/calibrate"
	"github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/app/fuzzing"
)

func calibrateFuzzCommand() *cobra.Command {
	o := new(calibrate.Fuzzing)
	cmd := (&calibration{fuzzing: o}).command("fuzz [PATTERN...]", "Count the faults that the fuzzers find and the cases miss",
		"slotdiff calibrate fuzz tuning --fuzzers bus,cases --max-time 2m",
		`Injects faults into the bundled node, runs each fuzzer alone against Redis, and traces every finding to its fault. Prints the
faults found against processor time, and exits with 1 if any were missed.

The sets tuning, held-out and data-loss have faults that no case catches. The default is tuning.`)
	f := cmd.Flags()
	f.StringSliceVar(&o.Fuzzers, "fuzzers", fuzzing.Order, "`names` of the fuzzers to run")
	f.DurationVar(&o.Duration, "max-time", fuzzing.CombinedDuration, "time for a fault, which the fuzzers share equally")
	seedFlag(f, &o.Seed)
	f.StringVar(&o.Oracle, "oracle", "process", "the reference server; a path in it must be absolute")
	f.StringVar(&o.Program, "program", "", "measure the slotdiff in this `file`, such as an earlier release")
	f.StringVar(&o.Dir, "out", "", "keep the campaigns in this `folder`")
	return cmd
}

func (c *calibration) runFuzzers(ctx context.Context, faults []faults.Fault) error {
	o := c.fuzzing
	if len(o.Fuzzers) == 0 || slices.ContainsFunc(o.Fuzzers, func(name string) bool { return !slices.Contains(fuzzing.Order, name) }) {
		return fmt.Errorf("--fuzzers %s: want some of %s", strings.Join(o.Fuzzers, ","), strings.Join(fuzzing.Order, ", "))
	}
	if o.Duration <= 0 {
		return fmt.Errorf("--max-time %s: want a positive time", o.Duration)
	}
	y, err := calibrate.Fuzz(ctx, *o, faults, c.Progress)
	if y == nil {
		return err
	}
	return failIf(len(y.Missed) > 0, errors.Join(err, c.print(y, y.WriteText)))
}

package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/oracle"
)

// suiteOptions are the flags that run, control and replay share.
type suiteOptions struct {
	selection
	oracle, target string
	base           string // the revision of the reference
	gate           gateFlags
	seed           uint64
	parallel       int
	pace           int
	times          int
	junit          string
	format         string
	out            string
	verbose        bool
	lag            time.Duration
}

// Defaults that replay commands need not repeat.
const (
	defaultOracle = sides.DefaultOracle
	defaultTarget = sides.DefaultTarget
)

// noOracle is the --oracle of a campaign without a reference.
const noOracle = string(oracle.SpecNone)

// namedServers returns --oracle and --target for a replay command. Each is empty if it is the default.
func (o *suiteOptions) namedServers() (oracleFlag, targetFlag string) {
	if o.oracle != defaultOracle {
		oracleFlag = o.oracle
	}
	if o.target != defaultTarget {
		targetFlag = o.target
	}
	return oracleFlag, targetFlag
}

func (o *suiteOptions) flags(f *pflag.FlagSet) {
	f.StringVar(&o.oracle, "oracle", defaultOracle, "the reference server; see slotdiff oracle list")
	f.StringVar(&o.gate.Mode, "mode", runner.Strict,
		"strict: the target must match Redis byte for byte; hardened: it may differ where it logs an allowed defense against bad input; "+
			"both: strict, then hardened")
	seedFlag(f, &o.seed)
	f.IntVar(&o.parallel, "parallel", 0, "cases to run in parallel; 0 picks a number for the machine and the servers")
	f.IntVar(&o.pace, "pace", 0,
		"speed up the bundled node's clock `N` times while a step waits; needs recorded answers. 0 means 10 with those, otherwise 1")
	f.DurationVar(&o.lag, "lag", 0, "delay steps and packets at random by up to this `time`, to expose races in a case")
	f.StringVar(&o.junit, "junit", "", "also write the JUnit report to this `file`")
	f.StringVar(&o.format, "format", "text", "output format: text, json or github")
	f.BoolVarP(&o.verbose, "verbose", "v", false, "show the servers, each case and all counts")
	f.StringVar(&o.out, "out", evidence.DefaultDir, "`directory` for the run directories")
}

// check finds errors in the flags before anything is started.
func (o *suiteOptions) check() error {
	if err := o.checkValues(); err != nil {
		return err
	}
	return checkOutput(o.junit, o.out)
}

func (o *suiteOptions) checkValues() error {
	if err := gate.CheckMode(o.gate.Mode, o.target); err != nil {
		return fmt.Errorf("--mode %s: %w", o.gate.Mode, err)
	}
	if _, err := report.ParseFormat(o.format); err != nil {
		return fmt.Errorf("--format: %w", err)
	}
	if err := errors.Join(o.gate.check(), o.selection.check()); err != nil {
		return err
	}
	if o.lag < 0 {
		return fmt.Errorf("--lag %v: want a time like 1s", o.lag)
	}
	if o.parallel < 0 {
		return fmt.Errorf("--parallel %d: want at least 1, or 0 to choose automatically", o.parallel)
	}
	if o.pace < 0 || o.pace > 100 {
		return fmt.Errorf("--pace %d: want 1 to 100, or 0 to choose automatically", o.pace)
	}
	for flag, s := range map[string]string{"--oracle": o.oracle, "--target": o.target} {
		if s == "" {
			continue
		}
		if _, err := oracle.ParseSpec(s); err != nil {
			return fmt.Errorf("%s: %w", flag, err)
		}
	}
	return nil
}

// checkOutput creates the directories for the results.
func checkOutput(junit, out string) error {
	if junit != "" {
		if err := writable("--junit", junit, false); err != nil {
			return err
		}
	}
	if out == "" { // reduce has no run directory
		return nil
	}
	return writable("--out", out, true)
}

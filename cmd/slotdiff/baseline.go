package main

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// baselineOptions name the differences that a run accepts.
type baselineOptions struct {
	from      []string // files, or lists that the tool brings
	update    bool     // write what is new into the last file
	failStale bool
}

func (o *baselineOptions) flags(f *pflag.FlagSet) {
	f.StringArrayVar(&o.from, "baseline", nil, "accept the differences in this `file`, or in a built-in list such as valkey-9.1 (repeatable)")
}

func (o *baselineOptions) updateFlag(f *pflag.FlagSet) {
	f.BoolVar(&o.update, "update-baseline", false, "add new differences to the last --baseline file for review")
}

func (o *baselineOptions) staleFlag(f *pflag.FlagSet) {
	f.BoolVar(&o.failStale, "fail-stale", false, "exit with 1 if a baseline entry is unused or has expired")
}

func (o *baselineOptions) check() error {
	if o.failStale && len(o.from) == 0 {
		return errors.New("--fail-stale needs --baseline FILE")
	}
	return nil
}

// checkStale applies --fail-stale to a summary that accepted has accounted for, and returns the error that says why it fails.
func (o *baselineOptions) checkStale(accepted *baseline.Baseline, sum *evidence.Summary, whole bool) error {
	if !o.failStale {
		return nil
	}
	n := accepted.StaleCount(whole)
	if n == 0 {
		return nil
	}
	if sum.ExitCode == verdict.ExitOK {
		sum.ExitCode = verdict.ExitDivergence
	}
	return fmt.Errorf("--fail-stale: stale baseline entries: %d", n)
}

// load reads the lists, before anything is started.
func (o *baselineOptions) load() (*baseline.Baseline, error) { return baseline.Load(o.from, o.update) }

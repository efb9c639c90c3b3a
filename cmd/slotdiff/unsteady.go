package main

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// defaultAgain is how often run plays a case again that did not pass.
const defaultAgain = 3

// againOptions say what happens to cases that did not pass. The zero value plays nothing again.
type againOptions struct {
	plays int
	fail  bool // an unsteady case counts as what came first
}

func (o *againOptions) flags(f *pflag.FlagSet) {
	f.IntVar(&o.plays, "again", defaultAgain, "retry a failed case alone up to `N` times; a failure that does not reproduce is unsteady. 0 disables retries")
	f.BoolVar(&o.fail, "fail-unsteady", false, "count unsteady cases as not passed in the exit code")
}

func (o *againOptions) check() error {
	if o.plays < 0 {
		return fmt.Errorf("--again %d: want 0 for never, or how often", o.plays)
	}
	if o.fail && o.plays == 0 {
		return fmt.Errorf("--fail-unsteady: with --again 0 no case is played again, and none is found unsteady")
	}
	return nil
}

// config is for the runner; nil where nothing is played again.
func (o *againOptions) config() *suite.Again {
	if o.plays == 0 {
		return nil
	}
	return &suite.Again{Plays: o.plays, Cause: causeKey}
}

// causeKey is [cause.Shown] for the runner.
func causeKey(_ *scenario.Case, r *verdict.Result) string { return cause.Shown(r) }

// exitCode is that of a run with these results, whose own is code.
func (o *againOptions) exitCode(code int, results []*verdict.Result) int {
	if !o.fail || code == verdict.ExitDivergence || code == verdict.ExitUsage {
		return code
	}
	counts := map[verdict.Verdict]int{}
	for _, r := range results {
		if r != nil && r.Unsteady() != "" {
			counts[r.Again.First.Verdict]++
		}
	}
	if len(counts) == 0 {
		return code
	}
	return verdict.ExitCode(counts)
}

// note says what did not pass and was not played again; empty where there is nothing.
func (o *againOptions) note(cases []*scenario.Case, results []*verdict.Result) string {
	if o.plays == 0 {
		return ""
	}
	confirmed := map[string]bool{}
	var left []string
	for i, r := range results {
		switch {
		case r == nil || r.Verdict != verdict.Fail && r.Verdict != verdict.Unknown && r.Verdict != verdict.OracleFault:
		case r.Again == nil:
			left = append(left, causeKey(cases[i], r))
		case r.Again.Came > 0:
			confirmed[causeKey(cases[i], r)] = true
		}
	}
	same := 0
	for _, key := range left {
		if confirmed[key] {
			same++
		}
	}
	var parts []string
	if same > 0 {
		parts = append(parts, fmt.Sprintf("%d whose cause came again in another case", same))
	}
	if late := len(left) - same; late > 0 {
		parts = append(parts, fmt.Sprintf("%d for which there was no time", late))
	}
	if parts == nil {
		return ""
	}
	return "not played again: " + strings.Join(parts, ", ")
}

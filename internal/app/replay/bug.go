package replay

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// This file turns the answer of [bugs.Replay] into what replay, --bisect and run report.

// The exit codes of git bisect run.
const (
	BisectGood  = 0
	BisectBad   = 1
	BisectSkip  = 125
	BisectAbort = 255
)

// BisectCode returns the exit code for an answer.
func BisectCode(r *bugs.Result) int {
	return map[bugs.Answer]int{bugs.Yes: BisectBad, bugs.No: BisectGood, bugs.Unknown: BisectSkip}[r.Present]
}

// Sentence gives an answer in words, without naming the bug.
func Sentence(r *bugs.Result) string {
	switch {
	case r.Present == bugs.Yes:
		return fmt.Sprintf("the finding reproduces in %d of %d runs", r.Hits, r.Runs)
	case r.Present == bugs.No:
		return fmt.Sprintf("the finding does not reproduce in %d runs", r.Runs)
	case r.Other != nil:
		return "the finding could not be tested, because another failure ends its runs"
	case r.Runs > 0:
		return fmt.Sprintf("the finding has not shown in %d runs, which are too few for its rate; try --times", r.Runs)
	}
	return "the finding could not be tested, because its runs end early or lack a directive or their clock"
}

// AsTest returns an answer as the result of a regression test with a name. failed is the failure that the result shows, or nil.
func AsTest(name string, b *bugs.Bug, r *bugs.Result, accepted *baseline.Baseline, began time.Time) (_ *verdict.Result, failed *bugs.Bug) {
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	res := &verdict.Result{
		Case: name, Scenario: contract.NoScenario, Mode: runner.Strict, Seed: b.Seed, Started: began, Duration: time.Since(began),
		InputDigest: digest, OutputDigest: digest, Planned: 1,
	}
	step := verdict.Step{Line: 1, Text: "the steps in " + b.Kind.File(), Oracle: new(verdict.Answer), Target: new(verdict.Answer)}
	switch {
	case r.Shows() || r.Present == bugs.Unknown && r.Other != nil:
		failed = cmp.Or(r.Shown, r.Other)
		res.Causes, res.Cause, res.Reason = []verdict.Cause{causeOf(b, failed, accepted)}, failed.Title, contract.ReasonGeneral
		step.Verdict, step.Outcome, step.Target.Fault = verdict.Fail, outcome.Different, faultOf(failed)
		if res.Causes[0].Known != "" {
			step.Verdict, step.Outcome = verdict.Known, outcome.Accepted
		}
	case r.Runs > 0: // a race may be too rare for any test to rule it out
		step.Verdict, step.Outcome, res.End = verdict.Pass, outcome.Equal, outcome.Equal
		if r.Present == bugs.Unknown {
			res.Facts.Add(outcome.Undecided, 1)
		}
	default:
		step.Verdict, step.Outcome, res.Cause = verdict.Unknown, outcome.Unconfirmed, Sentence(r)
	}
	res.Verdict, res.Steps = step.Verdict, []verdict.Step{step}
	return res, failed
}

// causeOf prefers the stored cause, which has the trigger that a baseline lists.
func causeOf(stored, failed *bugs.Bug, accepted *baseline.Baseline) verdict.Cause {
	key := failed.Cause
	if stored.IsShownBy(failed) {
		key = cmp.Or(stored.Cause, key)
	}
	c := verdict.Cause{Key: cause.Stable(key), Kind: causekey.Parse(key).Kind, Title: failed.Title, Line: 1}
	if accepted != nil && !causekey.Fatal(c.Kind) {
		c.Known = accepted.AcceptFinding(c)
	}
	return c
}

func faultOf(b *bugs.Bug) *verdict.Fault {
	kinds := map[cause.Kind]verdict.FaultKind{cause.TargetCrash: verdict.FaultCrash, cause.TargetHang: verdict.FaultHang}
	return &verdict.Fault{Kind: cmp.Or(kinds[cause.Kind(causekey.Parse(b.Cause).Kind)], verdict.FaultInvariant), Node: "cluster", Detail: b.Title}
}

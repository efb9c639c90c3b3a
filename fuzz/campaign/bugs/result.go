package bugs

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Result says whether a target has a bug: yes, no or cannot tell.
type Result struct {
	bug  *Bug
	seen tracker.Result
}

// Shows reports whether a run has shown the bug. r may be nil.
func (r *Result) Shows() bool { return r != nil && r.seen.Shows() }

// IsGone reports whether enough runs have passed to rule the bug out.
func (r *Result) IsGone() bool { return r.seen.Present == tracker.No }

// IsUntested reports whether no run has counted, or other failures have left too few. It is false for a nil result.
func (r *Result) IsUntested() bool {
	return r != nil && (r.seen.Runs == 0 || r.isHiddenByOtherFailure())
}

func (r *Result) isHiddenByOtherFailure() bool {
	return r.seen.Present == tracker.Unknown && r.seen.Other != nil
}

// Line is [Result.Sentence] with the title of the failure, unless shipped crashes are withheld.
func (r *Result) Line() string {
	title := r.bug.Title
	switch {
	case r.Shows():
		title = cmp.Or(title, r.seen.Shown.Title)
	case r.isHiddenByOtherFailure():
		title = r.seen.Other.Title
	}
	if title == "" || evidence.HidesShipped(false) {
		return r.Sentence()
	}
	return safetext.Line(r.Sentence() + ": " + title)
}

// Sentence gives an answer in words, without naming the bug.
func (r *Result) Sentence() string {
	switch {
	case r.seen.Present == tracker.Yes:
		return fmt.Sprintf("the finding reproduces in %d of %d runs", r.seen.Hits, r.seen.Runs)
	case r.seen.Present == tracker.No:
		return fmt.Sprintf("the finding does not reproduce in %d runs", r.seen.Runs)
	case r.seen.Other != nil:
		return "the finding could not be tested, because another failure ends its runs"
	case r.seen.Runs > 0:
		return fmt.Sprintf("the finding has not shown in %d runs, which are too few for its rate; try --times", r.seen.Runs)
	}
	return "the finding could not be tested, because its runs end early, a step is refused, or they lack a directive or their clock"
}

// AsTest returns the result as that of a regression test with a name. page describes its failure, and is nil if it has none.
func (r *Result) AsTest(name string, accepted *baseline.Baseline, began time.Time) (_ *verdict.Result, page *bugpage.Page) {
	b := r.bug.record
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	res := &verdict.Result{
		Case: name, Scenario: contract.NoScenario, Mode: verdict.Strict, Seed: b.Seed, Started: began, Duration: time.Since(began),
		InputDigest: digest, OutputDigest: digest, Planned: 1,
	}
	step := verdict.Step{Line: 1, Text: "the steps in " + b.Kind.File(), Oracle: new(verdict.Answer), Target: new(verdict.Answer)}
	switch {
	case r.Shows() || r.isHiddenByOtherFailure():
		failed := cmp.Or(r.seen.Shown, r.seen.Other)
		page, res.Private = failed.Described(), []int{step.Line} // any stored bug may have shipped
		res.Causes, res.Cause, res.Reason = []verdict.Cause{causeOf(b, failed, accepted)}, failed.Title, contract.ReasonGeneral
		step.Outcome, step.Target.Fault = outcome.Different, faultOf(failed)
		if res.Causes[0].Known != "" {
			step.Outcome = outcome.Accepted
		}
	case r.seen.Runs > 0: // a race may be too rare for any test to rule it out
		step.Outcome, res.End = outcome.Equal, outcome.Equal
		if r.seen.Present == tracker.Unknown {
			res.Facts.Add(outcome.Undecided, 1)
		}
	default:
		step.Outcome, res.Cause = outcome.Unconfirmed, r.Sentence()
	}
	res.Steps = []verdict.Step{step}
	judge.Conclude(res, outcome.Policy{})
	return res, page
}

// causeOf prefers the stored cause, which has the trigger that a baseline lists.
func causeOf(stored, failed *tracker.Bug, accepted *baseline.Baseline) verdict.Cause {
	key := failed.Cause
	if stored.IsShownBy(failed) {
		key = cmp.Or(stored.Cause, key)
	}
	c := verdict.Cause{Key: cause.Stable(key), Kind: causekey.Parse(key).Kind, Title: failed.Title, Line: 1}
	if accepted != nil && !causekey.Fatal(c.Kind) {
		c.Known = verdict.Acceptance(accepted.AcceptFinding(c))
	}
	return c
}

func faultOf(b *tracker.Bug) *verdict.Fault {
	kinds := map[cause.Kind]verdict.FaultKind{causekey.TargetCrash: verdict.FaultCrash, causekey.TargetHang: verdict.FaultHang}
	return &verdict.Fault{Kind: cmp.Or(kinds[cause.Kind(causekey.Parse(b.Cause).Kind)], verdict.FaultInvariant), Node: "cluster", Detail: b.Title}
}

// Episodes returns how many episodes a campaign that stops at its first finding may run. If the bug has just shown in only some runs, those that
// were asked for could all miss it, and the report would say that nothing was found. r may be nil.
func (r *Result) Episodes(asked uint64) uint64 {
	if asked == 0 || !r.Shows() || r.seen.Hits == r.seen.Runs {
		return asked
	}
	needed := (&tracker.Reproducer{Hits: r.seen.Hits, Runs: r.seen.Runs}).Attempts()
	return max(asked, uint64(needed))
}

package swarm

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/show"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// finding is a violation that has been investigated. It is a [triage.Subject].
type finding struct {
	*Engine
	proof
	original *trace.Trace
	began    time.Time
	// reduced is set if the trace has only what matters, and reduction says how it got smaller.
	reduced   bool
	reduction string
	tries     int
	// row is its name in the table of bugs, and listed its trigger in the baseline. Both may be missing.
	row    string
	listed *string
	// continues is the id of the bug whose unfinished reduction it has taken up, if any.
	continues string
	// filed is the bug that it belongs to, or nil.
	filed *tracker.Bug
	// asCase is the text of a case that shows the same, or nil.
	asCase []byte
}

// Cause implements [triage.Subject].
func (f *finding) Cause() cause.Cause {
	v := f.Violation
	detail, _, _ := strings.Cut(v.Detail, "\n")
	c := cause.Cause{Kind: cause.Invariant, Core: "swarm " + string(v.Check) + ": " + v.Cause, Title: v.Cause + ": " + detail}
	switch v.Check {
	case drive.Crash:
		c.Kind, c.Core = cause.TargetCrash, v.Cause
	case drive.Hang:
		c.Kind, c.Core = cause.TargetHang, v.Cause
	case drive.Logged:
		c.Core = "logged " + v.Cause
	}
	if v.OfReference { // the target's part is only what it has sent to that node
		c.Kind, c.Core, c.Title = cause.Invariant, "swarm mixed: "+inMixed+v.Cause, inMixed+c.Title
	}
	switch {
	case v.Located:
	case f.listed != nil:
		c.Trigger = *f.listed
	case f.isSmall():
		c.Trigger = strings.Join(slices.Sorted(slices.Values(f.traits.triggerOf(f.Trace).own())), ", ")
	case f.counts(): // a baseline must not accept the symptom for other traces
		c.Trigger = nameOf(f.Trace)
	case c.Kind == cause.Invariant:
		c.Trigger = "a long trace"
	}
	return c
}

func (f *finding) isSmall() bool { return f.reduced || len(f.Trace.Steps) <= tracker.FewSteps }

// asBug returns the finding for a collection.
func (f *finding) asBug() *tracker.Bug { return f.asBugWithRate(f.Hits, f.Runs) }

// asBugWithRate is for a known bug, which keeps the rate of its trial.
func (f *finding) asBugWithRate(hits, runs int) *tracker.Bug {
	b := tracker.OfText(f.traceText())
	b.Fuzzer, b.Cause, b.Row, b.Status = f.Name(), f.Cause().Key(), f.row, tracker.New
	if f.excused() || f.listed != nil {
		b.Status = tracker.Open
	}
	if f.reference != nil {
		b.Inherited = tracker.AnswerOf(f.Ruling == judge.Inherited)
	}
	if b.Hits, b.Runs = hits, runs; f.isSmall() {
		attempts, _ := b.Replays()
		b.Trigger, b.Script = f.traits.triggerOf(f.Trace).own(), show.Script(f.Trace, f.Violation, f.opts.Target, attempts)
	}
	b.Title, b.Page = tracker.Title(b.Trigger, f.Violation.Cause), show.Page(f.Result, f.Violation, f.opts.Target)
	return b
}

const inMixed = "a node of the reference fails in a cluster with the target: "

// Judged marks a subject on which the judge has ruled, so that triage files each one under its own ruling.
func (*finding) Judged() {}

// Investigate implements [triage.Subject].
func (f *finding) Investigate(context.Context, context.Context, int) (*triage.Investigation, error) {
	g := triage.Ruled(f.Tally, classOf(f.Violation))
	if g.Rule(f.Outcome()); f.Ruling == judge.Inherited {
		g.OutOfTime = false
	}
	g.Signature, g.ReferenceFailed = f.Signature(), f.referenceFailed
	g.Steps, g.Reduction = len(f.Trace.Steps), f.reduction
	bug := f.asBug()
	if f.filed != nil {
		bug.ID, bug.Status, bug.Row = f.filed.ID, f.filed.Status, f.filed.Row
	}
	result := triage.ResultOf(f, sha256.Sum256(f.Trace.Text()), f.began)
	return &triage.Investigation{Group: g, Result: result, Files: f.files(), Replay: f.Replay, Bug: bug}, nil
}

// TraceFile is the name of a finding's trace.
const TraceFile = "repro" + trace.Ext

// traceText returns the trace under comments that say how it fails.
func (f *finding) traceText() []byte {
	head := "# " + strings.ReplaceAll(strings.TrimSpace(f.Violation.Error()), "\n", "\n# ") + "\n# " + f.rate() + "\n"
	mark := tracker.FoundMark
	if f.reduced {
		mark = tracker.ReducedMark
	}
	head += mark + string(f.Signature()) + "\n"
	return append([]byte(head), f.Trace.Text()...)
}

func (f *finding) files() (files []evidence.File) {
	if f.asCase != nil {
		files = append(files, evidence.File{Name: "repro" + scenario.Ext, Data: f.asCase})
	}
	files = append(files,
		evidence.File{Name: TraceFile, Data: f.traceText()},
		evidence.File{Name: "original" + trace.Ext, Data: f.original.Text()})
	if samples := f.trials.Text(evidence.OmitsShipped()); samples != nil {
		files = append(files, evidence.File{Name: outcome.TrialsFile, Data: samples})
	}
	for role, log := range f.Logs {
		files = append(files, evidence.File{Name: "target-" + string(role) + ".log", Data: []byte(log)})
	}
	return files
}

func (f *finding) rate() string {
	if f.Rates != "" {
		return "seen " + f.Rates
	} else if f.Runs == 0 && f.Ruling == judge.Inherited {
		return "seen once on each side"
	}
	return fmt.Sprintf("reproduced in %d of %d runs", f.Hits, f.Runs)
}

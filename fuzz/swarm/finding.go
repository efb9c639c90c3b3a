package swarm

import (
	"context"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/show"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// This file describes violations to triage.

// TraceFile is the name of a finding's trace.
const TraceFile = "repro" + trace.Ext

// sighting is a run of a trace. Violation is the violation being sought, and nil if the run has not shown it.
type sighting struct {
	*drive.Result
	*record.Violation
}

// finding is a sighting as [subject.Evidence] and [subject.Hints].
type finding struct {
	engine *Engine
	sighting
}

func (e *Engine) failureOf(s sighting) *subject.Failure {
	return &subject.Failure{
		Evidence: finding{e, s}, Engine: e, Input: e.asInput(s.Trace),
		Kind: kindOf(s.Violation), Signature: s.Signature(), Cause: causeOf(s.Violation), Located: s.Located, Mixed: s.OfReference,
	}
}

func kindOf(v *record.Violation) subject.Kind {
	switch {
	case v.Check == record.Turns:
		return subject.VirtualOnly
	case v.Fatal() && v.Waited && !v.Loops:
		return subject.Stall
	case v.Fatal():
		return subject.Fatal
	case v.Check == record.LostWrites:
		return subject.DataLoss
	}
	return subject.Broken
}

func causeOf(v *record.Violation) cause.Cause {
	detail, _, _ := strings.Cut(v.Detail, "\n")
	c := cause.Cause{Kind: v.Check.Kind(false), Core: "swarm " + v.Name(), Title: v.Cause + ": " + detail}
	switch v.Check {
	case record.Crash:
		c.Core = v.Signature().Key()
	case record.Hang:
		c.Core = v.Cause
	case record.Logged:
		c.Core = "logged " + v.Signature().Key()
	}
	if v.OfReference { // the target's part is only what it has sent to that node
		const inMixed = "a node of the reference fails in a cluster with the target: "
		c.Kind, c.Core, c.Title = cause.Invariant, "swarm mixed: "+inMixed+v.Cause, inMixed+c.Title
	}
	return c
}

func (f finding) Describe(p subject.Proof) subject.Description {
	server := f.engine.opts.Target
	d := subject.Description{Symptom: f.Cause, Text: f.text(p), Page: show.Page(f.Result, f.Violation, server)}
	if p.Small {
		d.Trigger = f.engine.traits.headline(f.Trace, p.Reduced)
		d.Script = show.Script(f.Trace, f.Violation, server, p.Attempts)
	}
	return d
}

// text returns the trace under comments that say how it fails.
func (f finding) text(p subject.Proof) []byte {
	head := "# " + strings.ReplaceAll(strings.TrimSpace(f.Error()), "\n", "\n# ") + "\n# " + p.Rate + "\n"
	if p.RealTime != "" {
		head += subject.RealTimeMark + p.RealTime + "\n"
	}
	mark := subject.FoundMark
	if p.Reduced {
		head, mark = head+refusedComment(f.Result), subject.ReducedMark
	}
	head += mark + string(f.Signature()) + "\n"
	return append([]byte(head), f.Trace.Text()...)
}

func (f finding) Files(ctx context.Context, p subject.Proof) (files []evidence.File) {
	files = []evidence.File{{Name: TraceFile, Data: f.text(p)}}
	if text := f.asCase(ctx, p); text != nil {
		files = append(files, evidence.File{Name: "repro" + scenario.Ext, Data: text})
	}
	if !f.Trace.Virtual { // the steps of a case have a fixed order, so it is then the better one to replay
		slices.Reverse(files)
	}
	files = append(files, evidence.File{Name: "original" + trace.Ext, Data: p.Original.Input.Text()})
	for role, log := range f.Logs {
		files = append(files, evidence.File{Name: "target-" + role + ".log", Data: []byte(log)})
	}
	return files
}

// Alternatives returns up to two variants: the trace with I/O threads forced awake, and the trace preceded by the earlier episodes of its cluster. A
// cluster keeps some state from those episodes, such as a rewritten append-only file.
func (f finding) Alternatives() (others []*subject.Failure) {
	traces := []*trace.Trace{f.engine.withAwakeThreads(f.Trace)}
	if len(f.History) > 0 {
		traces = append(traces, f.Trace.After(f.History))
	}
	for _, t := range traces {
		if t != nil {
			other := *f.Result
			other.Trace, other.History, other.Clients = t, nil, nil
			others = append(others, f.engine.failureOf(sighting{&other, f.Violation}))
		}
	}
	return others
}

// Suspects includes the last answered request of a client that gets no reply, because the client may be stuck because of it.
func (f finding) Suspects() (features []string) {
	if f.Complete {
		return nil
	}
	steps := slices.Clone((&reducer{best: f.sighting}).failingSteps())
	for _, c := range f.Clients {
		for _, n := range []int{c.Answered, c.Waiting} {
			if n > 0 && n <= len(f.Trace.Steps) && f.Trace.Steps[n-1].Actor() == actorName.FindString(f.Detail) {
				steps = append(steps, f.Trace.Steps[n-1])
			}
		}
	}
	for i := range steps {
		features = append(features, f.engine.traits.withClasses(&steps[i])...)
	}
	slices.Sort(features)
	return slices.Compact(features)
}

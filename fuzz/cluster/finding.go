package cluster

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// finding is a violation that one side has shown, as [subject.Evidence].
type finding struct {
	input     input
	violation *record.Violation
	// failed is the run with the violation, and other that of the other side.
	failed, other *record.Run
	ofOracle      bool
}

// candidateOf reports a violation in an episode.
func (e *Engine) candidateOf(s *sim.Schedule, v *record.Violation, failed, other *record.Run, ofOracle bool) triage.Candidate {
	in := e.inputOf(s).leadingTo(v, failed)
	f := (&finding{in, v, failed, other, ofOracle}).failure()
	f.OtherSide = in.runOf(other, failed, !ofOracle)
	// Only virtual time repeats exactly, so only there does the same violation at the same step show that the reference has the bug too.
	same := other.Find(v.Signature())
	bothFailAlike := in.Virtual() && same != nil && same.Step == v.Step
	if e.referenceKind == refkind.OtherBuild && !ofOracle && bothFailAlike {
		f.Shared = f.Signature
	}
	return triage.Candidate{Failure: f}
}

func (f *finding) failure() *subject.Failure {
	e, v := f.input.engine, f.violation
	return &subject.Failure{
		Evidence: f, Engine: e, Input: f.input, Kind: f.kind(), Signature: v.Signature(), Cause: f.cause(), Step: v.Step,
		Control: e.control, Waived: func() bool { return e.waivers.Has(v) }, Row: e.knownBug(v),
	}
}

func (f *finding) cause() cause.Cause {
	kind := f.violation.Check.Kind(false)
	if f.ofOracle {
		kind = causekey.OracleCrash
	}
	detail, _, _ := strings.Cut(f.violation.Detail, "\n")
	return cause.Cause{Kind: kind, Core: "cluster " + f.violation.Name(), Title: f.violation.Cause + ": " + detail}
}

// racy are the checks that Redis itself fails now and then, through races in its gossip.
var racy = []record.Check{record.Forms, record.Converges, record.Operates, record.Restarts, record.Serves, record.Saved, record.Routes}

// isRacy reports whether a failure may be one that the reference has too, and has only missed by chance. A run in virtual time is proof of
// the target's failure, so there the reference must have shown it.
func (f *finding) isRacy() bool {
	if f.input.Virtual() {
		return f.input.engine.register.Reference.Has(f.violation.Signature())
	}
	return slices.Contains(racy, f.violation.Check)
}

func (f *finding) kind() subject.Kind {
	switch v := f.violation; {
	case v.Check == record.Crash || v.Check == record.Logged || v.Check == record.Hang && f.other.Find(v.Signature()) == nil:
		return subject.Fatal
	case v.Check == record.Turns:
		return subject.VirtualOnly
	case isMeasurement(v.Signature()):
		return subject.Measurement
	case f.input.engine.knownBug(v) != "", f.isRacy():
		return subject.Racy
	}
	return subject.Broken
}

// Shrink returns only the first stage and the last, because confirming one takes minutes.
func (f *finding) Shrink(ctx context.Context, _ subject.Proof, _ func(*subject.Failure)) (stages []*subject.Failure, tries int, _ error) {
	stages = []*subject.Failure{f.failure()}
	tried := map[string]*subject.Failure{}
	fails := func(try *sim.Schedule) bool {
		text := string(marshal(try))
		if _, known := tried[text]; !known && ctx.Err() == nil {
			tried[text] = f.shownBy(ctx, try)
		}
		if tried[text] != nil {
			stages = append(stages[:1], tried[text])
		}
		return tried[text] != nil
	}
	dropHabits(dropEvents(f.input.Schedule, fails), fails)
	return stages, len(tried), nil
}

// dropEvents shrinks a schedule, continuing from each smaller schedule that fails. Runs take seconds, so it starts with the likeliest gains: all
// events, and each kind of event that occurs often.
func dropEvents(small *sim.Schedule, fails func(*sim.Schedule) bool) *sim.Schedule {
	if empty := (&sim.Schedule{Setup: small.Setup}); fails(empty) {
		return empty
	}
	for _, op := range sim.Ops() {
		rest := slices.DeleteFunc(slices.Clone(small.Events), func(ev sim.Event) bool { return reflect.TypeOf(ev.Op) == reflect.TypeOf(op) })
		if try := (&sim.Schedule{Setup: small.Setup, Events: rest}); len(small.Events)-len(rest) >= 2 && fails(try) {
			small = try
		}
	}
	// Shorter gaps would save little time and make the violation rarer.
	const maxTries = 1000
	schedule.Reduce(small, maxTries, func(try *sim.Schedule) bool {
		if len(try.Events) == len(small.Events) || !fails(try) {
			return false
		}
		small = try
		return true
	})
	return small
}

// dropHabits tries a schedule without new addresses, and with an operator who waits.
func dropHabits(s *sim.Schedule, fails func(*sim.Schedule) bool) {
	for _, plain := range plan.Plainer(s.Setup) {
		if try := (&sim.Schedule{Setup: plain, Events: s.Events}); fails(try) {
			dropHabits(try, fails)
			return
		}
	}
}

// shownBy runs a schedule once on the side that failed, and returns the violation if it reproduces.
func (f *finding) shownBy(ctx context.Context, try *sim.Schedule) *subject.Failure {
	sought := f.violation.Signature()
	target, reference, err := f.input.with(try).Run(ctx, subject.Request{Target: !f.ofOracle, Reference: f.ofOracle, Sought: sought})
	switch {
	case err != nil:
		return nil
	case f.ofOracle:
		return reference.Find(sought)
	}
	return target.Find(sought)
}

func (f *finding) Describe(p subject.Proof) subject.Description {
	head := fmt.Sprintf("# %s\n# reproduced %d of %d\n", f.violation.Name(), p.Hits, p.Runs)
	if p.Runs == 0 {
		head = fmt.Sprintf("# %s\n# seen once, and not run again\n", f.violation.Name())
	}
	if p.RealTime != "" {
		head += subject.RealTimeMark + p.RealTime + "\n"
	}
	_, detail, _ := strings.Cut(f.violation.Detail, "\n")
	d := schedule.Describe(append([]byte(head), saved(f.input.Schedule)...), f.cause(), detail)
	d.Timeline = f.timeline
	return d
}

func (f *finding) timeline() []byte {
	target, reference := f.failed, f.other
	if f.ofOracle {
		target, reference = reference, target
	}
	return timelinePage(f.violation.Name(), f.input.Text(), target, reference)
}

func (f *finding) Files(_ context.Context, p subject.Proof) []evidence.File {
	side := "target"
	if f.ofOracle {
		side = "oracle"
	}
	files := []evidence.File{
		{Name: scheduleFile, Data: f.Describe(p).Text},
		{Name: "original.schedule", Data: saved(f.input.drawn)},
		{Name: "timeline.html", Data: f.timeline()},
		{Name: "history.txt", Data: f.failed.History},
	}
	for _, lane := range f.failed.Lanes {
		files = append(files,
			evidence.File{Name: side + "-" + lane.Name + ".log", Data: []byte(lane.Log)},
			evidence.File{Name: side + "-" + lane.Name + ".nodes", Data: []byte(lane.View)})
	}
	return files
}

package triage

import (
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file finds the row of a failure in the table of package confirm, which says how the failure is confirmed.

// planFor returns the plan for a case or a stray failure, which is one that no engine has reported, such as a crash in a probe. Both run
// in real time, on the campaign's own drivers.
func (t *Triage) planFor(in confirm.Input, class confirm.Class) confirm.Plan {
	return confirm.Situation{Input: in, Reference: t.reference, Class: class}.Plan()
}

// planFor returns the plan for confirming a failure or a difference in a stream: who reruns the stream, and how often.
func (s Stream) planFor(in confirm.Input, class confirm.Class) confirm.Plan {
	return confirm.Situation{Input: in, Reference: s.Reference, Class: class}.Plan()
}

// situationOf classifies the failure of a trace or a schedule by input, reference, clock and class, which select its plan in package
// confirm.
func (j *job) situationOf(f *subject.Failure) confirm.Situation {
	s := confirm.Situation{Input: confirm.Trace, Reference: j.inputReference(), Class: classOfFailure(f.Cause.Kind)}
	switch {
	case j.format.Simulated:
		s.Input = confirm.Simulation
	case f.Kind == subject.VirtualOnly:
		s.Input = confirm.Stalled
	case j.format.LooseTiming:
		s.Input = confirm.Schedule
	}
	if f.Input.Virtual() {
		s.Clock = confirm.Virtual
	}
	switch {
	case f.Cause.Kind.OfOracle():
		s.Class = confirm.OfReference
	case classOf(f) == judge.Difference:
		s.Class = confirm.Difference
	}
	return s
}

// inputReference returns the kind of reference that a trace or a schedule can run on. The simulator has none, whatever its campaign has.
func (j *job) inputReference() refkind.Kind {
	if !j.format.Reference.IsLive() {
		return j.format.Reference
	}
	return j.reference.ForFuzzer(true)
}

// classOfKind returns the class under which package confirm looks up a cause in a case, such as a difference or a failure of the
// reference.
func classOfKind(k cause.Kind) confirm.Class {
	switch {
	case k.OfOracle():
		return confirm.OfReference
	case k == causekey.Divergence:
		return confirm.Difference
	}
	return classOfFailure(k)
}

// classOfFailure returns the class of a cause that is known to be a failure of the target.
func classOfFailure(k cause.Kind) confirm.Class {
	if k == causekey.TargetHang {
		return confirm.Hang
	}
	return confirm.Failure
}

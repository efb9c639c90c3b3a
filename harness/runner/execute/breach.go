package execute

import (
	"errors"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// An invariant stays broken, so only the first step that shows it reports it. In later steps that failure is set aside, so that the remaining checks
// can go on.

// Breach is a failed check of an invariant that was noted without failing the step, because its invariant was already known to be broken.
type Breach struct {
	Side      verdict.Source
	Line      int // of the step after which the check was made; zero after the last
	Signature failure.Signature
	Fault     verdict.Fault
}

// Breaches returns the failed checks that were set aside on all sides, because their invariants were known to be broken. The checks of each side are
// in the order in which they occurred.
func (l *Lockstep) Breaches() (all []Breach) {
	for _, s := range l.sides {
		all = append(all, s.breaches...)
	}
	return all
}

// NoteReported notes the broken invariants that a judged step has reported, so that later steps set them aside.
func (l *Lockstep) NoteReported(step *verdict.Step) {
	for _, s := range l.sides {
		if a := s.answerIn(step); a != nil && a.Fault != nil && staysBroken(a.Fault) {
			s.broken = append(s.broken, failure.Of(a.Fault, ""))
		}
	}
}

// staysBroken reports whether a failure is a broken invariant that a busy machine cannot have caused.
func staysBroken(f *verdict.Fault) bool { return f.Kind == verdict.FaultInvariant && !f.Timing }

// unlessSetAside returns err, unless that is the failed check of an invariant that is already known to be broken. It then notes a [Breach], and
// returns nil.
func (s *side) unlessSetAside(err error) error {
	f, isFault := errors.AsType[*faultError](err)
	if !isFault || !staysBroken(&f.Fault) {
		return err
	}
	b := Breach{Side: s.role, Line: s.line, Fault: f.Fault}
	b.Fault.Detail = s.names.Fold(f.Detail)
	if b.Signature = failure.Of(&b.Fault, ""); !slices.Contains(s.broken, b.Signature) {
		return err
	}
	s.breaches = append(s.breaches, b)
	return nil
}

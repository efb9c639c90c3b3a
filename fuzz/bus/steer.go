package bus

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// steering learns from each reduced failure what to leave out, so that a frequent bug hides no others. It is safe for concurrent use.
type steering struct {
	mu      sync.Mutex
	current busgen.Detour
	// failures are by signature.
	failures map[string]*knownFailure
	// blamed counts the traits of the ops that failed, and survived those of the ops before them.
	blamed, survived map[busgen.Trait]int
}

// knownFailure is what has been learned about one signature.
type knownFailure struct {
	hits uint
	// announced is set once the failure has been shown.
	announced bool
	// failedReductions counts the reductions from which nothing was learned.
	failedReductions int
	// needsLane is set if the failure occurred in a comparison and did not reproduce on the target alone, such as a crash in a state query.
	needsLane bool
	// triggers has the reports that led to a detour, and last the latest report.
	triggers []trigger
	last     *triage.Candidate
}

// trigger is what has caused a failure: its hazards, or else a trait.
type trigger struct {
	hazards []busgen.Hazard
	trait   busgen.Trait
	report  *triage.Candidate
}

const (
	// maxAvoided bounds the traits that are left out, so that a failure without a trigger cannot use up the generator.
	maxAvoided = 24
	// maxFailedReductions is how often a failure is reduced in vain before that is tried less and less often.
	maxFailedReductions = 2
)

func (s *steering) detour() busgen.Detour {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current
}

func with[K comparable](set map[K]bool, keys ...K) map[K]bool {
	more := make(map[K]bool, len(set)+len(keys))
	maps.Copy(more, set)
	for _, key := range keys {
		more[key] = true
	}
	return more
}

// avoid leaves whole rules out of solo episodes.
func (s *steering) avoid(rules ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current.Rules = with(s.current.Rules, rules...)
}

// failure returns what is known of an outcome's signature. s.mu is held.
func (s *steering) failure(out *outcome) *knownFailure {
	key := string(out.Signature())
	if s.failures == nil {
		s.failures, s.blamed, s.survived = map[string]*knownFailure{}, map[busgen.Trait]int{}, map[busgen.Trait]int{}
	}
	if s.failures[key] == nil {
		s.failures[key] = &knownFailure{}
	}
	return s.failures[key]
}

// needsLane reports whether a failure can only be shrunk where both sides are compared.
func (s *steering) needsLane(out *outcome) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failure(out).needsLane
}

// hit counts a failure. A hazard that the server did not survive is left out at once.
func (s *steering) hit(out *outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.failure(out)
	f.hits++
	out.hit = f.hits
	if hazards := out.lastHazards(); hazards != nil {
		s.current.Hazards = with(s.current.Hazards, hazards...)
	}
}

// unseen counts the failures that a reduction has hit by accident, and returns those with a new signature. Unless they are examined, they are
// filed at the end, without an input to replay on the reference.
func (s *steering) unseen(strays []*outcome) []*outcome {
	return slices.DeleteFunc(strays, func(out *outcome) bool {
		s.hit(out)
		return out.hit > 1
	})
}

// announces reports whether a failure is the first with its signature to be shown.
func (s *steering) announces(out *outcome) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.failure(out)
	first := !f.announced
	f.announced = true
	return first
}

// worthLocating reports whether to look for the trigger of an inherited failure. After repeated failed searches, it is tried only at every power
// of four hits.
func (s *steering) worthLocating(out *outcome) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failure(out).failedReductions < maxFailedReductions || powerOfFour(out.hit)
}

// avoidInherited leaves out the trigger of an inherited failure, which small shows if it is a reduction of out. It records no report, because another
// failure with the same signature may be new.
func (s *steering) avoidInherited(d bus.Dialect, out, small *outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l, found := s.detourAround(d, out, small); !found {
		s.failure(out).failedReductions++
	} else if !small.fatal() { // the inherited corruption would hide a new one
		s.current.Hazards = with(s.current.Hazards, l.hazards...)
	}
}

// repeated returns an earlier report that stands for a failure, or nil if it is worth a reduction. Episodes that were generated before a
// trigger was learned still have it.
func (s *steering) repeated(d bus.Dialect, out *outcome) *triage.Candidate {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.failure(out)
	for _, l := range f.triggers {
		if slices.ContainsFunc(out.suspects(), func(st busgen.Step) bool { return l.triggeredBy(d, &st) }) {
			return l.report
		}
	}
	if f.failedReductions >= maxFailedReductions && !powerOfFour(out.hit) {
		return f.last
	}
	return nil
}

func (l *trigger) triggeredBy(d bus.Dialect, st *busgen.Step) bool {
	if l.hazards != nil {
		return slices.ContainsFunc(st.Hazards, func(h busgen.Hazard) bool { return slices.Contains(l.hazards, h) })
	}
	return slices.Contains(busgen.TraitsOf(nil, d, st.Args, st.Frame), l.trait)
}

// learn finds the trigger in small, which is a reduction of out or out itself, and leaves it out from now on.
func (s *steering) learn(d bus.Dialect, out, small *outcome, report *triage.Candidate) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.failure(out)
	f.last, f.needsLane = report, report != nil && report == out.compared && f.triggers == nil
	l, found := s.detourAround(d, out, small)
	if !found {
		f.failedReductions++
		return
	}
	l.report = report
	f.triggers = append(f.triggers, l)
}

// detourAround adds the trigger in small to the detour, if it finds one. s.mu is held.
func (s *steering) detourAround(d bus.Dialect, out, small *outcome) (l trigger, found bool) {
	l.hazards = small.lastHazards()
	diedLater := small.fatal() && out.lastHazards() == nil
	switch culprit := small.culprit(); {
	case len(l.hazards) == 1 && diedLater && culprit != nil:
		// The server died some time after the hazard, as it does of corrupted memory. Each such crash looks new and is slow to reduce.
		s.current.Rules = with(s.current.Rules, l.hazards[0].Rule)
	case l.hazards != nil && small.fatal():
		s.current.Hazards = with(s.current.Hazards, l.hazards...)
	case l.hazards != nil:
		for _, h := range l.hazards {
			s.current.Tainting = with(s.current.Tainting, h.Rule)
		}
	case culprit != nil && small.fatal() && len(s.current.Traits) < maxAvoided:
		l.trait = s.blame(d, out.steps, culprit)
		s.current.Traits = with(s.current.Traits, l.trait)
	default:
		return l, false
	}
	return l, true
}

// blame returns the trait of the culprit that has most often come with a failure and least often without. A wrong guess costs one more
// failure, which corrects the counts. s.mu is held.
func (s *steering) blame(d bus.Dialect, steps []busgen.Step, culprit *busgen.Step) busgen.Trait {
	var list []busgen.Trait
	for _, st := range steps {
		if bytes.Equal(st.Frame, culprit.Frame) && slices.Equal(st.Args, culprit.Args) {
			break
		}
		list = busgen.TraitsOf(list[:0], d, st.Args, st.Frame)
		for _, t := range list {
			s.survived[t]++
		}
	}
	list = busgen.TraitsOf(list[:0], d, culprit.Args, culprit.Frame)
	for t := range with(nil, list...) {
		s.blamed[t]++
	}
	score := func(t busgen.Trait) float64 {
		if s.current.Traits[t] {
			return 0
		}
		return float64(s.blamed[t]) / float64(1+s.blamed[t]+s.survived[t])
	}
	return slices.MaxFunc(list, func(a, b busgen.Trait) int { return cmp.Compare(score(a), score(b)) })
}

// detour adds the triggers of the open bugs to what this campaign has learned to leave out.
func (e *Engine) detour(seed uint64) busgen.Detour {
	d, avoided := e.steer.detour(), e.env.Bugs.Avoided(e.Name(), seed)
	if len(avoided) == 0 {
		return d
	}
	d.Refuses = func(args []string, frame []byte) bool {
		if len(frame) > 0 {
			return slices.Contains(avoided, subject.PacketName(frame))
		}
		return slices.Contains(avoided, strings.Join(args[:min(2, len(args))], " "))
	}
	return d
}

package swarm

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file has the first pass of a reduction. A violation usually names its step, its client or its key, and one run of a good guess saves
// dozens.

// failingSteps returns the request at which a node has failed, with the rest of its pipeline or script. It is nil if none is known.
func (r *reducer) failingSteps() []trace.Step {
	lo, hi := r.failingSpan()
	if lo == hi {
		return nil
	}
	return r.trace().Steps[lo:hi]
}

func (r *reducer) failingSpan() (lo, hi int) {
	steps := r.trace().Steps
	if hi = r.best.FailingStep(r.best.Violation); hi == 0 || hi > len(steps) {
		return 0, 0
	}
	continues := func(i int) bool {
		return (steps[i].Verb == trace.Queue || steps[i].Verb == trace.Call) && steps[i].Actor() == steps[i+1].Actor()
	}
	for lo = hi - 1; lo > 0 && continues(lo-1); {
		lo--
	}
	for hi < len(steps) && continues(hi-1) {
		hi++
	}
	return lo, hi
}

var (
	quotedKey = lazyre.New(`"(\{\w\}[\w-]+)"`)
	actorName = lazyre.New(`^\w+/\w+`)
)

// preparesNodes reports whether a step sets the conditions for all other steps: load, a reset, or waking the I/O threads.
func preparesNodes(s *trace.Step) bool {
	return s.Verb == trace.Load || s.Verb == trace.Reset || wakesThreads(*s)
}

// recentSteps is how far before a crash its cause is looked for first.
const recentSteps = 30

// followEvidence tries successively larger parts of the trace around what the violation names, until one is enough.
func (r *reducer) followEvidence() {
	t := r.trace()
	lo, hi := r.failingSpan()
	actor, keys := actorName.FindString(r.best.Detail), map[string]bool{}
	for _, m := range quotedKey.FindAllStringSubmatch(r.best.Detail, -1) {
		keys[m[1]] = true
	}
	for _, s := range r.failingSteps() {
		actor = s.Actor()
		for _, arg := range s.Args {
			keys[arg] = isKey(arg)
		}
	}
	end := cmp.Or(hi, len(t.Steps))
	namesKey := func(i int) bool {
		return slices.ContainsFunc(t.Steps[i].Args, func(arg string) bool { return keys[arg] })
	}
	r.widen(end,
		func(i int) bool { return i >= lo && i < hi },
		func(i int) bool { return actor != "" && t.Steps[i].Actor() == actor },
		namesKey,
		func(i int) bool { return t.Steps[i].Is("CONFIG", "SET") },
		func(i int) bool { return r.best.Fatal() && i >= end-recentSteps },
		func(i int) bool { return isOfEvent(&t.Steps[i]) },
		func(i int) bool { return !r.traits.isKeyed(&t.Steps[i]) },
		func(int) bool { return true },
	)
}

// widen tries the steps before end that the first choice selects, then those of the first two, and so on.
func (r *reducer) widen(end int, choices ...func(step int) bool) {
	const atOnce = 3
	t, kept := r.trace(), map[int]bool{}
	needsCheck := r.best.Check != record.Replicas && r.best.Check != record.Replies && r.best.Step == 0
	alwaysStays := func(s *trace.Step) bool { return preparesNodes(s) || needsCheck && s.Verb == trace.Check }
	var candidates []*trace.Trace
	for _, chosen := range choices {
		before, calling := len(kept), map[string]bool{}
		for i := range t.Steps[:end] {
			s := &t.Steps[i]
			sendsKeptCalls := s.Verb == trace.Eval && calling[s.Actor()]
			if kept[i] || chosen(i) || sendsKeptCalls {
				kept[i], calling[s.Actor()] = true, s.Verb == trace.Call
			}
		}
		if len(kept) > before && len(kept) < len(t.Steps) {
			candidates = append(candidates, keeping(t, func(i int) bool { return kept[i] || alwaysStays(&t.Steps[i]) }))
		}
	}
	for batch := range slices.Chunk(candidates, atOnce) {
		if r.try(0, batch...) != nil {
			return
		}
	}
}

package swarm

import (
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
)

// This file has the passes that reduce the waits of a trace in virtual time. All other passes keep its sleeps, so that removing steps does
// not remove the time that a timer needs.

// virtualPasses has no pass against flakiness, because each run repeats exactly.
func (r *reducer) virtualPasses() []func() {
	return []func(){
		r.dropUnreached, r.replaceWaits, r.followEvidence, r.dropWaits, r.dropAllSleeps, r.dropSetup, r.dropClasses, r.dropParts, r.dropFeatures,
		r.dropSteps, r.replaceWaits, r.dropSleeps, r.simplify, r.dropSteps,
		r.replaceByPlainest, r.dropArguments, r.simplifyNumbers, r.dropSteps, r.simplify, r.dropSetup, r.dropSleeps, r.shortenSleeps,
	}
}

// dropUnreached tries without the steps after the one that has ended the run.
func (r *reducer) dropUnreached() {
	if t, reached := r.trace(), len(r.best.Durations); reached < len(t.Steps) {
		r.try(0, t.With(t.Steps[:reached]))
	}
}

func isSleep(s trace.Step) bool { return s.Verb == trace.Sleep }

// appendSleep appends a sleep, merging it with a directly preceding one if possible.
func appendSleep(steps []trace.Step, ms int) []trace.Step {
	switch last := len(steps) - 1; {
	case ms == 0:
	case last >= 0 && isSleep(steps[last]) && steps[last].N+ms <= trace.MaxSleep:
		steps[last].N += ms
	default:
		steps = append(steps, trace.Step{Verb: trace.Sleep, N: min(ms, trace.MaxSleep)})
	}
	return steps
}

// replaceWaits turns each wait for a condition into a sleep for as long as it took.
func (r *reducer) replaceWaits() {
	t, took := r.trace(), r.best.Durations
	waits := func(s trace.Step) bool { return s.Verb == trace.Await || s.Verb == trace.Sync }
	if len(took) != len(t.Steps) || !slices.ContainsFunc(t.Steps, waits) {
		return
	}
	var steps []trace.Step
	for i, s := range t.Steps {
		if waits(s) {
			steps = appendSleep(steps, int((took[i] + time.Millisecond - 1).Milliseconds()))
		} else {
			steps = append(steps, s)
		}
	}
	r.try(0, t.With(steps))
}

func (r *reducer) dropAllSleeps() {
	if slices.ContainsFunc(r.trace().Steps, isSleep) {
		r.try(0, r.trace().Without(isSleep))
	}
}

// dropSleeps tries without each sleep, and then with its time added to the next one.
func (r *reducer) dropSleeps() {
	for _, carries := range []bool{false, true} {
		t := r.trace()
		sleeps := indexesOf(t, isSleep)
		r.dropFrom(len(sleeps), func(gone map[int]bool) *trace.Trace {
			var steps []trace.Step
			carried := 0
			for i, s := range t.Steps {
				switch {
				case !isSleep(s):
					steps = append(steps, s)
				case !gone[slices.Index(sleeps, i)]:
					steps, carried = appendSleep(steps, carried+s.N), 0
				case carries:
					carried += s.N
				}
			}
			return t.With(steps)
		})
	}
}

func indexesOf(t *trace.Trace, is func(trace.Step) bool) (indexes []int) {
	for i, s := range t.Steps {
		if is(s) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// roundSleeps are in milliseconds. Each has a margin over a common timer, which the shortest sleep that fails would lack in real time.
var roundSleeps = []int{50, 250, 1500, 4000}

func (r *reducer) shortenSleeps() {
	for i := 0; i < len(r.trace().Steps) && r.trace().Commands() <= 2*subject.FewSteps; i++ {
		t := r.trace()
		for _, ms := range roundSleeps {
			steps := slices.Clone(t.Steps)
			steps[i].N = ms
			if !isSleep(t.Steps[i]) || ms >= t.Steps[i].N || r.try(0, t.With(steps)) != nil {
				break
			}
		}
	}
}

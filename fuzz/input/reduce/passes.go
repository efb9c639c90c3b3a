package reduce

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// filter returns a copy with the steps that keep selects.
func filter(c *scenario.Case, keep func(i int, st *scenario.Step) bool) *scenario.Case {
	out := c.Clone()
	out.Keep(keep)
	return out
}

// actors drops nodes and puppets with every step that mentions them.
func (r *reducer) actors() {
	base := r.best
	var names []string
	for _, st := range base.Steps() {
		if (st.Actor == "node" || st.Actor == "puppet") && len(st.Words) > 0 {
			names = append(names, st.Words[0].String())
		}
	}
	if len(names) < 2 {
		return
	}
	steps := verb.Read(base)
	r.minimize(len(names), never, func(keep []bool) *scenario.Case {
		return filter(base, func(at int, _ *scenario.Step) bool {
			for i, name := range names {
				if !keep[i] && steps[at].Mentions(name) {
					return false
				}
			}
			return true
		})
	})
}

// steps drops steps. A case begins with its set-up, and ends with the step that fails. Most of what lies between is needless, until only single
// steps are left to try.
func (r *reducer) steps() {
	r.dropSteps(func(s Span, n int) bool {
		isInner := s.Lo > 0 && s.Hi < n
		return isInner && s.Hi-s.Lo > 1
	})
}

// stepsAgain drops the few steps that the passes after [reducer.steps] have made needless.
func (r *reducer) stepsAgain() { r.dropSteps(never) }

func (r *reducer) dropSteps(seemsNeedless guess) {
	base := r.best
	r.minimize(len(base.StepList()), seemsNeedless, func(keep []bool) *scenario.Case {
		return filter(base, func(i int, _ *scenario.Step) bool { return keep[i] })
	})
}

// place is a word or a line of a case.
type place struct{ step, at int }

// dropPlaces minimizes the places of base, which are in ascending order. drop removes one from its step.
func (r *reducer) dropPlaces(base *scenario.Case, places []place, drop func(st *scenario.Step, at int)) {
	r.minimize(len(places), never, func(keep []bool) *scenario.Case {
		out := base.Clone()
		all := out.StepList()
		for k, p := range slices.Backward(places) {
			if !keep[k] {
				drop(all[p.step], p.at)
			}
		}
		return out
	})
}

// lines drops input lines: gossip entries, extensions, commands of a pipeline.
func (r *reducer) lines() {
	base := r.best
	var places []place
	for i, st := range base.StepList() {
		if st.Conditional() {
			continue // the line is the command that is polled
		}
		for j := range st.Input {
			places = append(places, place{i, j})
		}
	}
	r.dropPlaces(base, places, func(st *scenario.Step, at int) { st.Input = slices.Delete(st.Input, at, at+1) })
}

// words drops the words that a step can do without: arguments of commands, fields of packets and puppets, directives.
func (r *reducer) words() {
	base := r.best
	var places []place
	for i, st := range verb.Read(base) {
		for j := st.Fixed(); j < len(st.Step.Words); j++ {
			if k, _, ok := st.Step.Words[j].KeyValue(); ok && (k == "within" || k == "for") {
				continue
			}
			places = append(places, place{i, j})
		}
	}
	r.dropPlaces(base, places, func(st *scenario.Step, at int) { st.Words = slices.Delete(st.Words, at, at+1) })
}

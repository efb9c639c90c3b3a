package triage

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file recognizes the changes that are filed or accepted, and their later effects.
//
// Invariant: a known change excuses only its own answers. Any other difference is an effect only if it goes away when the episode is
// repeated without the steps of that change.

// changes is what a Triage remembers about the changes between two builds, from one episode with differences to the next.
type changes struct {
	// mu is held for all the work on one episode's differences, because that work builds on the changes that earlier episodes have filed.
	mu sync.Mutex
	// filed maps each baseline key that would accept a change to the change's group.
	filed map[string]*Finding
	// triggers maps a symptom to the features of an input, such as commands, that trigger the known changes with that symptom.
	triggers map[causekey.Key][]string
	// vainNoise has the symptoms of apparent noise that was reduced without finding a new change.
	vainNoise []causekey.Key
	// These count toward maxChanges, maxReductions and maxVainTrials. unexamined counts the episodes that were passed over because of those limits.
	failing, reductions, vainTrials int
	unexamined                      atomic.Int32
}

// known returns the outcome of a difference whose symptom alone excuses it: an allowed addition, an accepted change, or a duplicate of a filed one. It
// returns "" for a new symptom.
func (j *changeJob) known(d answers.Difference) outcome.Outcome {
	if d.NewCommand != "" && j.AllowsAdditions {
		return outcome.Added
	}
	if b := j.opts.Baseline; b != nil && b.Listed(verdict.Cause{Key: keyOf(d), Exact: cause.Stable(d.Symptom.String())}) != "" {
		return outcome.Accepted
	}
	if slices.ContainsFunc(d.Entries(), func(key string) bool { return j.changes.filed[key] != nil }) {
		return outcome.Duplicate
	}
	return ""
}

// keyOf returns the cause under which reports list a difference from a trace, so that it is merged with the same difference from a case.
func keyOf(d answers.Difference) string {
	if d.NewCommand != "" {
		return d.Entries()[0]
	}
	return cause.Stable(cmp.Or(d.Joined, d.Symptom.String()))
}

// classification splits the differences of one pair of runs into known changes and open (unexplained) differences.
type classification struct {
	open  []answers.Difference
	known outcome.Tally
	// steps lists the steps whose replies have only known differences. features lists known triggers that may cause an open difference.
	steps    []int
	features []string
}

func (j *changeJob) classify(in answers.Input, found []answers.Difference) (s classification) {
	for _, d := range found {
		switch o := j.known(d); {
		case o == "":
			s.open, s.features = append(s.open, d), append(s.features, j.changes.triggers[d.Symptom]...)
		case d.MayChangeReplies():
			s.steps = append(s.steps, d.Place.Step)
			fallthrough
		default:
			s.known.Add(o, 1)
		}
	}
	s.steps = slices.DeleteFunc(s.steps, func(step int) bool {
		return slices.ContainsFunc(s.open, func(d answers.Difference) bool { return d.Place.Kind == answers.Reply && d.Place.Step == step })
	})
	slices.Sort(s.features)
	s.features = slices.DeleteFunc(slices.Compact(s.features), func(feature string) bool { return !in.Has(feature) })
	return s
}

// identify adds a trigger, such as the command that causes the difference, to a symptom that unrelated changes could share. A reduced input may offer
// several triggers in any order, so identify prefers one under which the change is already known.
func (j *changeJob) identify(in answers.Input, d answers.Difference) answers.Difference {
	triggers := in.Trigger(d)
	if d.IsSpecific() || len(triggers) == 0 {
		return d
	}
	for _, trigger := range triggers {
		if d.Symptom.After = trigger; j.known(d) != "" {
			return d
		}
	}
	d.Symptom.After = triggers[0]
	return d
}

// noteEffects records the symptoms that a change causes, so that a later episode with those symptoms can be repeated without the change's trigger. A
// changed field only reports state, so it has no trigger and no effects.
func (c *changes) noteEffects(origin answers.Difference, effects []confirmed) {
	trigger := origin.Symptom.After
	if trigger == "" && origin.Kind == answers.Reply {
		trigger = origin.About
	}
	for _, e := range effects {
		isOwnAnswer := e.Symptom == origin.Symptom
		if trigger != "" && !isOwnAnswer && !slices.Contains(c.triggers[e.Symptom], trigger) {
			c.triggers[e.Symptom] = append(c.triggers[e.Symptom], trigger)
		}
	}
}

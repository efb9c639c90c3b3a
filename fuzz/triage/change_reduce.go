package triage

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/judge"
)

// This file follows a difference back to the change that it comes from.

// change is a change in behavior between two builds: an input, with the confirmed differences that it shows.
type change struct {
	input answers.Input
	// sought is the difference that the input was reduced for. all has every confirmed difference of the input, including sought.
	sought confirmed
	all    []confirmed
	tries  int
	// leans is set while sought looks like noise, but the builds differ in one direction under every seed. Only a shorter input can confirm such a
	// difference.
	leans bool
	// outOfTime is set if the campaign has ended before the input was reduced and confirmed.
	outOfTime bool
	// shown is nil unless the change has been shown before its reduction.
	shown followUp
}

// reduceToOrigin reduces an input until it shows the first effect of a change, not a later one. It first reduces for the sought difference. If the
// builds' final data then differs, it reduces for that difference, which removes the steps that only read the data. If a reply differs, it finally
// reduces for the first such reply, or for a client that was woken at another time before it. ok is false if other seeds do not confirm the difference.
func (j *changeJob) reduceToOrigin(ctx context.Context, c change) (_ change, ok bool) {
	if c, ok = j.reduceFor(ctx, c); !ok {
		return c, false
	}
	for _, kind := range []answers.Kind{answers.Data, answers.Reply} {
		at := slices.IndexFunc(c.all, func(d confirmed) bool { return d.Kind == kind || kind == answers.Reply && d.Leads })
		alreadyReducedForData := kind == answers.Data && c.sought.Kind == kind
		if at < 0 || c.all[at].Place == c.sought.Place || alreadyReducedForData {
			continue
		}
		if origin, ok := j.reduceFor(ctx, change{input: c.input, sought: c.all[at], tries: c.tries}); ok {
			c = origin
		}
	}
	return c, true
}

// reduceFor shrinks the input of c, and confirms the result. If that fails, it tries larger stages of the reduction, because a reduction may remove
// the steps that made the difference deterministic. Apparent noise that no stage confirms is returned with its smallest input, and ok false.
func (j *changeJob) reduceFor(ctx context.Context, c change) (_ change, ok bool) {
	stages, isRace := []answers.Input{c.input}, c.sought.race != nil
	if !j.Given || c.leans {
		smaller, tries, err := c.input.Shrink(ctx, c.sought.Difference, func(in answers.Input, d answers.Difference) bool {
			return j.looksAlike(ctx, in, d, &c)
		})
		j.fail(ctx, err)
		stages, c.tries = smaller, c.tries+tries
	}
	for _, at := range slices.Compact([]int{len(stages) - 1, len(stages) * 2 / 3, 0}) {
		if ctx.Err() != nil || c.leans && at == 0 { // the first stage is already known to look like noise
			break
		}
		found, _ := stages[at].Pair().Compare()
		if isRace {
			found = slices.DeleteFunc(found, func(d answers.Difference) bool { return d.Symptom != c.sought.Symptom })
		}
		all, _ := j.confirm(ctx, stages[at], found, resultSeeds, func(judge.Ruling) bool { return isRace })
		if i := slices.IndexFunc(all, func(d confirmed) bool { return d.Symptom == c.sought.Symptom }); i >= 0 {
			return change{input: stages[at], sought: all[i], all: all, tries: c.tries}, true
		}
	}
	if c.leans {
		c.input = stages[len(stages)-1]
	}
	return c, false
}

// looksAlike reports whether in, a smaller input that a reduction tries, still has the difference of the change c. It applies [judge.Seeded.Rule] with
// fewer seeds. For a race it reruns only the reference, and apparent noise only has to keep its direction. A short input gets more seeds, because its
// runs are cheap and its timing is brittle.
func (j *changeJob) looksAlike(ctx context.Context, in answers.Input, d answers.Difference, c *change) bool {
	const short, seedsIfShort = 4 * subject.FewSteps, 3
	q := question{first: candidateSeeds, n: 1, referenceOnly: c.sought.race != nil, isOpen: isNoNoise}
	if in.Steps() <= short {
		q.n = seedsIfShort
	}
	if c.leans {
		q.isOpen = judge.Seeded.Leans
	}
	left := j.sample(ctx, in, []answers.Difference{d}, q)
	return len(left) > 0 && (c.leans || left[0].Rule() == judge.Confirmed)
}

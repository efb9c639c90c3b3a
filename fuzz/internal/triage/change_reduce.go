package triage

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/internal/answers"
	"github.com/slotdiff/slotdiff/fuzz/internal/subject"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
)

// This file follows a difference back to the change that it comes from.

// change is an input with its confirmed differences.
type change struct {
	input answers.Input
	// sought is the difference that the input was reduced for, and all includes it.
	sought confirmed
	all    []confirmed
	tries  int
	// outOfTime is set if the campaign has ended before the input was reduced and confirmed.
	outOfTime bool
}

// reduceToOrigin reduces an input for its difference. If the final data differs in the result, it reduces again for that difference, which removes
// the steps that only read the data. If a reply differs, it finally reduces for the first such reply. ok is false if other seeds do not confirm the
// difference.
func (j *changeJob) reduceToOrigin(ctx context.Context, c change) (_ change, ok bool) {
	if c, ok = j.reduceFor(ctx, c); !ok {
		return c, false
	}
	for _, kind := range []answers.Kind{answers.Data, answers.Reply} {
		at := slices.IndexFunc(c.all, func(d confirmed) bool { return d.Kind == kind })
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

// reduceFor shrinks the input and confirms the result. It falls back to earlier stages, because a reduction may remove the steps that made the
// difference deterministic.
func (j *changeJob) reduceFor(ctx context.Context, c change) (_ change, ok bool) {
	stages, isRace := []answers.Input{c.input}, c.sought.race != nil
	if !j.Given {
		smaller, tries, err := c.input.Shrink(ctx, c.sought.Difference, func(in answers.Input, d answers.Difference) bool {
			return j.looksStable(ctx, in, d, isRace)
		})
		j.fail(ctx, err)
		stages, c.tries = smaller, c.tries+tries
	}
	for _, at := range slices.Compact([]int{len(stages) - 1, len(stages) * 2 / 3, 0}) {
		if ctx.Err() != nil {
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
	return c, false
}

// looksStable applies the judge's law with fewer seeds, and for a race only to the reference. A short candidate gets more, because its runs are cheap
// and its timing is brittle.
func (j *changeJob) looksStable(ctx context.Context, in answers.Input, d answers.Difference, isRace bool) bool {
	const short, seedsIfShort = 4 * subject.FewSteps, 3
	sides, seeds := []answers.Side{answers.Reference, answers.Target}, 1
	if in.Steps() <= short {
		seeds = seedsIfShort
	}
	if isRace {
		sides = sides[:1]
	}
	left := j.sample(ctx, in, []answers.Difference{d}, candidateSeeds, seeds, sides...)
	return len(left) > 0 && left[0].Rule() == judge.Confirmed
}

package triage

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file looks for a change behind the differences that the reference also shows against itself.
//
// Invariant: each difference that counts as [outcome.Unstable] has its symptom in [answers.Mismatch].Dropped.

// maxVainNoise bounds the reductions of noise that find no new change. Noise leans if the builds differ in the same direction under every seed, and
// builds that draw different random numbers have such noise in every episode.
const maxVainNoise = 4

// These are the reasons that a report gives for dropping a difference as noise.
const (
	whyNoDirection = "the reference varies with the seed, and the builds do not differ in one direction under each"
	whyReduced     = "the builds differ in one direction under %d seeds, but the reference varies as much, even in this reduced trace"
	whyNotReduced  = "the reference varies with the seed, and earlier reductions of noise have found nothing new"
)

// fileLeaning looks for a change behind apparent noise. It takes the first difference that leans, which means that the builds differ in one direction
// under every seed, and reduces the input for it. If the short input confirms a change, fileLeaning files that. It drops the noise that does not lean,
// and returns the differences that remain to be classified.
func (j *changeJob) fileLeaning(ctx context.Context, in answers.Input, unstable []answers.Difference, began time.Time) (left []answers.Difference) {
	left = j.leaning(ctx, in, unstable)
	if len(left) == 0 || ctx.Err() != nil {
		return left
	}
	defer PauseSearch(ctx)()
	sought := confirmed{Difference: left[0]}
	c, ok := j.reduceToOrigin(ctx, change{input: in, sought: sought, leans: true})
	switch {
	case !ok && ctx.Err() != nil:
		return left
	case !ok:
		j.changes.vainNoise = append(j.changes.vainNoise, sought.Symptom)
		j.drop(c.input, fmt.Sprintf(whyReduced, judge.LeaningSeeds), sameSymptomIn(c.input, sought.Difference))
		return left[1:]
	case j.fileOrigin(&c, sought, in.Steps(), began):
		j.changes.reductions++
	default:
		j.changes.vainNoise = append(j.changes.vainNoise, sought.Symptom)
	}
	return j.afterFiling(in, left)
}

// leaning returns the apparent noise in which the builds differ in one direction under every seed, and drops the rest as noise. If ctx ends, it also
// returns the differences that it has not examined.
func (j *changeJob) leaning(ctx context.Context, in answers.Input, unstable []answers.Difference) (left []answers.Difference) {
	var untried []answers.Difference
	for _, d := range unstable {
		if vain := j.changes.vainNoise; len(vain) >= maxVainNoise || slices.Contains(vain, d.Symptom) {
			j.drop(in, whyNotReduced, d)
		} else {
			untried = append(untried, d)
		}
	}
	suspects := j.sample(ctx, in, untried, question{first: episodeSeeds, n: judge.LeaningSeeds - 1, isOpen: judge.Seeded.Leans})
	if ctx.Err() != nil {
		return untried
	}
	for _, d := range without(untried, suspects) {
		j.drop(in, whyNoDirection, d)
	}
	for _, s := range suspects {
		left = append(left, s.Difference)
	}
	return left
}

// sameSymptomIn returns the difference of a reduced input that has the symptom of d.
func sameSymptomIn(in answers.Input, d answers.Difference) answers.Difference {
	found, _ := in.Pair().Compare()
	if at := slices.IndexFunc(found, func(other answers.Difference) bool { return other.Symptom == d.Symptom }); at >= 0 {
		return found[at]
	}
	return d
}

// drop counts a difference as noise, and keeps it for the report. Of the differences with one symptom, only the one with the shortest input is kept.
func (j *changeJob) drop(in answers.Input, why string, d answers.Difference) {
	j.Facts.Add(outcome.Unstable, 1)
	dropped := answers.Dropped{Difference: d, In: in, Why: why}
	switch at := slices.IndexFunc(j.Dropped, func(old answers.Dropped) bool { return old.Symptom == d.Symptom }); {
	case at < 0:
		j.Dropped = append(j.Dropped, dropped)
	case in.Steps() < j.Dropped[at].In.Steps():
		j.Dropped[at] = dropped
	}
}

package triage

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/internal/answers"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// This file separates changes from noise. A difference counts if each build keeps its own value under all seeds. What varies on the
// reference is not compared. What varies only on the target is a race, on which the judge rules.
//
// A value that a fair coin decides passes once in 2^14 tries, and a campaign has thousands. So an input must pass again after its
// reduction, under seeds that had no part in choosing it.

// stabilitySeeds is the number of seeds, including the input's own, under which each build must keep its value.
const stabilitySeeds = 8

// These are the first seeds for an episode, for the candidates of its reduction, and for the result. A trial takes fewer than a hundred.
const (
	episodeSeeds   = 1
	candidateSeeds = 1000
	resultSeeds    = 2000
)

// maxUnconfirmedRaces bounds the trials of races that confirm nothing. Builds that draw different random numbers have a candidate in every episode.
const maxUnconfirmedRaces = 4

// confirmed is a difference that reruns have confirmed.
type confirmed struct {
	answers.Difference
	// race is nil if the target has kept its value too.
	race *judge.Trial
}

func (c *confirmed) rate() string {
	if c.race != nil {
		return "seen " + c.race.Rates
	}
	return fmt.Sprintf("each build keeps its answer under %d seeds", stabilitySeeds)
}

// lastNeededStep returns the step that a run must reach to show all the differences, or zero if it must run to the end.
func lastNeededStep(found []answers.Difference) (step int) {
	for i := range found {
		if found[i].Until == 0 {
			return 0
		}
		step = max(step, found[i].Until)
	}
	return step
}

// rerun returns an input's pair with a new run in the place of one side's.
func (j *changeJob) rerun(ctx context.Context, in answers.Input, side answers.Side, seed int, sought ...answers.Difference) answers.Pair {
	run, err := in.Rerun(ctx, side, seed, lastNeededStep(sought))
	j.fail(ctx, err)
	pair := in.Pair()
	if side == answers.Reference {
		pair.Reference = run
	} else {
		pair.Target = run
	}
	return pair
}

// keptBy splits differences by whether one side has the same value under a seed.
func (j *changeJob) keptBy(ctx context.Context, in answers.Input, side answers.Side, seed int, found []answers.Difference) (kept, varied []answers.Difference) {
	if len(found) == 0 {
		return nil, nil
	}
	pair, byPlace := j.rerun(ctx, in, side, seed, found...), map[answers.Place][]answers.Difference{}
	for _, d := range found {
		if _, compared := byPlace[d.Place]; !compared {
			byPlace[d.Place] = pair.At(d.Place)
		}
		if slices.ContainsFunc(byPlace[d.Place], d.SameValues) {
			kept = append(kept, d)
		} else {
			varied = append(varied, d)
		}
	}
	return kept, varied
}

// splitByStability reruns both builds under other seeds. stable has the differences where both keep their values. With races, racy has those in which
// only the reference does. The rest are counted in others. The reruns stop once no difference is left.
func (j *changeJob) splitByStability(ctx context.Context, in answers.Input, found []answers.Difference, first int, races bool) (
	stable, racy []answers.Difference, others outcome.Tally,
) {
	isRacy := map[answers.Difference]bool{}
	split := func(keep bool) []answers.Difference {
		return slices.DeleteFunc(slices.Clone(found), func(d answers.Difference) bool { return isRacy[d] != keep })
	}
	for seed := first; seed < first+stabilitySeeds-1; seed++ {
		var varied []answers.Difference
		found, varied = j.keptBy(ctx, in, answers.Reference, seed, found)
		others.Add(outcome.Unstable, len(varied))
		_, varied = j.keptBy(ctx, in, answers.Target, seed, split(false))
		for _, d := range varied {
			isRacy[d] = true
		}
		if !races {
			others.Add(outcome.Transient, len(varied))
			found = split(false)
		}
	}
	return split(false), split(true), others
}

// confirm returns the differences that count, in their order. Only if none is stable does the first race get a trial.
func (j *changeJob) confirm(ctx context.Context, in answers.Input, found []answers.Difference, first int, races bool) (all []confirmed, others outcome.Tally) {
	stable, racy, others := j.splitByStability(ctx, in, found, first, races)
	for _, d := range stable {
		all = append(all, confirmed{Difference: d})
	}
	if all == nil && len(racy) > 0 {
		if trial := j.tryRace(ctx, in, racy[0], first+stabilitySeeds); trial != nil {
			all, racy = []confirmed{{racy[0], trial}}, racy[1:]
		} else {
			j.changes.unconfirmedRaces++
		}
	}
	others.Add(outcome.Transient, len(racy))
	return all, others
}

// tryRace returns nil unless the judge confirms a difference, and the reference keeps its value throughout.
func (j *changeJob) tryRace(ctx context.Context, in answers.Input, d answers.Difference, seed int) *judge.Trial {
	var referenceVaries atomic.Bool
	trial := judge.Try(ctx, judge.Input{
		Parallel: 1, Settled: referenceVaries.Load,
		Rerun: func(ctx context.Context) judge.Sample {
			seed++
			if referenceVaries.Load() || !slices.ContainsFunc(j.rerun(ctx, in, answers.Reference, seed, d).At(d.Place), d.SameValues) {
				referenceVaries.Store(true)
				return judge.Sample{}
			}
			return judge.Sample{Hit: slices.ContainsFunc(j.rerun(ctx, in, answers.Target, seed, d).At(d.Place), d.SamePart)}
		},
	}, judge.Observation{Place: d.About, Class: judge.Difference, Seen: judge.Sample{Hit: true}}, judge.PolicyFor(true, j.opts.Times))
	if trial.Ruling != judge.Confirmed || referenceVaries.Load() {
		return nil
	}
	return &trial
}

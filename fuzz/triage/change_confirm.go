package triage

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// This file runs an input again so that the judge can tell a change from noise: under further seeds, and in a trial if the difference is a race.
//
// A campaign has thousands of values that chance decides. So a difference must be confirmed again after its reduction, under seeds that had no part in
// choosing the reduced input.

// These are the first seeds for confirming an episode, for testing the candidates of its reduction, and for confirming the reduced input. A trial
// takes a few hundred seeds at most, so the ranges never overlap.
const (
	episodeSeeds   = 1
	candidateSeeds = 1000
	resultSeeds    = 2000
)

// maxVainTrials bounds the trials that confirm nothing. After that many, a difference gets a trial only if it has also shown under another seed.
// Without the limit, builds that draw different random numbers would cost a trial in every episode.
const maxVainTrials = 4

// confirmed is a difference that reruns have confirmed.
type confirmed struct {
	answers.Difference
	// race is the trial that has confirmed the difference as a race. It is nil if the builds differ under every seed.
	race *judge.Trial
}

func (c *confirmed) rate() string {
	if c.race != nil {
		return "seen " + c.race.Rates
	}
	return fmt.Sprintf("the builds differ under each of %d seeds", judge.Seeds)
}

// suspect is a difference that is not confirmed yet, with the results of its reruns under other seeds.
type suspect struct {
	answers.Difference
	judge.Seeded
}

// question tells [changeJob.sample] under which seeds to rerun an input. isOpen reports whether a difference still needs more runs.
type question struct {
	// The runs use n consecutive seeds, starting with first.
	first, n int
	// referenceOnly leaves out the runs of the target.
	referenceOnly bool
	isOpen        func(judge.Seeded) bool
}

func isNoNoise(s judge.Seeded) bool { return s.Rule() != judge.Noise }

// lastNeededStep returns the step that a run must reach to show all the differences, or zero if it must run to the end.
func lastNeededStep(suspects []suspect) (step int) {
	for i := range suspects {
		if suspects[i].Until == 0 {
			return 0
		}
		step = max(step, suspects[i].Until)
	}
	return step
}

// seededRun is the run of one side under a seed.
type seededRun struct {
	side       answers.Side
	seed       int
	transcript *answers.Transcript
}

// addTo adds what the run shows to each suspect.
func (r seededRun) addTo(runs *answers.Reruns, suspects []suspect) {
	runs.Add(r.side, r.transcript)
	for i := range suspects {
		if s := &suspects[i]; r.side == answers.Reference {
			s.Reference = append(s.Reference, runs.Reference(s.Difference))
		} else {
			s.Builds = append(s.Builds, runs.Builds(s.Difference))
		}
	}
}

// sample reruns an input under further seeds, and returns the differences that stay open. The reruns stop once none is left.
//
// Later episodes with differences wait for sample, so the runs of a round are concurrent. Each round has twice as many seeds as the one before. That
// does not depend on the machine, so every machine gets the same result.
func (j *changeJob) sample(ctx context.Context, in answers.Input, found []answers.Difference, q question) (left []suspect) {
	for _, d := range found {
		left = append(left, suspect{Difference: d})
	}
	runs := answers.RerunsOf(in.Pair())
	for done := 0; done < q.n && len(left) > 0; done = 2*done + 1 {
		var round []seededRun
		for seed := done; seed < min(2*done+1, q.n); seed++ {
			round = append(round, seededRun{side: answers.Reference, seed: q.first + seed})
			if !q.referenceOnly {
				round = append(round, seededRun{side: answers.Target, seed: q.first + seed})
			}
		}
		j.runAtOnce(ctx, in, round, lastNeededStep(left))
		for _, r := range round {
			r.addTo(runs, left)
			left = slices.DeleteFunc(left, func(s suspect) bool { return !q.isOpen(s.Seeded) })
		}
	}
	return left
}

// runAtOnce fills in the transcripts of a round.
func (j *changeJob) runAtOnce(ctx context.Context, in answers.Input, round []seededRun, until int) {
	var all sync.WaitGroup
	for i, r := range round {
		all.Go(func() {
			transcript, err := in.Rerun(ctx, r.side, r.seed, until)
			j.fail(ctx, err)
			round[i].transcript = transcript
		})
	}
	all.Wait()
}

// confirm reruns an input under further seeds, starting with first. It returns the confirmed differences in their order, and the differences that are
// noise; any other is transient. If no difference shows under every seed, the most frequent one gets a trial as a race, provided that deservesTrial
// agrees.
func (j *changeJob) confirm(ctx context.Context, in answers.Input, found []answers.Difference, first int, deservesTrial func(judge.Ruling) bool) (
	all []confirmed, unstable []answers.Difference,
) {
	left := j.sample(ctx, in, found, question{first: first, n: judge.Seeds - 1, isOpen: isNoNoise})
	unstable = without(found, left)
	for _, s := range left {
		if s.Rule() == judge.Confirmed {
			all = append(all, confirmed{Difference: s.Difference})
		}
	}
	if all == nil && len(left) > 0 {
		race := slices.MaxFunc(left, func(a, b suspect) int { return a.Hits() - b.Hits() })
		if deservesTrial(race.Rule()) {
			all = j.tryRace(ctx, in.WithoutLimits(), race.Difference, first+judge.Seeds)
		}
	}
	return all, unstable
}

// without returns the differences that are not among the suspects.
func without(found []answers.Difference, suspects []suspect) []answers.Difference {
	return slices.DeleteFunc(slices.Clone(found), func(d answers.Difference) bool {
		return slices.ContainsFunc(suspects, func(s suspect) bool { return s.Difference == d })
	})
}

// tryRace runs the trial for a difference that shows only under some seeds. It returns nil unless the judge confirms the difference, and the
// reference gives the same value in every run. Later episodes with differences wait for this trial, so it uses all processors. A round has the same
// seeds in whichever order its runs start.
func (j *changeJob) tryRace(ctx context.Context, in answers.Input, d answers.Difference, seed int) []confirmed {
	var referenceVaries atomic.Bool
	var runs atomic.Int32
	plan := confirm.Situation{Input: confirm.ChangedAnswer, Reference: j.reference, Clock: confirm.Virtual, Class: confirm.Difference}.Plan()
	trial := judge.Try(ctx, judge.Input{
		Parallel: resources.CPUs(), Settled: referenceVaries.Load,
		Rerun: func(ctx context.Context) judge.Sample {
			if referenceVaries.Load() {
				return judge.Sample{}
			}
			left := j.sample(ctx, in, []answers.Difference{d}, question{first: seed + int(runs.Add(1)), n: 1, isOpen: isNoNoise})
			if len(left) == 0 || left[0].Reference[0] != noise.NoSymptom {
				referenceVaries.Store(true)
				return judge.Sample{}
			}
			return judge.Sample{Hit: left[0].Hits() > 0}
		},
	}, judge.Observation{Place: d.About, Class: judge.Difference, Seen: judge.Sample{Hit: true}}, plan.Policy(j.opts.Times))
	if trial.Ruling != judge.Confirmed || referenceVaries.Load() {
		j.changes.vainTrials++
		return nil
	}
	return []confirmed{{d, &trial}}
}

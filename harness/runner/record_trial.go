package runner

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	internalparallel "github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// RunForRecording is [RunAll] for results that go into a recording. If a case ends early in a way that a busy machine could cause, the judge must
// confirm that end once all cases have ended. With a live oracle, a case whose answers an earlier recording has marked as varying runs in full,
// and gets such a trial too. The results are incomplete if ctx has ended.
func RunForRecording(ctx context.Context, cases []*scenario.Case, cfg Config, parallel int) []*verdict.Result {
	cases, marked := slices.Clone(cases), make([]bool, len(cases))
	for i, c := range cases {
		if marked[i] = cfg.Oracle != nil && c.Unrecorded != ""; marked[i] {
			cases[i] = c.Clone()
			cases[i].Unrecorded, cases[i].UnrecordedFrom, cases[i].Inconsistent = "", 0, false
		}
	}
	results := RunAll(ctx, cases, cfg, parallel, Events{})
	trials := min(parallel/sampleRuns, 4*resources.CPUs())
	internalparallel.Repeat(ctx, len(cases), trials, func(i int) (done struct{}) {
		if marked[i] || EndOf(cases[i], results[i]).MayBeNoise() {
			results[i] = confirmEnd(ctx, cases[i], cfg, results[i], min(parallel, sampleRuns))
		}
		return done
	})
	return results
}

// confirmEnd reruns a case that may have ended early because of timing, and returns the run to record. If the early end does not repeat, that is a
// complete run. Otherwise it is the run with the second earliest end, because any single run may have been disturbed.
func confirmEnd(ctx context.Context, c *scenario.Case, cfg Config, first *verdict.Result, parallel int) *verdict.Result {
	var (
		mu         sync.Mutex // guards the lists
		cut, whole []*verdict.Result
	)
	note := func(r *verdict.Result) (isCut bool) {
		mu.Lock()
		defer mu.Unlock()
		if isCut = EndOf(c, r).MayBeNoise(); isCut {
			cut = append(cut, r)
		} else {
			whole = append(whole, r)
		}
		return isCut
	}
	note(first)
	in := judge.Input{Parallel: parallel, Rerun: func(ctx context.Context) judge.Sample { return judge.Sample{Hit: note(Run(ctx, c, cfg))} }}
	if judge.Try(ctx, in, judge.Observation{Class: judge.Broken}, judge.InRounds(sampleRuns)).Ruling != judge.Confirmed && len(whole) > 0 {
		return whole[0]
	}
	slices.SortStableFunc(cut, func(a, b *verdict.Result) int { return EndOf(c, a).Step - EndOf(c, b).Step })
	return cut[min(1, len(cut)-1)]
}

package tracker

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/internal/parallel"
)

// This file answers whether a target has a bug. Campaigns, replay, --bisect and run all ask through [Replay].

// Replayer runs, describes and shrinks the reproducers of one kind. It decides nothing, and is safe for concurrent use.
type Replayer interface {
	// Takes reports whether a reproducer is of that kind.
	Takes(b *Bug) bool
	// Read returns a copy of the bug with what its text says: its steps, its clock, and its trigger if it has none. file is for the error.
	Read(ctx context.Context, file string, b *Bug) (*Bug, error)
	// Show runs a reproducer on the target, and returns all its failures. complete says that the run got far enough to trigger the bug. A reproducer
	// in virtual time adds attempt to its seed. Between two builds, it may also say that a failure is inherited.
	Show(ctx context.Context, b *Bug, attempt int) (failures []*Bug, complete bool)
	// Shrink returns the bug with a smaller reproducer, or with the same one if nothing can be removed. It is nil if ctx ends before any progress.
	Shrink(ctx context.Context, b *Bug) *Bug
}

const (
	// missChance bounds the chance that a bug which is still there passes all its runs.
	missChance = 0.01
	// A race is assumed to be up to rateMargin times rarer than measured: its rate comes from a few runs, on another build and load.
	rateMargin = 3
	// unratedPasses is the number of passes required of a file that states no rate. They find a failure of one run in five.
	unratedPasses = 24
	// campaignRuns bounds the runs of one reproducer in a campaign. A trace in virtual time must pass under that many seeds.
	campaignRuns = 32
	// racePasses is the minimum number of passes for a race, which therefore takes more than one campaign to count as fixed.
	racePasses = 48
	// maxRuns bounds a single replay. It is enough for a race of one run in 14.
	maxRuns = 200
	// atOnce is the number of concurrent runs of a reproducer. They mostly wait for their servers.
	atOnce = 4
)

func (r *Reproducer) isRace() bool { return r.Hits < r.Runs }

// passesNeeded returns how many runs in a row must pass before the bug counts as gone.
func (r *Reproducer) passesNeeded() int {
	switch {
	case r.isRace():
		return max(racePasses, runsToShow(r.rate()/rateMargin))
	case r.Virtual:
		return campaignRuns
	case r.Runs == 0:
		return unratedPasses
	}
	return max(judge.OftenEnough, runsToShow(r.rate()))
}

// rate estimates the failure rate. It adds one passing run, because a few hits in a row do not prove that every run fails, and counts at least one
// hit, because every bug has been seen once.
func (r *Reproducer) rate() float64 { return float64(max(1, r.Hits)) / float64(r.Runs+1) }

func runsToShow(rate float64) int { return int(math.Ceil(math.Log(missChance) / math.Log(1-rate))) }

// Attempts returns how many runs are worth making to see the bug on a build that has it.
func (r *Reproducer) Attempts() int {
	const most = 64
	if r.Runs == 0 {
		return unratedPasses
	}
	return min(max(judge.OftenEnough, runsToShow(r.rate())), most)
}

// Effort says how often [Replay] runs a reproducer. The zero value runs it until the answer is known.
type Effort struct {
	// Times, if positive, is the exact number of runs. The bug is gone if they all pass.
	Times int
	// passed counts the passes in earlier campaigns, and most bounds the runs unless it is zero.
	passed, most int
}

// Result is what the runs of a reproducer have shown.
type Result struct {
	// Present is the answer: [Yes], [No] or [Unknown].
	Present Answer
	// Shown is the bug as a run has shown it, and Other a different failure that has ended a run. Either may be nil.
	Shown, Other *Bug
	// Runs counts only the runs that got far enough, and Hits those that showed the bug.
	Hits, Runs int
}

// Shows reports whether any run has shown the bug. r may be nil.
func (r *Result) Shows() bool { return r != nil && r.Present == Yes }

// Replay answers whether the target has a bug. A run that ends early, or with another failure, counts neither way.
func Replay(ctx context.Context, replayer Replayer, b *Bug, effort Effort) (r Result) {
	b, err := replayer.Read(ctx, b.Kind.File(), b)
	if err != nil {
		return r
	}
	needed := cmp.Or(effort.Times, max(judge.OftenEnough, b.passesNeeded()-effort.passed))
	limit := cmp.Or(effort.Times, min(needed, cmp.Or(effort.most, maxRuns)))
	// The first run is alone and has the saved seed, because it usually decides.
	for begun, batch := 0, cmp.Or(effort.Times, 1); r.Runs < limit && r.Shown == nil; batch = min(atOnce, limit-r.Runs) {
		before := r.Runs
		for _, run := range parallel.Repeat(ctx, batch, atOnce, func(i int) Result { return runOnce(ctx, replayer, b, effort.attempt(begun+i)) }) {
			r.Shown, r.Other = cmp.Or(r.Shown, run.Shown), cmp.Or(r.Other, run.Other)
			r.Hits, r.Runs = r.Hits+run.Hits, r.Runs+run.Runs
		}
		begun += batch
		if r.Runs == before || effort.Times > 0 {
			break
		}
	}
	if r.Shown != nil || r.Runs >= needed {
		r.Present = AnswerOf(r.Shown != nil)
	}
	return r
}

// attempt numbers the nth run, so that each campaign tries other seeds.
func (e Effort) attempt(n int) int {
	if n == 0 {
		return 0
	}
	return e.passed + n
}

func runOnce(ctx context.Context, replayer Replayer, b *Bug, attempt int) Result {
	failures, complete := replayer.Show(ctx, b, attempt)
	switch at := slices.IndexFunc(failures, b.IsShownBy); {
	case at >= 0:
		return Result{Shown: failures[at], Hits: 1, Runs: 1}
	case complete:
		return Result{Runs: 1}
	case len(failures) > 0:
		return Result{Other: failures[len(failures)-1]}
	}
	return Result{}
}

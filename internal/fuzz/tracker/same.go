package tracker

import (
	"bytes"
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
)

// Bench runs the reproducers of one kind on the target. It is safe for concurrent use.
type Bench interface {
	// Takes reports whether a reproducer is of that kind.
	Takes(b *Bug) bool
	// Check returns why a reproducer cannot be read. file is for the message.
	Check(ctx context.Context, file string, b *Bug) error
	// Show runs a reproducer once, without some of its features. It returns the bug as the run has shown it. If that is nil, reached says
	// whether the run has got far enough to show it.
	Show(ctx context.Context, b *Bug, without ...string) (shown *Bug, reached bool)
	// Needs returns the features of a known bug's trigger. alike is false if a failure lacks one, or has a symptom of another sort.
	Needs(known, found *Bug) (features []string, alike bool)
	// Shrink returns the bug with a smaller reproducer, or with the same one if nothing can go. It is nil if ctx ends before any progress.
	Shrink(ctx context.Context, b *Bug) *Bug
}

// Explain returns the first of some bugs that a failure belongs to: it goes away without each feature of that bug's trigger. If there is
// none, needless has the features of their triggers without which it stays.
func Explain(ctx context.Context, bench Bench, suspects []*Bug, found *Bug) (_ *Bug, needless []string) {
	for _, known := range suspects {
		if areDistinct(known, found) {
			continue
		}
		if isIdentical(known, found) || cannotBeTold(known, found) {
			return known, nil
		} else if bench == nil || !bench.Takes(found) {
			continue
		}
		features, alike := bench.Needs(known, found)
		same := alike && !slices.ContainsFunc(features, func(f string) bool { return slices.Contains(needless, f) })
		for i := 0; same && i < len(features); i++ {
			r := repeat(ctx, bench, found, found.checks(), append(slices.Clip(needless), features[i])...)
			if same = r.Gone; r.Shown != nil {
				needless = append(needless, features[i])
			}
		}
		if same {
			return known, nil
		}
	}
	return nil, needless
}

// areDistinct reports whether no run can show a failure to be a bug: the table has both, or the reference has only the bug.
func areDistinct(known, found *Bug) bool {
	otherRow := known.Row != "" && found.Row != "" && known.Row != found.Row
	onlyOnTarget := known.Inherited == Yes && found.Inherited == No
	return known.Kind != found.Kind || otherRow || onlyOnTarget
}

// isIdentical reports whether no run is needed. A failure has got its row by this very test.
func isIdentical(known, found *Bug) bool {
	if found.Row != "" && found.Row == known.Row {
		return true
	}
	return found.Cause == known.Cause && bytes.Equal(found.Text, known.Text)
}

// maxChecks bounds the runs without one feature. A rarer failure may be taken for a known bug whose trigger it has. Later episodes lack that
// trigger, and so find it again.
const maxChecks = 8

// checks returns how many runs must pass without a feature: one for a failure that always comes, and otherwise enough to expect it thrice.
func (r *Reproducer) checks() int {
	const expected = 3
	if r.Hits == r.Runs || r.Hits == 0 {
		return 1
	}
	return min(maxChecks, expected*r.Runs/r.Hits)
}

// Result is what the runs of a reproducer have shown.
type Result struct {
	// Shown is nil unless Hits is positive. Runs counts only those that got far enough.
	Shown      *Bug
	Hits, Runs int
	// Gone is set if all the runs that were asked for have passed.
	Gone bool
}

// Shows reports whether any run has shown the bug. r may be nil.
func (r *Result) Shows() bool { return r != nil && r.Shown != nil }

// atOnce is how many runs of a reproducer go on at once. They mostly wait for their servers.
const atOnce = 4

// repeat runs a reproducer until it shows its bug, at most n times. The first run is alone, because it usually does.
func repeat(ctx context.Context, bench Bench, b *Bug, n int, without ...string) (r Result) {
	for batch := 1; r.Runs < n && r.Shown == nil; batch = atOnce {
		if !r.add(ctx, bench, b, min(batch, n-r.Runs), without) {
			return r
		}
	}
	r.Gone = r.Shown == nil
	return r
}

// add makes more runs, and reports whether any has got far enough.
func (r *Result) add(ctx context.Context, bench Bench, b *Bug, n int, without []string) bool {
	before := r.Runs
	for _, run := range judge.Repeat(ctx, n, atOnce, func(int) (run Result) {
		run.Shown, run.Gone = bench.Show(ctx, b, without...)
		return run
	}) {
		if run.Shown != nil {
			r.Shown, r.Hits = run.Shown, r.Hits+1
		}
		if run.Shown != nil || run.Gone {
			r.Runs++
		}
	}
	return r.Runs > before
}

// Replay runs a reproducer so many times. If that is zero, it runs until the bug shows, or often enough for its rate.
func Replay(ctx context.Context, bench Bench, b *Bug, times int) (r Result) {
	if times > 0 {
		r.add(ctx, bench, b, times, nil)
		r.Gone = r.Shown == nil && r.Runs == times
		return r
	}
	n, enough := b.Replays()
	r = repeat(ctx, bench, b, n)
	r.Gone = r.Gone && enough
	return r
}

// cannotBeTold reports whether a crash that was not reduced has the stack of a bug whose trigger is not known either, so that there is
// nothing to test. One that fails no campaign is not worth a second folder either.
func cannotBeTold(known, found *Bug) bool {
	sameStack := found.Signature == known.Signature && IsLocated(found.Signature)
	excused := found.ID == "" && found.Status == Open
	return sameStack && !found.IsSmall() && (!known.IsSmall() || excused)
}

// IsLocated reports whether a signature names a place in the server's code.
func IsLocated(s failure.Signature) bool { return (s.Crashed() || s.Leaks()) && !s.Vague() }

// IsFatal reports whether a signature is that of a crash or a hang. One bug that corrupts memory has many of those.
func IsFatal(s failure.Signature) bool { return s.Crashed() || s == failure.Hang }

// Fuzzer is implemented by an engine whose reproducers are not cases.
type Fuzzer interface{ Bench() Bench }

package check

import (
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Compare checks each round of a run against the same round on the reference. Only rounds that took the same course are compared, because a master
// that is replaced loses writes that one that is not replaced keeps. It also returns the outcomes of the measurements that are not worse.
func Compare(run, reference *record.Run) (found []*record.Violation, others outcome.Tally) {
	var slow, lossy *record.Violation
	fails := func(alike, worse bool) bool {
		if !alike {
			others.Add(outcome.Timers, 1)
		} else if !worse {
			others.Add(outcome.Equal, 1)
		}
		return alike && worse
	}
	both := min(len(run.Rounds), len(reference.Rounds))
	others.Add(whyShorter(run, reference), Measurements*(max(len(run.Rounds), len(reference.Rounds))-both))
	for i := range both {
		got, want := &run.Rounds[i], &reference.Rounds[i]
		if got.Busy || want.Busy {
			others.Add(outcome.Busy, Measurements)
			continue
		}
		alike := got.Course == want.Course
		if want.Recovery > 0 && fails(alike, got.Recovery > maxRecovery(want)) && slow == nil {
			slow = record.Violated(record.RecoveryTime, whySlow(got, want), "%.1f s against %.1f s", got.Recovery.Seconds(), want.Recovery.Seconds())
			slow.At, slow.Step = got.At, got.Steps
		}
		if fails(alike && got.Bounded && want.Bounded, got.Lost > lossFactor*want.Lost+lossSlack) && lossy == nil {
			lossy = record.Violated(record.LostWrites, "a fault loses many more acknowledged writes than on the reference",
				"%d against %d", got.Lost, want.Lost)
			lossy.At, lossy.Step = got.At, got.Steps
		}
	}
	return slices.DeleteFunc([]*record.Violation{slow, lossy}, func(v *record.Violation) bool { return v == nil }), others
}

// whySlow gives a repeated election a cause of its own. Either side repeats one by chance now and then, and when the reference does, that must
// excuse no other delay of the target.
func whySlow(got, want *record.Round) string {
	if got.Elections > want.Elections {
		return "the cluster needs more elections to recover than the reference"
	}
	return "the cluster takes much longer to recover than the reference"
}

// whyShorter returns the outcome of the rounds that only one of two runs got to.
func whyShorter(a, b *record.Run) outcome.Outcome {
	if len(b.Rounds) < len(a.Rounds) {
		a = b
	}
	switch {
	case len(a.Violations) > 0:
		return outcome.AfterFailure
	case a.Starved:
		return outcome.Busy
	}
	return outcome.Stopped
}

// Measurements is the number of measurements in a round with a fault: the time to recover, and the lost writes.
const Measurements = 2

// The clients are not in step on the two sides, so the number of writes that meet a fault varies widely.
const (
	lossFactor = 3
	lossSlack  = 20
)

// maxRecovery returns the longest time that is about as good as the reference's. The replacement of a dead master varies by the random
// delay of one election. Other rounds vary by whole timeouts, such as the two after which a FAIL flag is cleared.
func maxRecovery(reference *record.Round) time.Duration {
	if reference.Replaced {
		return reference.Recovery + 1500*time.Millisecond
	}
	return 2*reference.Recovery + 5*time.Second
}

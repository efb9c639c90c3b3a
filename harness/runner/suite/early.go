package suite

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// This file puts the confirmation of a long suite's first failures before its other cases.

const (
	// earlyCauses is how many causes are retried before the other cases have ended. Each holds those cases up, and a reader starts with the first few.
	earlyCauses = 3
	// headStart is how long no case begins once a trial beside other cases has begun. That is enough for the first round of a quick case. A trial of
	// noise may go on for minutes.
	headStart = 2 * time.Second
)

// early is the state of the retries that do not wait for the other cases.
type early struct {
	// turn is held during such a retry.
	turn Gate
	// confirmed says for each cause that has been retried whether it has come again.
	confirmed map[string]bool
	// hasFailure is set once a failure has been confirmed without waiting for the other cases, as between two builds.
	hasFailure atomic.Bool
}

// isHurried reports whether a result is a failure that people would otherwise wait long for.
func (s *suite) isHurried(res *verdict.Result) bool { return len(s.cases) > FewCases && s.fails(res) }

// retryEarly settles the doubted case i at once if its cause is among the first few, and reports whether it did. No case begins during the retry,
// which waits until the running cases no longer keep the machine busy. The other cases of a flaky cause are left to [suite.retryAll].
func (s *suite) retryEarly(ctx context.Context, i int) (settled bool) {
	if s.FailFast || !s.isHurried(s.results[i]) { // with FailFast, all other cases end at once
		return false
	}
	if s.early.turn.Enter(ctx) != nil {
		return false
	}
	defer s.early.turn.Leave()
	key := s.Again.causeOf(s.cases[i], s.results[i])
	switch confirmed, tried := s.early.confirmed[key]; {
	case confirmed:
		s.notify(s.Events.Finished, i)
		return true
	case tried, len(s.early.confirmed) == earlyCauses:
		return false
	}
	defer s.admission.pressure.hold()()
	s.admission.pressure.awaitCalm(ctx)
	s.early.confirmed[key] = s.newRetries(0, s.admission.room).confirm(ctx, []int{i})
	return true
}

// decideFirst has the judge rule on the first result of case i at once. Until the suite has a confirmed failure, the reruns get a [headStart] over new
// cases.
func (s *suite) decideFirst(ctx context.Context, i int, first *verdict.Result) *verdict.Result {
	if s.isHurried(first) && !s.early.hasFailure.Load() {
		release := s.admission.pressure.hold()
		defer release()
		defer time.AfterFunc(headStart, release).Stop()
	}
	res := s.decide(ctx, s.cases[i], first, cmp.Or(s.Again, new(Retry)).Plays)
	if s.fails(res) {
		s.early.hasFailure.Store(true)
	}
	return res
}

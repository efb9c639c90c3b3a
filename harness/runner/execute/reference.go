package execute

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// catchUpTime is the extra time that the target gets to reach the last answer of a reference that never gave the recorded answer.
const catchUpTime = 2 * time.Second

// referenceAnswer is the answer to one step from a foreign reference, that is, a reference that the case was not recorded from. It is nil for any
// other reference.
type referenceAnswer struct {
	done  chan struct{}
	lines []string // valid once done is closed
}

func newReferenceAnswer(foreign bool) *referenceAnswer {
	if !foreign {
		return nil
	}
	return &referenceAnswer{done: make(chan struct{})}
}

// publish stores the answer of the reference, and wakes the target.
func (l *referenceAnswer) publish(w verdict.Source, a *verdict.Answer) {
	if l != nil && w == verdict.Oracle {
		l.lines = a.Lines
		close(l.done)
	}
}

// goal is the answer that a side polls for in a wait step.
type goal struct {
	*referenceAnswer          // nil if only the recording defines the goal
	want             []string // nil accepts any stable answer
	final            bool     // want is the reference's answer
}

func (s *side) goal(st *scenario.Step) *goal {
	g := &goal{want: st.Expect}
	if s.role != verdict.Oracle {
		g.referenceAnswer = s.reference
	}
	return g
}

// met reports whether the answer seen ends the wait. With a foreign reference, the recorded answer ends it only if that reference gave it too. If
// the reference did not, its answer becomes the goal, and more is the extra time to reach that goal.
func (g *goal) met(ctx context.Context, seen []string) (met bool, more time.Duration) {
	if g.want == nil || !slices.Equal(seen, g.want) {
		return false, 0
	}
	more = g.follow(ctx)
	return slices.Equal(seen, g.want), more
}

// follow waits for the reference's answer, makes it the goal, and returns the extra time to reach it. Later calls return 0.
func (g *goal) follow(ctx context.Context) time.Duration {
	if g.referenceAnswer == nil || g.final {
		return 0
	}
	select {
	case <-g.done:
		g.want, g.final = g.lines, true
		return catchUpTime
	case <-ctx.Done():
		return 0
	}
}

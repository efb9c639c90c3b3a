package execute

import (
	"context"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// turn orders the server starts of one step. A side starts its server once the previous side's is up, and shares that side's place in the gate that
// limits how many servers of all cases start at once. A server's timers run from its own start, and on a busy machine a process and a container can
// take seconds apart to start. If the two servers started together, a timer could expire on one side just as it begins on the other.
type turn struct {
	before <-chan struct{} // closed when the previous side's turn ends; nil for the first side
	end    func()          // lets the next side start; it is idempotent
	leave  *func()         // leaves the gate, if a side has entered it in this step; shared by the sides
}

// inTurn calls start once the previous side's server is up, and the gate that limits concurrent server starts has admitted this step.
func (s *side) inTurn(ctx context.Context, start func() error) error {
	t := s.turn
	defer t.end()
	if t.before != nil {
		select {
		case <-t.before:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if *t.leave == nil {
		if err := s.enterGate(ctx); err != nil {
			return err
		}
		*t.leave = sync.OnceFunc(s.starts.Leave)
		if s.referenceKind == refkind.OtherBuild { // or a build that hangs at its start would keep all other cases at the gate, in every retry
			time.AfterFunc(slowdown.Limit(ctx, minWait), *t.leave)
		}
	}
	return start()
}

// throughGate calls start once the gate that limits concurrent server starts admits it.
func (s *side) throughGate(ctx context.Context, start func() error) error {
	if err := s.enterGate(ctx); err != nil {
		return err
	}
	defer s.starts.Leave()
	return start()
}

// enterGate waits at the gate that limits concurrent server starts. The wait does not count toward the case's deadline.
func (s *side) enterGate(ctx context.Context) error {
	s.budget.pause()
	defer s.budget.resume()
	return s.starts.Enter(ctx)
}

package runner

import (
	"context"
	"sync"
)

// turn orders the server starts of one step. A side starts its server once the previous side's is up, and shares that side's place in the
// start gate. A server's timers run from its own start, and on a busy machine a process and a container can take seconds apart to start. If
// they started together, a timer could expire on one side just as it begins on the other.
type turn struct {
	before  *turn // nil for the first side
	over    chan struct{}
	once    sync.Once
	release func() // leaves the gate; nil if this side did not enter it; set before over is closed
}

func newTurn(before *turn) *turn { return &turn{before: before, over: make(chan struct{})} }

// end lets the next side start. It is idempotent.
func (t *turn) end() {
	if t != nil {
		t.once.Do(func() { close(t.over) })
	}
}

// leave releases the step's place in the gate once all sides are done. t is the last side's turn.
func (t *turn) leave() {
	for ; t != nil; t = t.before {
		if t.release != nil {
			t.release()
		}
	}
}

// inGate reports whether an earlier side has entered the gate for this step.
func (t *turn) inGate() bool {
	for t = t.before; t != nil; t = t.before {
		if t.release != nil {
			return true
		}
	}
	return false
}

// inTurn starts a server after the previous side's, once the gate admits it.
func (s *side) inTurn(ctx context.Context, start func() error) error {
	t := s.turn
	if t == nil {
		return s.throughGate(ctx, start)
	}
	defer t.end()
	if t.before != nil {
		select {
		case <-t.before.over:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if s.starts != nil && t.release == nil && !t.inGate() {
		if err := s.enterGate(ctx); err != nil {
			return err
		}
		t.release = s.starts.Leave
	}
	return start()
}

// throughGate starts a server once the gate admits it.
func (s *side) throughGate(ctx context.Context, start func() error) error {
	if err := s.enterGate(ctx); err != nil {
		return err
	}
	defer s.starts.Leave()
	return start()
}

// enterGate waits for the gate. The wait is not charged to the case.
func (s *side) enterGate(ctx context.Context) error {
	s.budget.pause()
	defer s.budget.resume()
	return s.starts.Enter(ctx)
}

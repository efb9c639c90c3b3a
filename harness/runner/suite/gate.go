package suite

import (
	"context"

	"github.com/slotdiff/slotdiff/internal/resources"
)

// Gate limits how many goroutines do something at once, above all how many servers start across all cases. Starting is CPU-heavy, and many starts
// would starve the servers that are running. A nil Gate has no limit.
type Gate chan struct{}

func newGate() Gate { return make(Gate, 2*resources.CPUs()) }

// Enter waits for a turn, or returns ctx's error. After it succeeds, the caller must call Leave.
func (g Gate) Enter(ctx context.Context) error {
	if g == nil {
		return nil
	}
	select {
	case g <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Leave ends the turn.
func (g Gate) Leave() {
	if g != nil {
		<-g
	}
}

// full reports whether the next start would wait.
func (g Gate) full() bool { return g != nil && len(g) == cap(g) }

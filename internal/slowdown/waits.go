package slowdown

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// Waits lists what slotdiff is currently waiting for, so that a progress line can show it. The zero value is empty, and it is safe for concurrent
// use.
type Waits struct {
	mu    sync.Mutex
	waits []*string // the oldest first
}

// WithWaits returns a context whose waits are entered in l.
func WithWaits(ctx context.Context, l *Waits) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.Waits = l })
}

// BeginWait enters a wait in the context's list of waits, if there is such a list, until end is called. what completes the phrase "waiting for ...".
func BeginWait(ctx context.Context, what string) (end func()) {
	if l := runenv.Of(ctx).Waits; l != nil {
		return l.Begin(what)
	}
	return func() {}
}

// Begin implements [runenv.WaitList].
func (l *Waits) Begin(what string) (end func()) {
	entry := new(what)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waits = append(l.waits, entry)
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.waits = slices.DeleteFunc(l.waits, func(w *string) bool { return w == entry })
	}
}

// Oldest returns the wait that has lasted longest, or "".
func (l *Waits) Oldest() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waits) == 0 {
		return ""
	}
	return *l.waits[0]
}

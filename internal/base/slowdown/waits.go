package slowdown

import (
	"context"
	"slices"
	"sync"
)

// Waits has the waits that are under way. The zero value is empty, and it is safe for concurrent use.
type Waits struct {
	mu    sync.Mutex
	waits []*string // the oldest first
}

type waitsKey struct{}

// WithWaits returns a context whose waits are entered in l.
func WithWaits(ctx context.Context, l *Waits) context.Context {
	return context.WithValue(ctx, waitsKey{}, l)
}

// BeginWait enters a wait in the context's list, if it has one, until end is called. what completes "waiting for".
func BeginWait(ctx context.Context, what string) (end func()) {
	l, ok := ctx.Value(waitsKey{}).(*Waits)
	if !ok {
		return func() {}
	}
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

// Package awaited carries in a context a list of what slotdiff is waiting for, so that a progress line can say so.
package awaited

import (
	"context"
	"slices"
	"sync"
)

// List has the waits that are under way. The zero value is empty, and it is safe for concurrent use.
type List struct {
	mu    sync.Mutex
	waits []*string // the oldest first
}

type key struct{}

// With returns a context whose waits are entered in l.
func With(ctx context.Context, l *List) context.Context { return context.WithValue(ctx, key{}, l) }

// Begin enters a wait in the context's list, if it has one, until end is called. what completes "waiting for".
func Begin(ctx context.Context, what string) (end func()) {
	l, ok := ctx.Value(key{}).(*List)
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
func (l *List) Oldest() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waits) == 0 {
		return ""
	}
	return *l.waits[0]
}

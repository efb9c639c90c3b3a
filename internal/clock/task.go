package clock

import (
	"context"
	"sync"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// This file has counterparts of the types in package sync, for code that runs in either real or virtual time.

// Group is a [sync.WaitGroup] that also works in virtual time. All its tasks must use the same clock.
type Group struct {
	real sync.WaitGroup
	// virtual is nil until a task starts in virtual time, and running counts the unfinished tasks in virtual time.
	virtual runenv.Clock
	running int
}

// Go starts f on the clock of ctx. f must return soon after ctx has ended.
func (g *Group) Go(ctx context.Context, f func()) {
	c := Of(ctx).virtual
	if c == nil {
		g.real.Go(f)
		return
	}
	g.virtual = c
	g.running++
	c.Go(func() {
		defer func() { g.running-- }()
		f()
	})
}

// Wait waits until every task that Go has started has returned.
func (g *Group) Wait() {
	g.real.Wait()
	for g.running > 0 {
		g.virtual.RunUntil(Forever, func() bool { return g.running == 0 })
	}
}

// Mutex is a [sync.Mutex] that may be held while waiting. In virtual time, a task that blocked on a plain sync.Mutex would stop all other tasks.
type Mutex struct{ real sync.Mutex }

// Lock waits on the clock of ctx until the mutex is free.
func (m *Mutex) Lock(ctx context.Context) {
	c := Of(ctx).virtual
	if c == nil {
		m.real.Lock()
		return
	}
	for !m.real.TryLock() {
		c.RunUntil(Forever, m.isFree)
	}
}

func (m *Mutex) isFree() bool {
	free := m.real.TryLock()
	if free {
		m.real.Unlock()
	}
	return free
}

// Unlock frees the mutex.
func (m *Mutex) Unlock() { m.real.Unlock() }

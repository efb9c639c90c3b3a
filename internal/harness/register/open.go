package register

import (
	"context"
	"time"
)

// Open notes that a failure waits for its ruling, until done is called.
func (r Register) Open() (done func()) {
	began := time.Now()
	t, unlock := r.lock()
	defer unlock()
	if t.open++; t.open == 1 {
		t.closed, t.opened = make(chan struct{}), began
	}
	return func() {
		t, unlock := r.lock()
		defer unlock()
		t.longest = max(t.longest, time.Since(began))
		if t.open--; t.open == 0 {
			t.waited += time.Since(t.opened)
			close(t.closed)
		}
	}
}

// Await returns once no failure is open, or ctx has ended. A search calls it before each input.
func (r Register) Await(ctx context.Context) {
	for ctx.Err() == nil {
		t, unlock := r.lock()
		open, closed := t.open, t.closed
		unlock()
		if open == 0 {
			return
		}
		select {
		case <-closed:
		case <-ctx.Done():
		}
	}
}

// Waited returns for how long failures have been open in all, and the time of the longest trial that has ended.
func (r Register) Waited() (total, longest time.Duration) {
	t, unlock := r.lock()
	defer unlock()
	if t.open > 0 {
		return t.waited + time.Since(t.opened), t.longest
	}
	return t.waited, t.longest
}

package register

import (
	"cmp"
	"context"
	"time"
)

// docket has the trials for which a search waits. The target's mutex guards it.
type docket struct {
	// open counts the trials that are under way. closed is closed when the last of them ends, and opened is when the first began.
	open   int
	closed chan struct{}
	opened time.Time
	// waited is the time in which a trial was open, up to opened, and longest that of the longest one.
	waited, longest time.Duration
	// overtaken is set if the search goes on beside them.
	overtaken bool
}

// Apart returns the register for an engine that runs beside others. It has the same rows and rulings, but neither's search waits for the
// other's trials.
func (r Register) Apart() Register {
	r.own = new(docket)
	return r
}

func (r Register) lockDocket() (_ *docket, unlock func()) {
	t, unlock := r.lock()
	return cmp.Or(r.own, &t.docket), unlock
}

// Open notes that a failure waits for its ruling, until done is called.
func (r Register) Open() (done func()) {
	began := time.Now()
	t, unlock := r.lockDocket()
	defer unlock()
	if t.open++; t.open == 1 {
		t.closed, t.opened = make(chan struct{}), began
	}
	return func() {
		t, unlock := r.lockDocket()
		defer unlock()
		t.longest = max(t.longest, time.Since(began))
		if t.open--; t.open == 0 {
			t.waited += time.Since(t.opened)
			close(t.closed)
		}
	}
}

// Overtake makes [Register.Await] return at once. It is for a search whose trials have all the time that they need.
func (r Register) Overtake() {
	t, unlock := r.lockDocket()
	defer unlock()
	t.overtaken = true
}

// Await returns once no failure is open, or ctx has ended. A search calls it before each input.
func (r Register) Await(ctx context.Context) {
	for ctx.Err() == nil {
		t, unlock := r.lockDocket()
		waits, closed := t.open > 0 && !t.overtaken, t.closed
		unlock()
		if !waits {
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
	t, unlock := r.lockDocket()
	defer unlock()
	if t.open > 0 {
		return t.waited + time.Since(t.opened), t.longest
	}
	return t.waited, t.longest
}

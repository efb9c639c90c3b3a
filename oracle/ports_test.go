package oracle

import (
	"slices"
	"testing"
	"time"
)

// shortOfPorts is an allocator on a clock of its own, whose pairs are all taken but one; free frees the others.
func shortOfPorts(t *testing.T) (a *allocator, p *Port, free func(), now *time.Time) {
	t.Helper()
	now = new(time.Time)
	*now = time.Unix(1_000_000, 0)
	a = &allocator{clock: clock{read: func() time.Time { return *now }, wait: func(d time.Duration) { *now = now.Add(d) }}}
	p, err := a.acquire()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { a.lock.Close() })
	was := slices.Clone(a.taken[:])
	for i := range a.taken {
		a.taken[i] = true
	}
	return a, p, func() { copy(a.taken[:], was) }, now
}

// If no other pair is free, a released pair is reused after the short quarantine, and earlier callers wait. Otherwise the full quarantine
// applies.
func TestShortQuarantine(t *testing.T) {
	a, p, free, now := shortOfPorts(t)
	given := *now
	a.release(p.Client())
	q, err := a.acquire()
	if err != nil || q.Client() != p.Client() {
		t.Fatalf("got %v, %v, want port %d", q, err, p.Client())
	}
	if waited := now.Sub(given); waited < shortQuarantine || waited > shortQuarantine+pollInterval {
		t.Errorf("it waited %v", waited)
	}

	free()
	a.release(q.Client())
	*now = now.Add(shortQuarantine)
	a.next = int(q.Client()) - PortMin
	if other, err := a.tryAcquire(); err != nil || other == nil || other.Client() == q.Client() {
		t.Errorf("got %v, %v, want another than %d", other, err, q.Client())
	}
}

// If no pair is released, the caller eventually gets an error.
func TestPortsRunOut(t *testing.T) {
	a, _, _, now := shortOfPorts(t)
	asked := *now
	if q, err := a.acquire(); err == nil {
		t.Fatalf("got %v", q)
	}
	if waited := now.Sub(asked); waited < acquireTimeout || waited > acquireTimeout+2*pollInterval {
		t.Errorf("it waited %v", waited)
	}
}

// A pair that was released after KeepPorts is not reused, however long ago that was.
func TestPortsAreKept(t *testing.T) {
	a, p, _, now := shortOfPorts(t)
	done := a.keep()
	a.release(p.Client())
	*now = now.Add(2 * quarantine)
	if q, err := a.tryAcquire(); q != nil || err != nil {
		t.Fatalf("a pair that is kept was given out: %v, %v", q, err)
	}
	done()
	done()
	if q, err := a.tryAcquire(); err != nil || q == nil || q.Client() != p.Client() {
		t.Fatalf("got %v, %v, want port %d", q, err, p.Client())
	}
}

func TestPortsAreAvoided(t *testing.T) {
	for _, number := range []func(*Port) uint16{(*Port).Client, (*Port).Bus} {
		a, p, _, _ := shortOfPorts(t)
		a.taken[p.client-PortMin] = false // and still locked against other processes
		done := a.avoid([]int{7000, int(number(p)), 99999})
		if got, err := a.tryAcquire(); got != nil || err != nil {
			t.Fatalf("while %d is avoided: %v, %v", number(p), got, err)
		}
		done()
		if got, err := a.tryAcquire(); err != nil || got == nil || got.client != p.client {
			t.Fatalf("afterwards: %v, %v", got, err)
		}
	}
}

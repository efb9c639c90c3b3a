package oracle

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// shortOfPorts returns an allocator whose pairs are all taken. p is the only one that it has locked; free frees the others.
func shortOfPorts(t *testing.T) (a *allocator, p *Port, free func()) {
	t.Helper()
	a = new(allocator)
	p, err := a.acquire()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { a.lock.Close() })
	was := slices.Clone(a.taken[:])
	for i := range a.taken {
		a.taken[i] = true
	}
	return a, p, func() { copy(a.taken[:], was) }
}

// If no other pair is free, a released pair is reused after the short quarantine, and earlier callers wait. Otherwise the full quarantine
// applies.
func TestShortQuarantine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, p, free := shortOfPorts(t)
		given := time.Now()
		a.release(p.Client())
		q, err := a.acquire()
		if err != nil || q.Client() != p.Client() {
			t.Fatalf("got %v, %v, want port %d", q, err, p.Client())
		}
		if waited := time.Since(given); waited < shortQuarantine || waited > shortQuarantine+pollInterval {
			t.Errorf("it waited %v", waited)
		}

		free()
		a.release(q.Client())
		time.Sleep(shortQuarantine)
		a.next = int(q.Client()) - PortMin
		if other, err := a.tryAcquire(); err != nil || other == nil || other.Client() == q.Client() {
			t.Errorf("got %v, %v, want another than %d", other, err, q.Client())
		}
	})
}

// If no pair is released, the caller eventually gets an error.
func TestPortsRunOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _, _ := shortOfPorts(t)
		asked := time.Now()
		if q, err := a.acquire(); err == nil {
			t.Fatalf("got %v", q)
		}
		if waited := time.Since(asked); waited < acquireTimeout || waited > acquireTimeout+2*pollInterval {
			t.Errorf("it waited %v", waited)
		}
	})
}

// A pair that was released after KeepPorts is not reused, however long ago that was.
func TestPortsAreKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, p, _ := shortOfPorts(t)
		done := a.keep()
		a.release(p.Client())
		time.Sleep(2 * quarantine)
		if q, err := a.tryAcquire(); q != nil || err != nil {
			t.Fatalf("a pair that is kept was given out: %v, %v", q, err)
		}
		done()
		done()
		if q, err := a.tryAcquire(); err != nil || q == nil || q.Client() != p.Client() {
			t.Fatalf("got %v, %v, want port %d", q, err, p.Client())
		}
	})
}

func TestPortsAreAvoided(t *testing.T) {
	for _, number := range []func(*Port) uint16{(*Port).Client, (*Port).Bus} {
		a, p, _ := shortOfPorts(t)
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

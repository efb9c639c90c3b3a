package commands

import (
	"sync"
	"time"
)

// wakeEvery is about as long as the commands of a stream block.
const wakeEvery = 2 * time.Millisecond

// keepAwake sends PINGs to both sides on separate connections until end is called. Redis times out blocked clients whenever it handles an
// event, but an idle server only ten times a second. Without the PINGs, a timeout of 2 ms would take up to 100.
func (bed *testbed) keepAwake() (end func()) {
	done := make(chan struct{})
	var wg sync.WaitGroup
	for _, s := range bed.sides {
		if s.waker == nil {
			c, err := s.dial()
			if err != nil {
				continue // the read of the window fails too
			}
			s.waker = c
		}
		wg.Go(func() {
			tick := time.NewTicker(wakeEvery)
			defer tick.Stop()
			for {
				select {
				case <-done:
					return
				case <-tick.C:
				}
				if _, err := s.waker.Do("PING"); err != nil {
					return
				}
			}
		})
	}
	return func() {
		close(done)
		wg.Wait()
	}
}

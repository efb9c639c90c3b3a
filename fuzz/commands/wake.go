package commands

import (
	"sync"
	"time"
)

// wakeEvery is how often a server is poked: about as long as a stream's commands block.
const wakeEvery = 2 * time.Millisecond

// keepAwake sends PINGs to both sides, on connections of their own, until the function that it returns is called. Redis looks for
// clients whose time is over whenever it has something to do, or else ten times a second: so a
// client that waits for 2 ms gets its answer after up to 100, unless somebody pokes the server.
func (bed *testbed) keepAwake() (end func()) {
	done := make(chan struct{})
	var wg sync.WaitGroup
	for _, s := range bed.sides {
		if s.waker == nil {
			c, err := s.dial()
			if err != nil {
				continue // reading says what that means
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

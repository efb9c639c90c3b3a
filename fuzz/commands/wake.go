package commands

import (
	"sync"
	"time"
)

// wakeEvery is the time between PINGs, about as long as the commands of a stream block. A server has stalled if it answers stallPings PINGs and
// sends nothing else, however slow the machine is.
const (
	wakeEvery  = 2 * time.Millisecond
	stallPings = 400
)

// keepAwake sends PINGs to both sides on separate connections until end is called. Redis times out blocked clients whenever it handles an
// event, but an idle server only ten times a second. Without the PINGs, a timeout of 2 ms would take up to 100. A read on the
// connection conn times out as soon as its side has stalled.
func (bed *testbed) keepAwake(conn int) (end func()) {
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
			for pings, reads := 0, uint64(0); ; pings++ {
				if now := s.reads.Load(); now != reads || now%2 == 0 {
					pings, reads = 0, now
				} else if pings == stallPings {
					_ = s.conns[conn].Wait(0) // if this fails, the read has failed
				}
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

package server

import (
	"runtime"
	"time"
)

// yieldEvery is how often, in ms, the event loop yields to other goroutines while it polls sockets. If a goroutine does not yield for 10
// ms, the runtime's monitor takes its processor away during a system call, and then checks again every 20 µs.
const yieldEvery = 4

// waitEvents waits for an event or the next tick, and handles all pending events.
func (s *server) waitEvents(timer *time.Timer) error {
	timer.Reset(s.untilNextTick())
	select {
	case ev := <-s.events:
		s.wake()
		s.handleInOrder(ev)
		s.handleRest()
		return nil
	case <-timer.C:
	case <-s.clock.changed:
	case <-s.ctx.Done():
	}
	s.wake()
	return nil
}

// waitSockets is waitEvents for an event loop that polls the client sockets itself.
func (s *server) waitSockets() error {
	if s.now >= s.yielded+yieldEvery {
		s.yielded = s.now
		s.cpu.unlock()
		runtime.Gosched()
		s.cpu.lock()
	}
	ready, err := s.sockets.wait(s.untilNextTick(), func() bool { return len(s.events) > 0 || s.ctx.Err() != nil })
	s.wake()
	s.readDataLinks()
	s.sockets.serve(s, ready)
	s.handleRest()
	return err
}

// wake begins an iteration of the event loop.
func (s *server) wake() {
	s.woke = (*host)(s).Micros()
	s.setNow()
}

// handleRest handles the events that are already queued.
func (s *server) handleRest() {
	for n := len(s.events); n > 0; n-- {
		s.handleInOrder(<-s.events)
	}
}

// handleInOrder is handle, except that a client's input does not overtake that of a data link.
func (s *server) handleInOrder(ev any) {
	if _, is := ev.(clientData); is {
		s.readDataLinks()
	}
	s.handle(ev)
}

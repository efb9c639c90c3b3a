package server

import (
	"runtime"
	"time"
)

// yieldEvery is how often, in ms, the owner lets other goroutines run while it polls sockets. If a goroutine never does for 10 ms, the
// runtime's monitor takes its processor away during a system call, and looks for the next such case every 20 µs.
const yieldEvery = 4

// takeEvents waits for an event or the next tick, and takes all events that are there.
func (s *server) takeEvents(timer *time.Timer) error {
	timer.Reset(s.untilNextTick())
	select {
	case ev := <-s.events:
		s.wake()
		s.handle(ev)
		s.handleRest()
		return nil
	case <-timer.C:
	case <-s.clock.changed:
	case <-s.ctx.Done():
	}
	s.wake()
	return nil
}

// takeSockets is takeEvents where the owner polls the sockets of clients.
func (s *server) takeSockets() error {
	if s.now >= s.yielded+yieldEvery {
		s.yielded = s.now
		s.cpu.unlock()
		runtime.Gosched()
		s.cpu.lock()
	}
	ready, err := s.sockets.wait(s.untilNextTick(), func() bool { return len(s.events) > 0 || s.ctx.Err() != nil })
	s.wake()
	s.sockets.serve(s, ready)
	s.handleRest()
	return err
}

// wake begins a turn of the event loop.
func (s *server) wake() {
	s.woke = (*host)(s).Micros()
	s.setNow()
}

// handleRest takes the events that are there.
func (s *server) handleRest() {
	for n := len(s.events); n > 0; n-- {
		s.handle(<-s.events)
	}
}

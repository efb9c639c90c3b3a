package server

import "runtime/debug"

// spawn runs f in a goroutine. Shutdown waits for it.
func (s *server) spawn(f func()) { s.wg.Go(func() { s.guard(f) }) }

// panicked is the event that a goroutine other than the event loop has panicked.
type panicked struct {
	value any
	stack []byte
}

// guard runs f. A panic in f stops this node but not the process, which may hold other nodes.
func (s *server) guard(f func()) {
	defer func() {
		if p := recover(); p != nil {
			s.send(panicked{p, debug.Stack()})
		}
	}()
	f()
}

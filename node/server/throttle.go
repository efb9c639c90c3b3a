package server

import "time"

// throttle applies a delay per key. A Go timer takes about a millisecond at least, so shorter delays are added up first.
type throttle struct{ owed time.Duration }

// wait returns early if done is closed.
func (p *throttle) wait(delay time.Duration, done <-chan struct{}) {
	if p.owed += delay; p.owed < time.Millisecond {
		return
	}
	select {
	case <-time.After(p.owed):
	case <-done:
	}
	p.owed = 0
}

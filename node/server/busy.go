package server

import (
	"slices"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// Attend implements command.Attendant. It serves clients and the cluster bus during a long command, and postpones all other events until
// the command ends. Mirrors networking.c:processEventsWhileBlocked.
func (h *host) Attend() {
	s := (*server)(h)
	s.setNow()
	s.attendSockets()
	for n := len(s.events); n > 0; n-- {
		switch ev := (<-s.events).(type) {
		case frames:
			if slices.ContainsFunc(ev.list, startsFailover) {
				s.postponed = append(s.postponed, ev)
			} else {
				s.handle(ev)
			}
		case clientData, accepted, clientClosed, busAccepted, dialed, linkLost:
			s.handle(ev)
		default:
			s.postponed = append(s.postponed, ev)
		}
	}
	s.performReady()
	s.flushAOF()
	if s.fatal != nil {
		return // do not acknowledge writes that are not on disk
	}
	s.flushDirty()
}

// handlePostponed handles the events that were postponed during a long command.
func (s *server) handlePostponed() {
	events := s.postponed
	s.postponed = nil
	for _, ev := range events {
		s.handle(ev)
	}
}

// attendSockets serves the polled client sockets during a long command. It reads into a spare buffer, because the arguments of the running
// command still point into the main one.
func (s *server) attendSockets() {
	if s.sockets == nil {
		return
	}
	outer := s.readBuf
	if s.spareBuf == nil {
		s.spareBuf = make([]byte, readAtOnce)
	}
	s.readBuf = s.spareBuf
	s.sockets.attend(s)
	s.readBuf = outer
}

// startsFailover reports whether a frame is MFSTART. Its reply promises a final offset, which a running script may still raise. Redis
// replies at once, and loses the script's writes.
func startsFailover(frame []byte) bool {
	v := bus.View(frame)
	return v.Whole() && v.Type() == bus.TypeMFStart
}

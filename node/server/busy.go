package server

// Attend implements command.Attendant. It serves clients and the cluster bus during a long command, and postpones all other events until
// the command ends. Mirrors networking.c:processEventsWhileBlocked.
func (h *host) Attend() {
	s := (*server)(h)
	s.setNow()
	s.attendSockets()
	for n := len(s.events); n > 0; n-- {
		switch ev := (<-s.events).(type) {
		case clientData, accepted, clientClosed, frames, busAccepted, dialed, linkLost:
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

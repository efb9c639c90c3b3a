package sim

import "github.com/slotdiff/slotdiff/node/asm"

// pipe is a connection of a slot migration, opened by the importing node. It keeps the order of messages, and what is sent into a cut
// arrives after the cut has healed.
type pipe struct {
	ch     asm.Channel
	client asm.Client // its client id at the source
	dest   pipeEnd
	source pipeEnd
}

// pipeEnd is one end of a pipe, and the messages on their way to it.
type pipeEnd struct {
	host   *host
	starts int // the host.starts of the process that owns it
	open   bool
	in     []message
	last   int64 // when the last message arrives
	coming bool  // an event for the first message is scheduled
}

// message is the data of one write. An empty one stands for the end of the connection.
type message struct {
	at   int64
	text string
	end  bool
}

// resendTime is the retransmission timeout, in milliseconds.
const resendTime = 50

// dialPipe connects to a node, and notifies the caller of the result.
func (v *migrator) dialPipe(ch asm.Channel, host string, port int) {
	s := v.h.sim
	p := &pipe{ch: ch, dest: pipeEnd{host: v.h, starts: v.h.starts, open: true}}
	v.to[ch] = p
	began := s.now
	var arrive func()
	arrive = func() {
		to := s.byClientAddr[addr{host, port}]
		switch {
		case !p.dest.open || !p.dest.alive():
		case to != nil && to.running() && !s.paths.apart(v.h.index, to.index):
			v.clients++
			p.client = uint64(to.starts)<<32 | uint64(v.h.index)<<20 | v.clients
			p.source = pipeEnd{host: to, starts: to.starts, open: true}
			to.migrations().from[p.client] = p
			v.m.Connected(v.now(), ch, "secret")
			v.run()
		case to != nil && to.on && to.core == nil && !s.paths.apart(v.h.index, to.index):
			v.m.Lost(v.now(), ch, "Connection refused")
			v.run()
		case s.now-began > migrationTimeout:
			v.m.Lost(v.now(), ch, "Connection timed out")
			v.run()
		default:
			s.call(resendTime, arrive)
		}
	}
	s.call(latency, arrive)
}

// alive reports whether the process that owns the end is still running.
func (e *pipeEnd) alive() bool {
	return e.host != nil && e.host.core != nil && e.host.starts == e.starts
}

// send sends a message from one end to the other.
func (p *pipe) send(from, to *pipeEnd, l message) {
	if !from.open || to.host == nil {
		return
	}
	s := from.host.sim
	l.at = max(to.last, s.now+s.travel(from.host, to.host))
	to.last = l.at
	to.in = append(to.in, l)
	p.expect(from, to, l.at)
}

func (p *pipe) expect(from, to *pipeEnd, at int64) {
	if !to.coming && len(to.in) > 0 {
		to.coming = true
		s := to.host.sim
		s.call(at-s.now, func() { p.arrive(from, to) })
	}
}

// arrive delivers the first message to its end.
func (p *pipe) arrive(from, to *pipeEnd) {
	s := to.host.sim
	to.coming = false
	switch {
	case !to.open:
		to.in = nil
		return
	case !to.host.on || to.host.paused || s.paths.blocked(from.host.index, to.host.index):
		p.expect(from, to, s.now+resendTime)
		return
	case !to.alive(): // no process has this connection any more
		to.open, to.in = false, nil
		if from.open && from.alive() {
			p.ended(from)
		}
		return
	}
	l := to.in[0]
	to.in = to.in[1:]
	if l.end {
		p.ended(to)
	} else if v := to.host.migrations(); to == &p.dest {
		v.m.Received(v.now(), p.ch, []byte(l.text))
		v.run()
	} else {
		v.taken += int64(len(l.text))
		v.handleSyncSlots(p, l.text)
		v.run()
	}
	if len(to.in) > 0 {
		p.expect(from, to, max(s.now, to.in[0].at))
	}
}

// ended notifies the process at an end that the other end is gone.
func (p *pipe) ended(at *pipeEnd) {
	at.open = false
	v := at.host.migrations()
	if at == &p.dest {
		v.m.Lost(v.now(), p.ch, "Success")
	} else {
		delete(v.from, p.client)
		v.m.Gone(v.now(), p.client)
	}
	v.run()
}

// keepAlive is tcp-keepalive, in milliseconds.
const keepAlive = 10_000

// sendKeepAlives detects idle connections whose other end is gone.
func (v *migrator) sendKeepAlives() {
	s := v.h.sim
	if s.now-v.keptAlive < keepAlive {
		return
	}
	v.keptAlive = s.now
	for _, p := range v.pipes() {
		here, there := &p.dest, &p.source
		if p.dest.host != v.h {
			here, there = there, here
		}
		if there.host != nil && there.host.on && !there.alive() && !s.paths.apart(here.host.index, there.host.index) {
			p.ended(here)
		}
	}
}

// close closes one end. The other sees that after all data that was sent.
func (p *pipe) close(from, to *pipeEnd) {
	if from.open {
		p.send(from, to, message{end: true})
		from.open = false
	}
}

package packets

// A segment is what is written before an answer is awaited. These are its limits.
const (
	segmentPackets = 128
	segmentBytes   = 256 << 10
)

// step is one action that both sides perform.
type step struct {
	op    int // index of the op that it belongs to, or -1
	do    Do
	link  Link
	frame []byte // canonical; empty for a step that only waits
	cuts  []int
	times int
	args  []string
	fence bool // the scheduler added this step
	// await is set on the last step of a link's segment. It is the total number of frames that the node has sent on the link once it has
	// processed the segment. Zero means no wait.
	await int
	// received replaces await on links that the node dialed, where answers look like unsolicited packets. It is the number of packets that
	// the node has counted since the handshakes. Zero means no wait.
	received uint64
	// awaitClose waits until the node has closed the link.
	awaitClose bool
	// dialed are the actors whose in links a settle step waits for.
	dialed []int
	// hazards are those of its op. Only hunts set them.
	hazards []hazard
}

// waits reports whether the step ends a segment.
func (s *step) waits() bool { return s.await > 0 || s.awaitClose || s.received > 0 }

// script is an episode as steps. open are the links that are open and have no partial packet at its end.
type script struct {
	steps []step
	open  linkSet
}

// packets counts the packets for one side, including fences.
func (s *script) packets() (n uint64) {
	for i := range s.steps {
		n += s.steps[i].packets()
	}
	return n
}

func (s *step) packets() uint64 {
	if s.do != DoSend || len(s.frame) == 0 {
		return 0
	}
	return uint64(max(1, s.times))
}

// scheduler turns ops into steps: it feeds the model, adds fences and computes how many answers to wait for. It drops ops that have become
// impossible, such as a packet on a link that the node closed.
type scheduler struct {
	*model
	steps []step
	// expected counts the frames that the node has sent on each link since it was opened.
	expected [linkCount]int
	// These fields describe the open segment, which has been written but not awaited. Only a flood spans several links.
	packets  int
	bytes    int
	from     int // its first step
	touched  linkSet
	flood    bool
	last     [linkCount]int  // the last step that wrote to each link
	answered [linkCount]bool // whether the link's last packet was answered
	op       int
	counted  uint64 // packets that the node counted before the first op
	scratch  []byte // the buffer of withPending
}

func newScheduler(met []int) *scheduler {
	c := &scheduler{model: newModel()}
	c.meet(met)
	c.counted = c.received()
	c.coverage = tokens{}
	return c
}

// scheduler returns the scheduler before the episode's first op.
func (e *Episode) scheduler() *scheduler {
	c := newScheduler(e.Met)
	c.dialect = e.Dialect
	return c
}

func scriptOf(e *Episode) *script {
	if e.done != nil {
		return e.done
	}
	c := e.scheduler()
	c.coverage.muted = true
	for i := range e.Ops {
		c.op = i
		c.perform(&e.Ops[i])
	}
	return c.finish()
}

// finish ends the last segment.
func (c *scheduler) finish() *script {
	c.flush()
	s := &script{steps: c.steps}
	for i, l := range c.links {
		if l != nil && l.open && len(l.buf) == 0 {
			s.open.add(linkAt(i))
		}
	}
	return s
}

func (c *scheduler) add(s step) *step {
	s.op = c.op
	c.steps = append(c.steps, s)
	return &c.steps[len(c.steps)-1]
}

// note records the answers of eff and adds eff to all.
func (c *scheduler) note(all *effect, eff effect) {
	for i, n := range eff.answers {
		c.expected[i] += int(n)
	}
	all.add(eff)
}

// perform adds an op's steps, and returns the effect of the op and of the fences before it.
func (c *scheduler) perform(op *Op) (eff effect) {
	if c.endsSegment(op) {
		c.note(&eff, c.flush())
	}
	switch op.Do {
	case DoDial:
		if op.Link.Which == In {
			return eff
		}
		c.note(&eff, c.dial(op.Link))
		c.expected[op.Link.index()] = 0
		c.add(step{do: DoDial, link: op.Link})
	case DoClose:
		if c.open(op.Link) && op.Link.Which != In {
			c.add(step{do: DoClose, link: op.Link})
			c.note(&eff, c.close(op.Link))
		}
	case DoAdmin:
		more, ok := c.admin(op.Args)
		if !ok {
			return eff
		}
		c.note(&eff, more)
		c.add(step{do: DoAdmin, args: op.Args})
	case DoSettle:
		c.performSettle(&eff)
	case DoLook:
		c.add(step{do: DoLook})
	case DoSend:
		c.performSend(op, &eff)
	}
	return eff
}

// endsSegment reports whether the open segment must end before op.
func (c *scheduler) endsSegment(op *Op) bool {
	return c.packets > 0 && (op.Do != DoSend || c.touched != only(op.Link) && !(c.flood && op.Flood) ||
		c.packets >= segmentPackets || c.bytes > segmentBytes)
}

// performSettle waits for the links that the node dials again.
func (c *scheduler) performSettle(eff *effect) {
	before := c.links
	more := c.settle()
	s := step{do: DoSettle}
	for a := range actorCount {
		l := Link{a, In}.index()
		if c.links[l] != before[l] {
			s.dialed = append(s.dialed, a)
			c.expected[l] = 0
		}
	}
	c.note(eff, more)
	if s.dialed != nil {
		c.add(s)
	}
}

func (c *scheduler) performSend(op *Op, eff *effect) {
	if !c.open(op.Link) {
		return
	}
	at := op.Link.index()
	if c.packets == 0 {
		c.touched, c.flood, c.from = 0, op.Flood, len(c.steps)
	}
	c.flood = c.flood && op.Flood
	c.touched.add(op.Link)
	times := max(1, op.Times)
	closed, resized := false, false
	for range times {
		one := c.send(op.Link, op.Frame)
		if resized {
			one.unsafe = append(one.unsafe, oneRead)
		}
		resized = resized || one.resized
		if one.closed&c.touched&^only(op.Link) != 0 {
			one.unsafe = append(one.unsafe, cutShort)
		}
		c.answered[at] = one.answers[at] > 0
		closed = closed || one.closed.has(op.Link)
		c.note(eff, one)
	}
	c.packets += times
	c.bytes += times * len(op.Frame)
	c.add(step{do: DoSend, link: op.Link, frame: op.Frame, cuts: op.Cuts, times: times})
	c.last[at] = len(c.steps) - 1
	if !c.open(op.Link) || closed || resized {
		c.note(eff, c.flush())
	}
}

// fenced ends the open segment.
func (c *scheduler) fenced() (eff effect) {
	c.note(&eff, c.flush())
	return eff
}

// flush ends the open segment, so that the node has processed everything written so far. The caller must note the effect.
func (c *scheduler) flush() (eff effect) {
	if c.packets == 0 {
		return eff
	}
	touched := c.touched
	c.packets, c.bytes, c.touched = 0, 0, 0
	// A known node's fence can change the state, and a stranger's PONG shows that state, so the stranger's links come first.
	rest := touched
	for i := range linkCount {
		l := linkAt((i + actorU*linkKinds) % linkCount)
		if !touched.has(l) {
			continue
		}
		rest &^= only(l)
		one := c.flushLink(l)
		if one.closed&rest != 0 {
			one.unsafe = append(one.unsafe, cutShort)
		}
		eff.add(one)
	}
	return eff
}

func (c *scheduler) flushLink(l Link) (eff effect) {
	at := l.index()
	last := &c.steps[c.last[at]]
	latest := c.last[at] == len(c.steps)-1
	switch {
	case !c.open(l) && latest:
		last.awaitClose = true
		return eff
	case !c.open(l):
		// The packet that closes the link may come later, on another link.
		c.add(step{do: DoSend, link: l, fence: true, awaitClose: true})
		return eff
	case c.pending(l) > 0:
		if l.Which == In {
			last.received = c.received() - c.counted
			return eff // a fence would become part of the partial packet
		}
		c.add(step{do: DoClose, link: l, fence: true})
		return c.close(l)
	case l.Which == In || c.answered[at] && latest:
		c.wait(last, eff)
		return eff
	}
	frame := c.fence(l)
	eff = c.send(l, frame)
	s := c.add(step{do: DoSend, link: l, frame: frame, times: 1, fence: true})
	if c.open(l) {
		c.wait(s, eff)
	} else {
		s.awaitClose = true
	}
	return eff
}

// wait makes a step wait for everything written to its link. eff must not have been noted yet.
func (c *scheduler) wait(s *step, eff effect) {
	if s.link.Which == In {
		s.received = c.received() - c.counted
		return
	}
	at := s.link.index()
	s.await = c.expected[at] + int(eff.answers[at])
}

// replay performs ops again after a rollback, without recording coverage.
func (c *scheduler) replay(ops []Op) {
	c.coverage.muted = true
	for i := range ops {
		c.perform(&ops[i])
		c.op++
	}
	c.coverage = tokens{}
}

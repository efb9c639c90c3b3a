package busgen

import "github.com/slotdiff/slotdiff/harness/peer/guard"

// A segment is what is written before an answer is awaited. These are its limits.
const (
	SegmentPackets = 128
	SegmentBytes   = 256 << 10
)

// Step is one action that both sides perform.
type Step struct {
	Op    int // index of the op that it belongs to, or -1
	Do    Do
	Link  Link
	Frame []byte // canonical; empty for a step that only waits
	Cuts  []int
	Times int
	Args  []string
	Fence bool // the scheduler added this step
	// Await is set on the last step of a link's segment. It is the total number of frames that the node has sent on the link once it has
	// processed the segment. Zero means no wait.
	Await int
	// Received replaces Await on links that the node dialed, where answers look like unsolicited packets. It is the number of packets that
	// the node has counted since the handshakes. Zero means no wait.
	Received uint64
	// AwaitClose waits until the node has closed the link.
	AwaitClose bool
	// Dialed are the actors whose in links a settle step waits for.
	Dialed []int
	// Hazards are the hazards of the step's op. Only solo episodes set them.
	Hazards []Hazard
}

// Waits reports whether the step ends a segment.
func (s *Step) Waits() bool { return s.Await > 0 || s.AwaitClose || s.Received > 0 }

// Script is an episode as steps. Open are the links that are open and have no partial packet at its end.
type Script struct {
	Steps []Step
	Open  LinkSet
}

// Packets counts the packets for one side, including fences.
func (s *Script) Packets() (n uint64) {
	for i := range s.Steps {
		n += s.Steps[i].Packets()
	}
	return n
}

// Packets counts the packets that the step writes.
func (s *Step) Packets() uint64 {
	if s.Do != DoSend || len(s.Frame) == 0 {
		return 0
	}
	return uint64(max(1, s.Times))
}

// scheduler turns ops into steps: it feeds the model, adds fences and computes how many answers to wait for. It drops ops that have become
// impossible, such as a packet on a link that the node closed.
type scheduler struct {
	*model
	steps []Step
	// expected counts the frames that the node has sent on each link since it was opened.
	expected [LinkCount]int
	// These fields describe the open segment, which has been written but not awaited. Only a flood spans several links.
	packets  int
	bytes    int
	from     int // its first step
	touched  LinkSet
	flood    bool
	last     [LinkCount]int  // the last step that wrote to each link
	answered [LinkCount]bool // whether the link's last packet was answered
	op       int
	counted  uint64 // packets that the node counted before the first op
	scratch  []byte // the buffer of withPending
}

func newScheduler(met []int, p *guard.Progress) *scheduler {
	c := &scheduler{model: newModel(p)}
	c.meet(met)
	c.counted = c.received()
	c.coverage = Coverage{}
	return c
}

// scheduler returns the scheduler before the episode's first op.
func (e *Episode) scheduler(p *guard.Progress) *scheduler {
	c := newScheduler(e.Met, p)
	c.dialect = e.Dialect
	return c
}

// Script returns the steps that perform the episode.
func (e *Episode) Script() *Script {
	if e.done != nil {
		return e.done
	}
	var s *Script
	fault := e.onModel(func(c *scheduler) {
		c.replay(e.Ops)
		s = c.finish()
	})
	if fault != nil {
		return plainScript(e.Ops)
	}
	return s
}

// finish ends the last segment.
func (c *scheduler) finish() *Script {
	c.flush()
	s := &Script{Steps: c.steps}
	for i, l := range c.links {
		if l != nil && l.open && len(l.buf) == 0 {
			s.Open.Add(LinkAt(i))
		}
	}
	return s
}

func (c *scheduler) add(s Step) *Step {
	s.Op = c.op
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
		c.expected[op.Link.Index()] = 0
		c.add(Step{Do: DoDial, Link: op.Link})
	case DoClose:
		if c.open(op.Link) && op.Link.Which != In {
			c.add(Step{Do: DoClose, Link: op.Link})
			c.note(&eff, c.close(op.Link))
		}
	case DoAdmin:
		more, ok := c.admin(op.Args)
		if !ok {
			return eff
		}
		c.note(&eff, more)
		c.add(Step{Do: DoAdmin, Args: op.Args})
	case DoSettle:
		c.performSettle(&eff)
	case DoLook:
		c.add(Step{Do: DoLook})
	case DoSend:
		c.performSend(op, &eff)
	}
	return eff
}

// endsSegment reports whether the open segment must end before op.
func (c *scheduler) endsSegment(op *Op) bool {
	if c.packets == 0 {
		return false // none is open
	}
	if op.Do != DoSend {
		return true
	}
	otherLink := c.touched != Only(op.Link)
	floodGoesOn := c.flood && op.Flood // Only a flood may span several links.
	full := c.packets >= SegmentPackets || c.bytes > SegmentBytes
	return full || otherLink && !floodGoesOn
}

// performSettle waits for the links that the node dials again.
func (c *scheduler) performSettle(eff *effect) {
	before := c.links
	more := c.settle()
	s := Step{Do: DoSettle}
	for a := range ActorCount {
		l := Link{a, In}.Index()
		if c.links[l] != before[l] {
			s.Dialed = append(s.Dialed, a)
			c.expected[l] = 0
		}
	}
	c.note(eff, more)
	if s.Dialed != nil {
		c.add(s)
	}
}

func (c *scheduler) performSend(op *Op, eff *effect) {
	if !c.open(op.Link) {
		return
	}
	at := op.Link.Index()
	if c.packets == 0 {
		c.touched, c.flood, c.from = 0, op.Flood, len(c.steps)
	}
	c.flood = c.flood && op.Flood
	c.touched.Add(op.Link)
	times := max(1, op.Times)
	closed, resized := false, false
	for range times {
		one := c.send(op.Link, op.Frame)
		if resized {
			one.unsafe = append(one.unsafe, oneRead)
		}
		resized = resized || one.resized
		if one.closed&c.touched&^Only(op.Link) != 0 {
			one.unsafe = append(one.unsafe, cutShort)
		}
		c.answered[at] = one.answers[at] > 0
		closed = closed || one.closed.Has(op.Link)
		c.note(eff, one)
	}
	c.packets += times
	c.bytes += times * len(op.Frame)
	c.add(Step{Do: DoSend, Link: op.Link, Frame: op.Frame, Cuts: op.Cuts, Times: times})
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
	for i := range LinkCount {
		l := LinkAt((i + ActorU*linkKinds) % LinkCount)
		if !touched.Has(l) {
			continue
		}
		rest &^= Only(l)
		one := c.flushLink(l)
		if one.closed&rest != 0 {
			one.unsafe = append(one.unsafe, cutShort)
		}
		eff.add(one)
	}
	return eff
}

func (c *scheduler) flushLink(l Link) (eff effect) {
	at := l.Index()
	last := &c.steps[c.last[at]]
	latest := c.last[at] == len(c.steps)-1
	switch {
	case !c.open(l) && latest:
		last.AwaitClose = true
		return eff
	case !c.open(l):
		// The packet that closes the link may come later, on another link.
		c.add(Step{Do: DoSend, Link: l, Fence: true, AwaitClose: true})
		return eff
	case c.pending(l) > 0:
		if l.Which == In {
			last.Received = c.received() - c.counted
			return eff // a fence would become part of the partial packet
		}
		c.add(Step{Do: DoClose, Link: l, Fence: true})
		return c.close(l)
	case l.Which == In || c.answered[at] && latest:
		c.wait(last, eff)
		return eff
	}
	frame := c.fence(l)
	eff = c.send(l, frame)
	s := c.add(Step{Do: DoSend, Link: l, Frame: frame, Times: 1, Fence: true})
	if c.open(l) {
		c.wait(s, eff)
	} else {
		s.AwaitClose = true
	}
	return eff
}

// wait makes a step wait for everything written to its link. eff must not have been noted yet.
func (c *scheduler) wait(s *Step, eff effect) {
	if s.Link.Which == In {
		s.Received = c.received() - c.counted
		return
	}
	at := s.Link.Index()
	s.Await = c.expected[at] + int(eff.answers[at])
}

// replay performs ops again after a rollback, without recording coverage.
func (c *scheduler) replay(ops []Op) {
	c.coverage.muted = true
	for i := range ops {
		c.perform(&ops[i])
		c.op++
	}
	c.coverage = Coverage{}
}

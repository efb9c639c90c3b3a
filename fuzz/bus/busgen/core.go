package busgen

import (
	"fmt"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Core is one core of the bundled node that performs episode after episode, for a check of its memory.
type Core struct {
	model *model
	// invalid is set once the core has sent an invalid packet.
	invalid error
}

// NewCore returns a core whose inputs go to p.
func NewCore(p *guard.Progress) *Core {
	c := &Core{model: newModel(p)}
	c.model.coverage.muted = true
	c.model.tap = func(frame []byte) {
		if v := bus.Check(frame); v.Action != bus.Accept {
			c.invalid = fmt.Errorf("the node sent an invalid packet: %v", v.Rule)
		}
	}
	return c
}

// Reset lets all timers fire, and makes the core a new node that has met the actors in met. It binds the node's ID and the ports.
func (c *Core) Reset(met []int, b *Bindings) error {
	t := c.model
	for range 3 { // a node is pinged, is suspected, and loses its reports
		t.now += NodeTimeout + 1
		t.settle()
	}
	for i := range LinkCount {
		t.close(LinkAt(i))
	}
	t.step(cluster.Admin{Request: cluster.Reset{Hard: true}})
	clear(t.byID)
	b.ID, b.Ports = t.n.ID(), new(Ports)
	for a := range ActorCount {
		b.Ports[a] = ActorPort(a)
	}
	t.dialActors(met)
	for _, a := range met {
		pong, _ := Handshake(a)
		t.send(pong.Link, Localize(nil, pong.Frame, b))
	}
	return c.invalid
}

// Perform does a step once. Its frame and its arguments must be localized.
func (c *Core) Perform(st *Step) error {
	switch st.Do {
	case DoSend:
		c.model.send(st.Link, st.Frame)
	case DoDial:
		c.model.dial(st.Link)
	case DoClose:
		c.model.close(st.Link)
	case DoAdmin:
		c.model.admin(st.Args)
	case DoSettle, DoLook:
		c.model.settle()
	}
	return c.invalid
}

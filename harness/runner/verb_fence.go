package runner

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/puppet"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// The packet of a fence. A node counts every packet by its type before it looks at the version, and drops one of another version without
// asking who sent it (cluster_legacy.c:clusterProcessPacket), so that nothing but the count changes.
const (
	fenceType    = bus.TypeMFStart
	fenceVersion = "65535"
	fenceField   = "cluster_stats_messages_mfstart_received"
	fencePollMax = 20 * time.Millisecond
)

// Fence is the op of fence.
type Fence struct {
	Node   string
	Link   word
	Within time.Duration
}

var verbFence = &Verb{
	Name: "fence", Where: OnPuppet,
	Usage: "PUPPET fence NODE [link=NAME] within=D",
	Doc:   "Waits until the node has processed everything that the puppet sent on a link, without changing the node's state: it sends a packet of a nonexistent version, which a node counts and drops, and asks CLUSTER INFO until it is counted. Packets sent on other links afterwards are sure to arrive later. The answer is `closed` if the link is gone and `nothing` if the packet is not counted in time, for example because half a packet precedes it.",
	read: func(r *reader) Op {
		r.options("link", "within")
		return &Fence{r.node(), r.opts["link"], r.duration("within")}
	},
	fixed: 2,
}

func (op *Fence) names() []string { return []string{op.Node} }

func (op *Fence) describe() string { return verbFence.Name + " " + op.Node }

func (op *Fence) run(ctx context.Context, c *call) (output, error) {
	n, err := c.side.node(op.Node)
	if err != nil {
		return output{}, fmt.Errorf("fence: %w", err)
	}
	link, err := c.link(ctx, op.Link)
	if err != nil {
		return output{}, err
	}
	if c.side.targetOnly {
		return c.raiseIfCounted(ctx, n, link, op.Within)
	}
	return c.raise(ctx, n, link, op.Within)
}

// raise sends the packet of a fence and waits for its being counted. Of packets of that type which may not have been counted yet, on
// whatever link, there can be as many as were sent: so many and one more are sent.
func (c *call) raise(ctx context.Context, n *node, link string, within time.Duration) (output, error) {
	a, err := c.puppet()
	if err != nil {
		return output{}, err
	}
	count := 1
	for _, other := range c.side.puppets {
		for _, sent := range other.uncounted {
			count += sent
		}
	}
	frame, err := a.Build([]string{fenceType.String(), "ver=" + fenceVersion}, nil)
	if err != nil {
		return output{}, err
	}
	before, err := n.counted(ctx)
	if err != nil {
		return output{}, err
	}
	real, relax := c.allow(within)
	defer relax()
	end := time.Now().Add(real)
	err = a.Flood(ctx, link, frame, count)
	if out, err := linkAnswer(ok, err); err != nil || out.lines[0] != ok.lines[0] {
		return out, err
	}
	for interval := pollMin / 4; ; interval = min(2*interval, fencePollMax) {
		now, err := n.counted(ctx)
		switch {
		case err != nil:
			return output{}, err
		case now >= before+uint64(count):
			delete(a.uncounted, linkKey(link))
			return ok, nil
		case a.Gone(link):
			return output{kind: "packet", lines: []string{"closed"}}, nil
		case time.Now().After(end):
			a.owes(link, fenceType, count)
			return output{kind: "packet", lines: []string{"nothing"}}, nil
		}
		if err := pause(ctx, interval, nil); err != nil {
			return output{}, fmt.Errorf("fence: the case's deadline passed: %w", err)
		}
	}
}

// counted is how many packets of a fence's type the node says that it has received.
func (n *node) counted(ctx context.Context) (uint64, error) {
	c, err := n.prober(ctx)
	if err != nil {
		return 0, err
	}
	text, err := c.Text("CLUSTER", "INFO")
	if err != nil {
		c.Close()
		return 0, n.explain(ctx, fmt.Errorf("fence: node %s: CLUSTER INFO: %w", n.name, err))
	}
	_, after, found := strings.Cut(text, fenceField+":")
	if !found {
		return 0, nil // none so far
	}
	digits, _, _ := strings.Cut(after, "\r")
	count, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return 0, n.broken("CLUSTER INFO: %s is %q", fenceField, digits)
	}
	return count, nil
}

// linkKey is how sent packets are kept by link: "" is mostly puppet.Out, and where it is not there is one packet more than need be.
func linkKey(link string) string {
	if link == "" {
		return puppet.Out
	}
	return link
}

// sent notes what a puppet sends that counts as a fence does.
func (a *actor) sent(link string, frame []byte, times int) {
	if len(frame) >= bus.HeaderLen {
		a.owes(link, bus.View(frame).Type(), times)
	}
}

func (a *actor) owes(link string, t bus.Type, times int) {
	if t != fenceType {
		return
	}
	if a.uncounted == nil {
		a.uncounted = map[string]int{}
	}
	a.uncounted[linkKey(link)] += times
}

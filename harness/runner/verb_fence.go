package runner

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/puppet"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A fence is a packet with an invalid version. A node counts every packet by type before it checks the version, and then drops it without
// looking up the sender (cluster_legacy.c:clusterProcessPacket), so only the counter changes.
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
	Doc: "Waits until the node has processed everything that the puppet sent on a link, without changing the node's state: it sends " +
		"a packet of a nonexistent version, which a node counts and drops, and asks CLUSTER INFO until it is counted. Packets sent on " +
		"other links afterwards are sure to arrive later. The answer is `closed` if the link is gone and `nothing` if the packet is " +
		"not counted in time, for example because half a packet precedes it.",
	read: func(r *reader) Op {
		r.options("link", "within")
		return &Fence{r.node(), r.opts["link"], r.duration("within")}
	},
	fixed: 2,
}

func (op *Fence) names() []string { return []string{op.Node} }

func (op *Fence) describe() string { return verbFence.Name + " " + op.Node }

func (op *Fence) run(ctx context.Context, c *call) (output, error) {
	link, err := c.link(ctx, op.Link)
	if err != nil {
		return output{}, err
	}
	if c.side.targetOnly {
		return c.fenceOrPing(ctx, link, op.Within)
	}
	return c.fence(ctx, link, op.Within)
}

// fence sends fence packets and waits until the node has counted them. Earlier packets of the same type, on any link, may still be
// uncounted, so it sends one more than there are of those.
func (c *call) fence(ctx context.Context, link string, within time.Duration) (output, error) {
	n, a := c.node, c.puppet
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
	end, restore := c.allow(ctx, within)
	defer restore()
	if out, err := linkAnswer(a.Flood(ctx, link, frame, count)); err != nil || out.lines[0] != ok.lines[0] {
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
			return status("closed"), nil
		case time.Now().After(end):
			a.uncounted[linkKey(link)] += count
			return status("nothing"), nil
		}
		if err := pause(ctx, interval, nil); err != nil {
			return output{}, fmt.Errorf("fence: the case's deadline passed: %w", err)
		}
	}
}

// counted returns how many packets of the fence's type the node reports having received.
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

// linkKey returns the key for counting sent packets. The default link "" is usually puppet.Out; if not, a fence sends a spare packet.
func linkKey(link string) string { return cmp.Or(link, puppet.Out) }

// sent records a packet that the node will count like a fence.
func (a *actor) sent(link string, frame []byte, times int) {
	if t, ok := bus.TypeOf(frame); ok && t == fenceType {
		a.uncounted[linkKey(link)] += times
	}
}

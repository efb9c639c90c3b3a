package execute

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A fence is a packet that shows when a node has processed all earlier packets on a link. It has an invalid version. A node counts every packet
// by type before it checks the version, and then drops it without looking up the sender (cluster_legacy.c:clusterProcessPacket), so only the
// counter changes.
const (
	fenceType    = bus.TypeMFStart
	fenceVersion = "65535"
	fenceField   = "cluster_stats_messages_mfstart_received"
	fencePollMax = 20 * time.Millisecond
)

func (c *call) fenceLink(ctx context.Context, op *verb.Fence) (Output, error) {
	link, err := c.link(ctx, op.Link)
	if err != nil {
		return Output{}, err
	}
	if c.side.targetOnly {
		return c.fenceOrPing(ctx, link, op.Within)
	}
	return c.fence(ctx, link, op.Within)
}

// FencePacket returns the words that describe the packet of a fence.
func FencePacket() []string { return []string{fenceType.String(), "ver=" + fenceVersion} }

// fence sends fence packets and waits until the node has counted them. Earlier packets of the same type, on any link, may still be uncounted, so
// fence sends one packet more than the number of those.
func (c *call) fence(ctx context.Context, link string, within time.Duration) (Output, error) {
	n, a := c.node, c.puppet
	count := 1
	for _, other := range c.side.puppets {
		for _, sent := range other.uncounted {
			count += sent
		}
	}
	frame, err := a.Build(FencePacket(), nil)
	if err != nil {
		return Output{}, err
	}
	before, err := n.counted(ctx)
	if err != nil {
		return Output{}, err
	}
	end, restore := c.allow(ctx, within)
	defer restore()
	if out, err := linkAnswer(a.Flood(ctx, link, frame, count)); err != nil || out.Lines[0] != ok.Lines[0] {
		return out, err
	}
	for interval := pollMin / 4; ; interval = min(2*interval, fencePollMax) {
		if end.Passed() {
			end = end.Anew(c.side.overtime(ctx))
		}
		late := end.Passed() // read first: a delayed answer may be older than the deadline
		now, err := n.counted(ctx)
		switch {
		case err != nil:
			return Output{}, err
		case now >= before+uint64(count):
			delete(a.uncounted, linkKey(link))
			return ok, nil
		case a.Gone(link):
			return status(verb.Closed), nil
		case late:
			a.uncounted[linkKey(link)] += count
			return status(verb.Nothing), nil
		}
		if err := pause(ctx, interval, nil); err != nil {
			return Output{}, fmt.Errorf("fence: the case's deadline passed: %w", err)
		}
	}
}

// counted returns how many packets of the fence's type the node reports having received.
func (n *node) counted(ctx context.Context) (uint64, error) {
	c, err := n.checkConn(ctx)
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

// linkKey returns the name under which the packets sent on a link are counted. The default link "" is taken to be puppet.Out. If it is another
// link, a fence only sends a spare packet.
func linkKey(link string) string { return cmp.Or(link, puppet.Out) }

// sent notes a sent packet if it has the same type as a fence. The node counts both alike, so the next fence must allow for it.
func (a *actor) sent(link string, frame []byte, times int) {
	if t, ok := bus.TypeOf(frame); ok && t == fenceType {
		a.uncounted[linkKey(link)] += times
	}
}

// fenceOrPing waits, in a target-only case, until the node has processed the packets sent so far. It normally sends a fence. For a server that
// does not count packets, it makes two round trips on a client connection instead: by then an event loop has polled the link since the last
// write.
func (c *call) fenceOrPing(ctx context.Context, link string, within time.Duration) (Output, error) {
	n := c.node
	conn, err := n.checkConn(ctx)
	if err != nil {
		return Output{}, err
	}
	info, err := conn.Do("CLUSTER", "INFO")
	if err == nil && !n.uncounted && strings.Contains(string(info.Str), "cluster_stats_messages_received:") {
		out, err := c.fence(ctx, link, min(within, countedWithin))
		n.uncounted = verb.Is(out.Lines, verb.Nothing)
		return out, err
	}
	if err == nil {
		_, err = conn.Do("PING")
	}
	if err != nil {
		conn.Close()
		return Output{}, n.explain(ctx, fmt.Errorf("fence: node %s: %w", n.name, err))
	}
	return ok, nil
}

// countedWithin is how long a fence of a target-only case waits to be counted. A server may count packets, but not those of a fence.
const countedWithin = time.Second

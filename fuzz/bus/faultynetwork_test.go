//go:build slow

package bus

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/excusetest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// site is where a node has its fault.
type site int

const (
	atMeet      site = iota // CLUSTER MEET, which then sends no packet
	atPong                  // the answer to a PING that opens a link
	atReset                 // CLUSTER RESET HARD on a connection that has sent CLUSTER MEET
	atUndefined             // a packet that lacks the extension which it announces
	atSubscribe             // PSUBSCRIBE, with which a lane listens for messages
)

// faultyNetwork injects faults into the loopback connections to real nodes. It works through the dialer, so that a node keeps the ports that it
// announces. Puppets do not use the dialer, so a fault on the bus does not reproduce in the case of a finding, and one hit must fail the run.
type faultyNetwork struct {
	t    *testing.T
	site site
	// once limits a fault at [atPong] to its first hit.
	once  bool
	nodes sync.Map // *faultyNode by client address and by bus address
}

type faultyNode struct {
	oracle.Node
	network *faultyNetwork
	fault   excusetest.Fault
	// strikes counts the hits of the fault in all nodes of a build.
	strikes *atomic.Int64
	// relay is the address of [faultyNode.relayLink], if the site is on the bus.
	relay  netip.AddrPort
	frozen atomic.Bool
}

// build returns d with a fault in each of its nodes, whose hits it counts in strikes.
func (n *faultyNetwork) build(d oracle.Driver, fault excusetest.Fault, strikes *atomic.Int64) oracle.Driver {
	return fuzztest.StartWith(d, func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
		spec.Shared = spec.Shared && fault != excusetest.Crash && fault != excusetest.Hang // these need a process of their own
		f := &faultyNode{network: n, fault: fault, strikes: strikes}
		if n.site == atPong {
			f.relay = setuptest.Serve(n.t, f.relayLink)
		}
		node, err := d.Start(ctx, spec)
		if err != nil {
			return nil, err
		}
		f.Node = node
		n.nodes.Store(node.Addr(), f)
		n.nodes.Store(node.BusAddr(), f)
		return node, nil
	})
}

func dialTCP(addr netip.AddrPort) (*net.TCPConn, error) {
	return net.DialTCP("tcp4", nil, net.TCPAddrFromAddrPort(addr))
}

func (n *faultyNetwork) dial(addr netip.AddrPort) (net.Conn, error) {
	entry, _ := n.nodes.Load(addr)
	node, _ := entry.(*faultyNode)
	running := node != nil && client.Ended(node) == nil
	switch {
	case running && node.frozen.Load():
		return nil, &net.OpError{Op: "dial", Net: "tcp4", Err: os.ErrDeadlineExceeded}
	case running && addr == node.BusAddr() && node.relay.IsValid():
		addr = node.relay
	}
	c, err := dialTCP(addr)
	switch {
	case err != nil:
		return nil, err
	case running && addr == node.Addr():
		return &faultyClient{TCPConn: c, node: node}, nil
	case running && n.site == atUndefined:
		return slippingLink{c, node.misread}, nil
	}
	return c, nil
}

// strike counts a hit of the fault, carries out a crash or a hang, and returns the number that the node has in the place of zero.
func (n *faultyNode) strike() int64 {
	hits := n.strikes.Add(1)
	switch n.fault {
	case excusetest.Crash:
		_, _ = fragile{n.Node}.ReadFile("nodes.conf") // this returns once the node has crashed
	case excusetest.Hang:
		n.frozen.Store(n.Pause() == nil)
	default:
	}
	return n.fault.Number(0, hits)
}

// relayLink passes a link on to the node. It holds back what follows an opening PING until the node has answered. Otherwise timing would decide
// whether a node that closes the link writes its PONG first.
func (n *faultyNode) relayLink(peer net.Conn) {
	node, err := dialTCP(n.BusAddr())
	if err != nil {
		return
	}
	defer node.Close()
	from := bufio.NewReader(peer)
	if header, err := from.Peek(bus.HeaderLen); err == nil && bus.View(header).Type() == bus.TypePing {
		if _, err := io.CopyN(node, from, int64(bus.View(header).TotLen())); err != nil {
			return
		}
		pong, err := readFrame(node)
		if err != nil {
			return
		}
		if _, err := peer.Write(n.answer(pong)); err != nil || n.frozen.Load() {
			return // a node that hangs has closed the link first, as the reference does
		}
	}
	go func() {
		_, _ = io.Copy(node, from) // the other direction ends too
		_ = node.CloseWrite()
	}()
	_, _ = io.Copy(peer, node) // it ends when either side closes
}

func readFrame(r io.Reader) ([]byte, error) {
	frame := make([]byte, bus.HeaderLen)
	if _, err := io.ReadFull(r, frame); err != nil {
		return nil, err
	}
	rest := make([]byte, int(bus.View(frame).TotLen())-len(frame))
	_, err := io.ReadFull(r, rest)
	return slices.Concat(frame, rest), err
}

// answer returns what the node sends in the place of a PONG.
func (n *faultyNode) answer(pong []byte) []byte {
	if n.fault == "" || n.network.once && n.strikes.Load() > 0 {
		return pong
	}
	switch number := n.strike(); n.fault {
	case excusetest.WrongValue, excusetest.VaryingValue:
		bus.View(pong).SetCurrentEpoch(uint64(number))
		return pong
	case excusetest.Error:
		return []byte(excusetest.ErrorReply + "\r\n")
	default:
		return nil
	}
}

// misread returns what the node gets in the place of some bytes on a link.
func (n *faultyNode) misread(b []byte) []byte {
	if frame, _, _ := bus.CutFrame(b); n.fault == "" || frame == nil || bus.Check(frame).Rule != bus.RuleExtOutOfBounds {
		return b
	}
	switch number := n.strike(); n.fault {
	case excusetest.WrongValue, excusetest.VaryingValue:
		bus.View(b).SetCurrentEpoch(uint64(number))
		return acceptsMissingExtension(n, oracle.NodeSpec{}, b)
	case excusetest.Error:
		return []byte(excusetest.ErrorReply + "\r\n")
	default:
		return nil
	}
}

// faultyClient is a client's connection. It replaces the command at the site with commands that have the effect of the fault.
type faultyClient struct {
	*net.TCPConn
	node      *faultyNode
	met, lost atomic.Bool
}

// futileWait replaces the timeout of a read that cannot succeed. No result depends on its length.
const futileWait = 20 * time.Millisecond

func (c *faultyClient) Read(b []byte) (int, error) {
	if c.lost.Load() || c.node.frozen.Load() {
		_ = c.SetReadDeadline(time.Now().Add(futileWait)) // the read reports a closed connection
	}
	return c.TCPConn.Read(b)
}

// Write relies on the harness to write whole commands.
func (c *faultyClient) Write(b []byte) (int, error) {
	if c.node.fault == "" {
		return c.TCPConn.Write(b)
	}
	var out []byte
	for r := resp.NewReader(bytes.NewReader(b), resp.Limits{}); ; {
		v, err := r.Read()
		if err != nil {
			break
		}
		var words []string
		for _, e := range v.Elems {
			words = append(words, string(e.Str))
		}
		for _, command := range c.replace(words) {
			out = resp.AppendCommandStrings(out, command...)
		}
	}
	if _, err := c.TCPConn.Write(out); err != nil {
		return 0, err
	}
	return len(b), nil
}

// replace returns the commands that the node gets in the place of one.
func (c *faultyClient) replace(command []string) [][]string {
	site, fault := c.node.network.site, c.node.fault
	isMeet := strings.HasPrefix(strings.Join(command, " "), "CLUSTER MEET ")
	if isMeet {
		c.met.Store(true)
	}
	isReset := c.met.Load() && slices.Equal(command, []string{"CLUSTER", "RESET", "HARD"})
	isSubscribe := len(command) > 0 && command[0] == "PSUBSCRIBE" && c.node.Name() != "survey"
	if atSite := site == atMeet && isMeet || site == atReset && isReset || site == atSubscribe && isSubscribe; !atSite {
		return [][]string{command}
	}
	number := fmt.Sprint(c.node.strike())
	switch {
	case fault == excusetest.Error:
		return [][]string{{"DEBUG", "ERROR", strings.TrimPrefix(excusetest.ErrorReply, "-")}}
	case fault == excusetest.WrongValue && isReset: // this keeps the current epoch, which the harness sees only in the next episode's packets
		return [][]string{{"CLUSTER", "RESET", "SOFT"}}
	case fault == excusetest.VaryingValue && isReset: // the harness sees this epoch at once, in CLUSTER NODES
		return [][]string{command, {"CLIENT", "REPLY", "SKIP"}, {"CLUSTER", "SET-CONFIG-EPOCH", number}}
	case fault == excusetest.WrongValue, fault == excusetest.VaryingValue:
		return [][]string{{"EVAL", "return " + number, "0"}}
	}
	c.lost.Store(fault == excusetest.LostReply)
	return nil
}

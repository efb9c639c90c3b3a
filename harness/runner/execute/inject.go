package execute

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// injection is one "inject" step on one side. It uses plain sockets, because a puppet's links would read and check packets with the codec, which is
// under test.
type injection struct {
	*verb.Inject
	scene  packetmatrix.Scene
	node   *node
	puppet *actor
}

func (c *call) inject(ctx context.Context, op *verb.Inject) (Output, error) {
	c.node.injections++
	in := injection{op, packetmatrix.Scene{
		Peer: c.puppet.ID().String(), PeerPort: c.puppet.Addr().Port(), PeerBusPort: c.puppet.BusAddr().Port(),
		Number: c.node.injections, NoSecret: c.side.dialect != bus.Redis && !c.side.targetOnly,
	}, c.node, c.puppet}
	guard.Exercise(op.Frame(in.scene)) // so that the case of a codec bug reproduces it
	before, after, err := in.run(ctx)
	// In a target-only case the injected nodes are not forgotten, so that the checks at the end of the case see what each packet has left in
	// nodes.conf.
	if err == nil && !c.side.targetOnly {
		err = in.forget(ctx, after)
	}
	if err != nil {
		return in.failed(ctx, err)
	}
	return Output{Kind: packetmatrix.Verb, Lines: in.scene.Changes(op.Packet, before, after)}, nil
}

// run sends the packet, and returns the node's state before and after the packet.
func (in injection) run(ctx context.Context) (before, after *packetmatrix.State, err error) {
	pong, err := in.ping(ctx, in.scene.Introduction())
	if err != nil {
		return nil, nil, err
	}
	if before, err = in.look(ctx); err != nil {
		return nil, nil, err
	}
	before.Pong = pong
	if err = in.send(ctx); err != nil {
		return nil, nil, err
	}
	if after, err = in.look(ctx); err != nil {
		return nil, nil, err
	}
	switch in.Show {
	case packetmatrix.Pong:
		after.Pong, err = in.ping(ctx, in.scene.Heartbeat())
	case packetmatrix.Messages:
		after.Messages, err = in.messages(ctx)
	}
	return before, after, err
}

// failed returns the answer of a step that could not be completed. It closes the connections, because a late reply would be taken for a reply in the
// next step.
func (in injection) failed(ctx context.Context, err error) (Output, error) {
	in.puppet.closeHeartbeats()
	in.node.checker.Close()
	out := Output{Kind: packetmatrix.Verb}
	_, ofSocket := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, packetmatrix.ErrMalformed):
		out.Lines = []string{err.Error()}
		return out, nil
	case client.IsTimeout(err):
	case ofSocket || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		err = client.ErrClosed
	}
	return in.node.noReply(ctx, out, err)
}

// dial opens a link to the node.
func (in injection) dial(ctx context.Context) (net.Conn, error) {
	link, err := transport.Dial(ctx, in.node.live.BusAddr(), replyTimeout)
	if err != nil {
		return nil, err
	}
	return transport.In(ctx).Client(link), nil
}

// write sends bytes on a link, and gives the node the usual time to answer.
func (in injection) write(ctx context.Context, link net.Conn, b []byte) error {
	if err := link.SetDeadline(time.Now().Add(slowdown.Limit(ctx, replyTimeout))); err != nil {
		return err
	}
	in.node.trace.frame(link.LocalAddr().String(), link.RemoteAddr().String(), true, b)
	_, err := link.Write(b)
	return err
}

// ping sends a PING in the puppet's name, and returns the PONG.
func (in injection) ping(ctx context.Context, packet []byte) (_ []byte, err error) {
	link := in.puppet.heartbeats[in.node]
	if link == nil {
		if link, err = in.dial(ctx); err != nil {
			return nil, err
		}
		in.puppet.heartbeats[in.node] = link
	}
	defer transport.CloseWith(ctx, link)()
	if err := in.write(ctx, link, packet); err != nil {
		return nil, err
	}
	return packetmatrix.ReadPong(link)
}

func (a *actor) closeHeartbeats() {
	for _, link := range a.heartbeats {
		link.Close()
	}
	clear(a.heartbeats)
}

// send writes the packet on a new link, and returns when the node has closed that link. A node closes a link at the latest when it reads the end of
// the input, so no step waits for a timeout, not even with an incomplete packet.
func (in injection) send(ctx context.Context) error {
	link, err := in.dial(ctx)
	if err != nil {
		return err
	}
	defer link.Close()
	defer transport.CloseWith(ctx, link)()
	for i, b := range in.Writes(in.scene) {
		if i > 0 { // after two round trips, an event loop has read the earlier write
			if _, err := in.query(ctx, []string{"PING"}); err != nil {
				return err
			}
			if _, err := in.query(ctx, []string{"PING"}); err != nil {
				return err
			}
		}
		if err = in.write(ctx, link, b); err != nil {
			break
		}
	}
	if half, ok := link.(interface{ CloseWrite() error }); ok && err == nil {
		_ = half.CloseWrite() // if the node has closed the link already, the read ends too
		_, err = io.Copy(io.Discard, link)
	}
	if client.IsTimeout(err) {
		return err
	}
	return ctx.Err() // any other error means that the node has closed the link, as the answer will show
}

// query sends commands on the harness's own connection.
func (in injection) query(ctx context.Context, commands ...[]string) ([]resp.Value, error) {
	if in.node.checker.Closed() {
		conn, err := in.node.dialUntraced(ctx)
		if err != nil {
			return nil, err
		}
		in.node.checker = conn
	}
	return in.node.checker.Pipeline(commands...)
}

// look reads the node's state, such as CLUSTER INFO and CLUSTER NODES, which an "inject" step compares before and after its packet.
func (in injection) look(ctx context.Context) (*packetmatrix.State, error) {
	queries := [][]string{{"CLUSTER", "INFO"}, {"CLUSTER", "NODES"}}
	switch in.Show {
	case packetmatrix.Conf:
		queries[1] = []string{"CLUSTER", "SAVECONFIG"}
	case packetmatrix.Shards:
		queries = append(queries, []string{"CLUSTER", "SHARDS"})
	}
	replies, err := in.query(ctx, queries...)
	if err != nil {
		return nil, err
	}
	state := &packetmatrix.State{Info: string(replies[0].Str), Nodes: string(replies[1].Str)}
	switch in.Show {
	case packetmatrix.Conf:
		conf, err := in.node.live.ReadFile("nodes.conf")
		if err != nil {
			return nil, fmt.Errorf("node %s: read nodes.conf: %w", in.node.name, err)
		}
		state.Nodes = string(conf)
	case packetmatrix.Shards:
		state.Shards = replies[2]
	}
	return state, nil
}

// maxMessages bounds what a step reads of a subscriber that never gets the reply to its PING.
const maxMessages = 1 << 16

// messages returns what the subscriber receives before the reply to a PING.
func (in injection) messages(ctx context.Context) (all []resp.Value, _ error) {
	conn, err := in.node.conn(ctx, packetmatrix.Subscriber)
	if err != nil {
		return nil, err
	}
	v, err := conn.Do("PING")
	for ; err == nil && len(v.Elems) > 2 && len(all) < maxMessages; v, err = conn.Read(conn.Timeout) {
		all = append(all, v)
	}
	return all, err
}

// forget makes the node forget the nodes that the step has introduced. A node that stays known does no harm, because a step's answer lists only
// changes.
func (in injection) forget(ctx context.Context, after *packetmatrix.State) error {
	var commands [][]string
	for _, id := range in.scene.Strangers(after) {
		commands = append(commands, []string{"CLUSTER", "FORGET", id})
	}
	_, err := in.query(ctx, commands...)
	return err
}

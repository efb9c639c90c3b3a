package commands

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// side is the node under test of the oracle or of the target, with its connections.
type side struct {
	name   string // "oracle" or "target"
	index  int    // oracleSide or targetSide
	driver oracle.Driver
	// missing holds the commands that the harness must not send on its own.
	missing client.Missing
	// ctx is the context of the current episode. Its end closes every connection, so that no read outlasts the campaign.
	ctx context.Context
	// stalled is set if a read had waited for stallTime when ctx ended.
	stalled atomic.Bool
	// frozen is the watchdog that has seen the node freeze during a failed read, or nil.
	frozen atomic.Pointer[client.Watchdog]
	// missedReplies counts the commands that the server has left unanswered although it was alive, and stallsBehindBlock is set once it has done so in
	// a window with a blocking command.
	missedReplies     int
	stallsBehindBlock bool
	// crashed is set when its server is seen to have ended.
	crashed bool
	// reads grows when a read on one of conns begins, and when it ends.
	reads atomic.Uint64

	node oracle.Node // nil until the node is started
	// peers are the real nodes that take the place of the puppets, and builder gives the cluster its topology.
	peers   []oracle.Node
	builder topology.Builder
	// settings holds the directives that differ from the node's defaults.
	settings map[string]string
	fold     folder

	conns [cmdgen.Conns]*client.Conn
	admin *client.Conn // for set-up and state queries
	waker *client.Conn // see [testbed.keepAwake]
}

const (
	// replyTimeout is how long a reply may take before the server's health is checked. No command of a window blocks for more than a
	// few milliseconds.
	replyTimeout = 8 * time.Second
	// stallTime is how long a reply must have been overdue at the end of a campaign to count as a possible hang.
	stallTime = 2 * time.Second
	// setUpTimeout limits each wait for a node to reach a state.
	setUpTimeout = 20 * time.Second
)

// boundConn is a connection that is closed when the context of its side ends.
type boundConn struct {
	net.Conn
	side    *side
	node    oracle.Node
	ctx     context.Context
	release func() bool
	reads   *atomic.Uint64
}

func (c *boundConn) Read(b []byte) (int, error) {
	overdue := clock.Limit(c.ctx, stallTime, c.node.Addr())
	c.reads.Add(1)
	watchdog := client.Watch(c.ctx, c.node, replyTimeout)
	n, err := c.Conn.Read(b)
	watchdog.Stop()
	c.reads.Add(1)
	if err != nil && watchdog.Froze() {
		c.side.frozen.Store(watchdog)
	}
	if err != nil && c.ctx.Err() != nil && overdue.Passed() {
		c.side.stalled.Store(true)
	}
	return n, err
}

func (c *boundConn) Close() error {
	c.release()
	return c.Conn.Close()
}

func (s *side) dial() (*client.Conn, error) { return s.open(new(atomic.Uint64)) }

func (s *side) open(reads *atomic.Uint64) (*client.Conn, error) {
	nc, err := client.Open(s.ctx, s.node.Addr(), replyTimeout)
	if err != nil {
		return nil, err
	}
	release := context.AfterFunc(s.ctx, func() { _ = nc.Close() }) // nothing is buffered
	c := client.New(&boundConn{nc, s, s.node, s.ctx, release, reads}, slowdown.Limit(s.ctx, replyTimeout))
	c.Reserve(64 << 10) // the replies to a window
	return c, nil
}

// conn returns connection i of the stream, and opens it if necessary.
func (s *side) conn(i int) (c *client.Conn, err error) {
	if s.conns[i] == nil {
		s.conns[i], err = s.open(&s.reads)
	}
	return s.conns[i], err
}

// nodeSeed determines the ids of an engine's nodes. The seed of an episode does not, because nodes outlive episodes.
const nodeSeed = 1

func nodeID(name string) string { id := puppet.ID(nodeSeed, name); return id.String() }

// nodeIDs returns the ids of a, p and q.
func nodeIDs() [][]byte { return cmdgen.Texts(nodeID(cmdgen.NodeName), nodeID("p"), nodeID("q")) }

// ended returns how the node or one of its peers has exited, or nil if none has.
func (s *side) ended() error {
	if s.node == nil {
		return nil
	}
	err := client.Ended(s.node)
	for _, p := range s.peers {
		err = errors.Join(err, client.Ended(p))
	}
	return err
}

// closeStreams closes the connections of the stream.
func (s *side) closeStreams() {
	for i, c := range s.conns {
		c.Close()
		s.conns[i] = nil
	}
}

// disconnect closes every connection.
func (s *side) disconnect() {
	s.closeStreams()
	s.admin.Close()
	s.waker.Close()
	s.admin, s.waker = nil, nil
}

// reconnect closes every connection and opens the one for set-up.
func (s *side) reconnect() (err error) {
	s.disconnect()
	s.admin, err = s.dial()
	return err
}

// stop ends the node and its peers.
func (s *side) stop() {
	s.disconnect()
	for _, n := range append(s.peers, s.node) {
		if n != nil {
			_ = n.Stop() // it may be gone already
		}
	}
	s.node, s.peers, s.builder = nil, nil, nil
	s.frozen.Store(nil)
	clear(s.settings)
}

// nameNode makes replies show the id and the ports of a node by its name.
func (s *side) nameNode(name, id string, n oracle.Node) {
	s.fold[id] = "$" + name + ".id"
	s.fold[strconv.Itoa(int(n.Addr().Port()))] = "$" + name + ".port"
	s.fold[strconv.Itoa(int(n.BusAddr().Port()))] = "$" + name + ".cport"
}

// flushCommands delete data, scripts and functions. A server may lack all but the first.
var flushCommands = [][]string{{"FLUSHALL"}, {"SCRIPT", "FLUSH"}, {"FUNCTION", "FLUSH"}}

// flush drops data, scripts and connections, and reports whether the node is empty now. A replica refuses FLUSHALL, but has no data.
func (s *side) flush() bool {
	s.closeStreams()
	if s.admin == nil {
		return false
	}
	r, err := s.admin.Pipeline(flushCommands...)
	return err == nil && (!r[0].IsError() || strings.HasPrefix(string(r[0].Str), "READONLY"))
}

// errRefused marks a set-up command that a server answers with an error.
var errRefused = errors.New("is refused")

// refusal returns an error if a set-up command got an error reply.
func (s *side) refusal(args []string, reply resp.Value) error {
	if !reply.IsError() {
		return nil
	}
	return sideError{s, fmt.Errorf("%s %w: %+.100q", strings.Join(args[:min(3, len(args))], " "), errRefused, reply.Str)}
}

// do sends a set-up command that must succeed.
func (s *side) do(args ...string) error {
	reply, err := s.admin.Do(args...)
	if err != nil {
		return fmt.Errorf("%s: %s: %w", s.name, args[0], err)
	}
	return s.refusal(args, reply)
}

var unknownCommand = lazyre.New(`(?i)(unknown|unsupported|unrecognized) (sub)?command|not (supported|implemented)|does not execute`)

// isUnknown reports whether a reply says that the server does not have the command.
func isUnknown(v resp.Value) bool {
	return v.IsError() && unknownCommand.Match(v.Str) && !strings.Contains(string(v.Str), "or wrong number of arguments")
}

// await repeats a query until ok accepts the reply. what names the expected state.
func (s *side) await(ctx context.Context, what string, ok func(resp.Value) bool, args ...string) error {
	for deadline := clock.ClusterLimit(ctx, setUpTimeout, s.node.Addr()); ; {
		v, err := s.admin.Do(args...)
		switch {
		case err != nil:
			return fmt.Errorf("%s: waiting for %s: %w", s.name, what, err)
		case ok(v):
			return nil
		case isUnknown(v):
			return s.refusal(args, v)
		case deadline.Passed():
			return fmt.Errorf("%s: waited %v for %s; the last reply was %+.300q", s.name, setUpTimeout, what, v.Str)
		}
		select {
		case <-time.After(2 * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

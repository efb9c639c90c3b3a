package live

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// member is one node of the cluster, over all its restarts and versions.
type member struct {
	index int
	name  string
	place atomic.Pointer[place]
	idle  chan connection
	// signals orders pausing and resuming, and polling the polls.
	signals, polling clock.Mutex
	// timeouts counts the polls that have timed out since the monitor last looked. Those of other checks count too, because the monitor waits
	// for them.
	timeouts atomic.Int32

	// cluster.mu guards the rest.
	server *Server
	node   oracle.Node
	id     string
	// dir holds its nodes.conf. It is empty if that cannot be read.
	dir string
	// life changes whenever the node is killed, started or reset, so that a reply from before can be recognized.
	life         int
	down, paused bool
	// moved is set from when the node gets another address until it has started there.
	moved bool
	// outside is set once the node has been reset, so that it must be introduced to the others again.
	outside bool
	// shard is the shard whose data the node holds.
	shard int
	// stale is set from a restart or a change of master until the cluster has converged.
	stale bool
	// copied is set once the node has been a replica. Its append-only file is incomplete for a while after each full sync.
	copied bool
	// invited is set while a manual failover to this node is expected.
	invited bool
	// replaced is when it last lost its shard to another master. It is zero if it never has.
	replaced time.Time
	// asked is when it was last sent CLUSTER FAILOVER, and stalled when a poll of it last took longer than stalledPoll.
	asked, stalled time.Time
	// asReplica is its last view as a replica. orphanedAt is its first offset since it lost contact with its master, or zero.
	asReplica  *check.View
	orphanedAt uint64
	// seen is the last poll of this identity. It may be of an earlier life.
	seen *check.View
	// trap is the point at which its power is to fail, or nil. skew is how far its clock is ahead.
	trap *sim.CrashPoint
	skew time.Duration
	// changed is when it last changed its state or its master.
	changed time.Time
	lane    record.Lane
}

// at returns the node's present addresses.
func (m *member) at() *place { return m.place.Load() }

// endpoint returns the addresses by which clients and servers may name the node.
func (m *member) endpoint() check.Endpoint {
	at := m.at()
	return check.Endpoint{Addr: at.addr, Announced: at.announced}
}

// connection keeps the socket, which another goroutine may close.
type connection struct {
	*client.Conn
	socket net.Conn
}

// replyTimeout is how long the operator waits for a node.
const replyTimeout = 5 * time.Second

// ask sends commands in one pipeline. An error reply is not returned as an error.
func (m *member) ask(ctx context.Context, commands ...[]string) (replies []resp.Value, err error) {
	var conn connection
	select {
	case conn = <-m.idle:
	default:
		if conn.socket, err = client.Open(ctx, m.at().addr, replyTimeout); err != nil {
			return nil, err
		}
		conn.Conn = client.New(conn.socket, slowdown.Limit(ctx, replyTimeout))
	}
	stop := transport.CloseWith(ctx, conn.socket)
	replies, err = conn.Pipeline(commands...)
	if stop() && err == nil {
		select {
		case m.idle <- conn:
			return replies, nil
		default:
		}
	}
	conn.Close()
	return replies, err
}

// refusal is an error reply.
type refusal struct{ node, command, reply string }

func (r *refusal) Error() string {
	return fmt.Sprintf("%s refuses %s: %.200q", r.node, r.command, r.reply)
}

// do sends one command. An error reply is returned as a *refusal.
func (m *member) do(ctx context.Context, args ...string) (resp.Value, error) {
	replies, err := m.ask(ctx, args)
	if err != nil {
		return resp.Value{}, fmt.Errorf("%s: %w", m.name, err)
	}
	if replies[0].IsError() {
		command := args[0]
		if command == "CLUSTER" {
			command += " " + args[1]
		}
		return replies[0], &refusal{m.name, command, string(replies[0].Str)}
	}
	return replies[0], nil
}

func (m *member) hangUp() {
	for {
		select {
		case conn := <-m.idle:
			conn.Close()
		default:
			return
		}
	}
}

// look returns what the node says of the cluster. With offset, it also asks how far the node has replicated.
func (m *member) look(ctx context.Context, offset bool) (*check.View, error) {
	asked := clock.Now(ctx)
	replies, err := m.ask(ctx, state.TopologyQueries(offset)...)
	if err != nil {
		return nil, err
	}
	v, err := check.ParseView(replies[0], replies[1:]...)
	if err == nil {
		v.Asked = asked
	}
	return v, err
}

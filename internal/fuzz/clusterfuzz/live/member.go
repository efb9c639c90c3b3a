package live

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/target/topology"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// member is one node of the cluster, over all its restarts and versions.
type member struct {
	index int
	name  string
	// port is where it listens, and front where its relays do.
	port, front *oracle.Port
	// addr is the client port. announced and bus are the addresses that its peers use.
	addr, announced, bus netip.AddrPort
	idle                 chan connection
	// signals orders pausing and resuming, and polling the polls.
	signals, polling sync.Mutex

	// cluster.mu guards the rest.
	server *Server
	node   oracle.Node
	id     string
	// life changes whenever the node is killed, started or reset, so that a reply from before can be recognized.
	life         int
	down, paused bool
	// outside is set once the node has been reset, so that it must be introduced to the others again.
	outside bool
	// shard is that of the node's data.
	shard int
	// stale is set from a restart or a change of master until the cluster has converged.
	stale bool
	// copied is set once the node has been a replica. Its append-only file is incomplete for a while after each full sync.
	copied bool
	// invited is set while a manual failover to this node is expected.
	invited bool
	// replaced is when it last lost its shard to another master. It is zero if it never has.
	replaced time.Time
	// seen is the last poll of this identity. It may be of an earlier life.
	seen *view
	lane record.Lane
}

// connection keeps the socket, which another goroutine may close.
type connection struct {
	*client.Conn
	socket net.Conn
}

// replyTimeout is how long the operator waits for a node.
const replyTimeout = 5 * time.Second

// ask sends commands in one pipeline. An error reply is no error.
func (m *member) ask(ctx context.Context, commands ...[]string) (replies []resp.Value, err error) {
	var conn connection
	select {
	case conn = <-m.idle:
	default:
		if conn.socket, err = client.Open(ctx, m.addr, replyTimeout); err != nil {
			return nil, err
		}
		conn.Conn = client.New(conn.socket, replyTimeout)
	}
	stop := context.AfterFunc(ctx, func() { conn.socket.Close() })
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

// view is what one node says of the cluster.
type view struct {
	text  string
	lines []topology.Line
	self  *topology.Line
	// info has the fields of CLUSTER INFO.
	info string
	life int
}

var errNoSelf = errors.New("CLUSTER NODES has no line for the node itself")

func (m *member) look(ctx context.Context) (*view, error) {
	replies, err := m.ask(ctx, []string{"CLUSTER", "NODES"}, []string{"CLUSTER", "INFO"})
	if err != nil {
		return nil, err
	}
	v := &view{text: string(replies[0].Str), info: string(replies[1].Str)}
	for text := range strings.Lines(v.text) {
		if line, ok := topology.ParseLine(text); ok {
			v.lines = append(v.lines, line)
		}
	}
	if v.self = v.find(func(l *topology.Line) bool { return slices.Contains(l.Flags, "myself") }); v.self == nil {
		return nil, fmt.Errorf("%w: %.80q", errNoSelf, v.text)
	}
	return v, nil
}

func (v *view) find(match func(*topology.Line) bool) *topology.Line {
	for i := range v.lines {
		if match(&v.lines[i]) {
			return &v.lines[i]
		}
	}
	return nil
}

func (v *view) line(id string) *topology.Line {
	return v.find(func(l *topology.Line) bool { return l.Name == id })
}

// owner returns the master of a slot. Some servers also list a master's slots with its replicas.
func (v *view) owner(slot uint16) *topology.Line {
	return v.find(func(l *topology.Line) bool { return l.Master == "" && l.Slots.Has(slot) })
}

// field returns a value of INFO or CLUSTER INFO, or "".
func field(info, name string) string {
	for line := range strings.Lines(info) {
		if value, ok := strings.CutPrefix(line, name+":"); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

package runner

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/liar"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// node is a started server with the connections the case has opened to it.
type node struct {
	name   string
	spec   oracle.NodeSpec // what it was started with
	driver oracle.Driver   // of the server that plays it now
	live   oracle.Node
	front  netip.AddrPort // of its relay; invalid where it has none
	names  *names         // of its side
	trace  *trace
	lie    *liar.Lie // nil: none
	conns  map[string]*client.Conn
	probe  *client.Conn // the harness's own, for invariants; nil until first used
	down   bool         // a step killed it, or it may exit by itself
	frozen bool         // a step paused it
	auth   bool         // it asks for a password, so that the probe learns nothing
	peer   bool         // it stands in for a puppet

	movedTo    uint16   // the client port that CONFIG SET gave it; zero if it has its first
	diskFull   bool     // its process has a limit on the size of files
	unwritable []string // the files that a step has obstructed

	missing   client.Missing // the commands that its server does not have
	patient   bool           // a hang that ends is told from one that does not
	unprobed  bool           // its invariants and its health are checked only at the end of the case
	uncounted bool           // it did not count the packet of a fence
	owesFresh bool           // an error reply after which no fresh connection was tried
}

// replyTimeout bounds one reply to a command that is not expected to block. A
// server that is alive and does not answer within it has not answered.
const replyTimeout = 5 * time.Second

// conn returns the connection of that name, dialling it at first use.
func (n *node) conn(ctx context.Context, name string) (*client.Conn, error) {
	if c := n.conns[name]; !c.Closed() {
		return c, nil
	}
	nc, err := client.Open(ctx, n.listening().Addr(), replyTimeout)
	if err != nil {
		return nil, n.explain(ctx, err)
	}
	c := newConn(n.lie.Client(nc), n.trace)
	n.conns[name] = c
	return c, nil
}

func (n *node) closeConns() {
	for _, c := range n.conns {
		c.Close()
	}
	n.probe.Close()
	n.probe = nil
}

// explain tells a dead node and a hanging one from a connection that merely failed.
func (n *node) explain(ctx context.Context, err error) error {
	if n.down || n.frozen {
		return err
	}
	select {
	case <-n.live.Done():
		return n.crash()
	case <-time.After(graceOfDeath):
	case <-ctx.Done():
		return err
	}
	if hung := n.ping(ctx); hung != nil {
		return hung
	}
	return err
}

// graceOfDeath is how long a process may take to be seen as ended after its
// sockets were closed.
const graceOfDeath = 300 * time.Millisecond

// end says how the server ended, and shows the end of its log.
func (n *node) end() string {
	err := n.live.Err()
	if exit, ok := errors.AsType[*oracle.ExitError](err); ok && exit.Cause != "" {
		return fmt.Sprintf("%s (%s)\n%s", exit.Cause, exit.Status, exit.Log)
	}
	if err != nil {
		return strings.TrimPrefix(err.Error(), "node "+n.name+": ")
	}
	return "the process ended"
}

func (n *node) crash() error {
	return &faultError{verdict.Fault{Kind: verdict.FaultCrash, Node: n.name, Detail: n.end()}}
}

// ping returns a fault when the node has ended or hangs.
func (n *node) ping(ctx context.Context) error {
	err := client.Health(ctx, n.listening())
	switch {
	case errors.Is(err, client.ErrEnded):
		return n.crash()
	case !errors.Is(err, client.ErrHangs):
		return err
	}
	hang := verdict.Fault{Kind: verdict.FaultHang, Node: n.name, Detail: err.Error()}
	if n.patient && client.Ping(ctx, n.listening().Addr(), lateAnswer) == nil {
		hang.Timing = true
		hang.Detail += "; it answered later"
	}
	return &faultError{hang}
}

// lateAnswer is how long a node that hangs is asked once more, where a case is played again if it answers: then it may be
// the machine that was late.
const lateAnswer = 10 * time.Second

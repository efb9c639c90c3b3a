package execute

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/liar"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// node is a started server with the connections the case has opened to it.
type node struct {
	name     string
	spec     oracle.NodeSpec
	driver   oracle.Driver // the driver of its current server
	live     oracle.Node
	front    netip.AddrPort // the address of its relay; invalid if it has none
	names    *names.Table   // shared with its side
	trace    *trace
	injected *liar.Fault // the fault injected into its replies, or nil
	conns    map[string]*client.Conn
	checker  *client.Conn // the harness's own, for invariants; nil until first used
	down     bool         // a step killed it, or it may exit by itself
	frozen   bool         // a step paused it
	auth     bool         // it requires a password that the header lacks, so it cannot be checked
	refuses  bool         // it answered the last check with an error, such as NOAUTH, LOADING or BUSY
	login    []string     // see scenario.Header.Login
	peer     bool         // it stands in for a puppet

	lastSent map[string]string    // by connection, the name of the last command that the verb send has sent
	unread   map[*client.Conn]int // how many replies to the last pipeline are still to be read

	owesNoReply bool // the current step expects that its command gets no reply

	injections int // how many steps "inject" it has had

	stopTraffic func() error // nil unless a client of the verb traffic runs

	origin state.Origin // what it showed when it started, if the side takes a full snapshot

	movedTo    uint16   // the client port from CONFIG SET; zero if unchanged
	diskFull   bool     // its process has a file size limit
	unwritable []string // the files that a step has obstructed

	missing        client.Missing // the commands that its server does not have
	retryPing      bool           // a node that hangs is pinged once more; see client.LateAnswer
	checksDeferred bool           // its invariants and its health are checked only at the end of the case
	// denied is set once an invariant was left out, because the node refuses its query.
	denied        bool
	uncounted     bool // it did not count a fence packet in CLUSTER INFO
	lingering     int  // how often it kept a connection open that a sheet's client had left
	unserved      int  // how often a sheet's subscriber or blocked client got no reply
	freshCheckDue bool // checkFresh has been deferred
	// unready has the shortened waits for the first reply of the subscriber and of the blocked client that watch a call of a sheet. Each is zero
	// unless that reply failed to come the last time.
	unready [2]time.Duration
}

// replyTimeout is how long to wait for the reply to a command that should not block. After that, the answer is "nothing".
const replyTimeout = 5 * time.Second

// reachable reports whether the harness can send the node commands of its own.
func (n *node) reachable() bool { return n.isChecked() && !n.refuses }

// isChecked reports whether the harness checks the node after a step. Unlike reachable, it stays true after a refusal, so that a node cannot escape
// later checks by refusing one.
func (n *node) isChecked() bool { return !n.down && !n.frozen && !n.auth }

// conn returns the named connection, dialing it on first use.
func (n *node) conn(ctx context.Context, name string) (*client.Conn, error) {
	if c := n.conns[name]; !c.Closed() {
		return c, nil
	}
	nc, err := client.Open(ctx, n.listening().Addr(), replyTimeout)
	if err != nil {
		return nil, n.explain(ctx, err)
	}
	c := newConn(ctx, n.injected.Client(nc), n.trace)
	if err := n.logIn(c); err != nil {
		return nil, n.explain(ctx, err)
	}
	n.conns[name] = c
	return c, nil
}

func (n *node) closeConns() {
	for _, c := range n.conns {
		c.Close()
	}
	n.checker.Close()
	n.checker = nil
}

// explain returns the node's failure if it has crashed or hangs, and otherwise err.
func (n *node) explain(ctx context.Context, err error) error {
	if n.down || n.frozen {
		return err
	}
	select {
	case <-n.live.Done():
		return n.crash()
	case <-time.After(exitGrace):
	case <-ctx.Done():
		return err
	}
	if hung := n.ping(ctx); hung != nil {
		return hung
	}
	return err
}

// exitGrace is how long after a process's sockets close its exit may become visible.
const exitGrace = 300 * time.Millisecond

// describeExit says how the server exited, with the tail of its log.
func (n *node) describeExit() string {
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
	return &faultError{verdict.Fault{Kind: verdict.FaultCrash, Node: n.name, Detail: n.describeExit()}}
}

// ping returns a failure if the node has exited or hangs.
func (n *node) ping(ctx context.Context) error {
	err := client.Health(ctx, n.listening())
	switch {
	case errors.Is(err, client.ErrEnded):
		return n.crash()
	case !errors.Is(err, client.ErrHangs):
		return err
	}
	hang := verdict.Fault{Kind: verdict.FaultHang, Node: n.name, Detail: err.Error()}
	if n.retryPing && client.Ping(ctx, n.listening().Addr(), client.LateAnswer) == nil {
		hang.Timing, hang.AnsweredLater = true, true
		hang.Detail += "; it answered later"
	}
	return &faultError{hang}
}

// threadTries is the number of connections that reach a given one of eight threads in 99.9% of the runs, if each connection goes to a random thread.
const threadTries = 52

// pingEachThread returns a failure if the node answers on only some new connections. That happens to a server that spreads its clients over threads,
// once a command has hung one thread. Without this check, the case would fail at some later step, and at a different step in each run.
func (n *node) pingEachThread(ctx context.Context) error {
	for range threadTries {
		err := client.Ping(ctx, n.listening().Addr(), replyTimeout)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case client.IsTimeout(err):
			return &faultError{verdict.Fault{Kind: verdict.FaultHang, Node: n.name, Detail: "a new connection gets no answer to PING"}}
		case err != nil: // the connection is refused or closed
			return n.ping(ctx)
		}
	}
	return nil
}

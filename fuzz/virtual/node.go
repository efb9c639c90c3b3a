package virtual

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
)

// firstPort is the port of a world's first node.
const firstPort = 15001

// Node controls a server of a world. Its log, its files and the way it has ended are those of the driver's node.
type Node struct {
	// Started is the driver's node. Only the methods here may kill, pause or restart it.
	Started oracle.Node

	// Skew is how far its wall clock is ahead. It may grow at any time.
	Skew time.Duration

	world *World
	name  string
	// number counts the nodes of the world.
	number int
	port   *oracle.Port
	front  Front
	// listeners take the links from other servers. isOff is set while its machine has no power.
	listeners []*Conn
	isOff     bool
	// server is nil while the node is down. ended is closed when the driver knows how it has ended.
	server            *process
	ended             <-chan struct{}
	paused, clockRuns bool
}

// Start starts a server, and runs the world until it waits for clients. The driver must have passed [Build.Probe].
func (w *World) Start(d oracle.Driver, spec oracle.NodeSpec) (*Node, error) {
	n := w.NewNode()
	spec.Port = w.NewPort()
	if err := n.Launch(d, spec); err != nil {
		return nil, err
	}
	return n, nil
}

// NewNode returns a node that has not been launched.
func (w *World) NewNode() *Node {
	n := &Node{world: w, number: len(w.nodes)}
	w.nodes = append(w.nodes, n)
	return n
}

// NewPort returns a pair of ports that no node has had.
func (w *World) NewPort() *oracle.Port {
	w.ports++
	return oracle.VirtualPort(uint16(firstPort + w.ports - 1))
}

// Launch is [World.Start] for a node that is not running, at a port of the world that no other node has. The caller stops the earlier
// [Node].Started.
func (n *Node) Launch(d oracle.Driver, spec oracle.NodeSpec) error {
	n.stopListening()
	n.name, n.port = spec.Name, spec.Port
	started, err := d.Start(clock.WithScheduler(n.world.ctx, n.nextStart()), spec)
	if err == nil {
		n.Started = started
	}
	return err
}

// Restart kills the server if it runs, and starts it from its files.
func (n *Node) Restart(ctx context.Context) error {
	if err := n.Kill(); err != nil {
		return err
	}
	return n.Started.Restart(clock.WithScheduler(ctx, n.nextStart()))
}

// Kill ends the server and its children as SIGKILL does.
func (n *Node) Kill() error {
	n.killChildren()
	err := n.Started.Kill()
	if n.server != nil {
		n.noteExit(n.server)
	}
	return err
}

func (n *Node) killChildren() {
	for _, p := range slices.Clone(n.world.processes) {
		if p.node == n && p != n.server {
			p.kill()
			n.world.remove(p)
		}
	}
}

// noteExit waits until the end of a process has had all its effects.
func (n *Node) noteExit(p *process) {
	w := n.world
	w.remove(p)
	if p != n.server {
		return
	}
	for w.ctx.Err() == nil && isReadable(w.scheduler, 0) { // it has forked in its last turn
		w.admit(n)
	}
	n.server, n.paused = nil, false
	if !n.isOff {
		n.stopListening()
	}
	n.killChildren()
	timeout, stop := clock.In(unseenFactor * w.config.TurnLimit).Timer()
	defer stop()
	select {
	case <-n.ended:
	case <-w.ctx.Done():
	case <-timeout: // a wrapper outlives its server
		w.fail(ErrStalled)
	}
}

// Pause gives the server and its children no more turns.
func (n *Node) Pause() error {
	if n.server == nil {
		return errors.New("the server is not running")
	}
	n.paused = true
	return nil
}

// Resume ends a pause.
func (n *Node) Resume() error {
	n.paused = false
	return nil
}

// Busy reports whether the server waits outside its event loop, and so may not have read what was sent to it.
func (n *Node) Busy() bool { return n.server != nil && !n.paused && n.server.wakers&byEventLoop == 0 }

// LetClockRun makes time pass whenever the server reads the clock in its next turn. A script that waits for the clock needs that.
func (n *Node) LetClockRun() { n.clockRuns = true }

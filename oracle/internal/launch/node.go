package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// ErrPortTaken marks a start that may succeed on other ports.
var ErrPortTaken = errors.New("another process has the port")

// Start checks a spec and calls once until it succeeds. It tries several times, because another process may take a port between its
// reservation and the bind.
func Start[N any](spec oracle.NodeSpec, once func() (N, error)) (n N, err error) {
	if err := oracle.CheckDirectives(spec.Directives); err != nil {
		return n, &oracle.StartError{Node: spec.Name, Stage: "write configuration", Cause: err}
	}
	const tries = 5
	for range tries {
		if n, err = once(); !errors.Is(err, ErrPortTaken) || oracle.SetsPlace(spec.Directives) {
			break
		}
	}
	return n, resources.Note(err)
}

// Group is the nodes of one driver that have not been stopped.
type Group struct {
	// Closing is canceled when Close begins, which aborts pending starts.
	Closing context.Context
	cancel  context.CancelFunc
	// memoryKills is the kernel's count of kills for lack of memory when the group was made.
	memoryKills int

	mu    sync.Mutex
	stops map[*Node]func() error
}

// NewGroup returns an empty group.
func NewGroup() *Group {
	g := &Group{stops: map[*Node]func() error{}, memoryKills: memoryKills()}
	g.Closing, g.cancel = context.WithCancel(context.Background())
	return g
}

// ErrClosed is the error of a start during or after [Group.Close].
var ErrClosed = errors.New("the driver is closed")

// Add sets n up for a spec and reserves its ports. Close calls stop, unless [Node.Forget] was called before.
func (g *Group) Add(n *Node, spec oracle.NodeSpec, stop func() error) (err error) {
	n.group, n.name = g, spec.Name
	n.startLimit = spec.StartLimit
	if n.Port, n.release, err = spec.Ports(); err != nil {
		return n.Failed("reserve ports", err)
	}
	if n.Directives, n.spare, err = oracle.PlaceBus(spec.Directives); err != nil {
		n.ReleasePorts()
		return n.Failed("reserve ports", err)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.Closing.Err() != nil {
		n.ReleasePorts()
		return n.Failed("start", ErrClosed)
	}
	g.stops[n] = stop
	return nil
}

// Close aborts the pending starts and stops all nodes.
func (g *Group) Close() error {
	g.cancel()
	g.mu.Lock()
	stops := slices.Collect(maps.Values(g.stops))
	g.mu.Unlock()
	return EndAll(stops, func(stop func() error) error { return stop() })
}

// Node is the part of a node that does not depend on how its server runs: its name, its ports and its files.
type Node struct {
	Port       *oracle.Port
	Directives [][2]string    // those of the spec, with a port in place of oracle.FreePort
	TLS        *transport.TLS // nil if the node speaks plain text
	Ops        sync.Mutex     // serializes the start, Kill, Restart, Pause, Resume and Stop
	Stopped    atomic.Bool
	Limited    atomic.Bool // slotdiff has made the server's writes fail, with oracle.Disk.LimitFiles

	group           *Group
	name, dir, conf string
	spare           *oracle.Port // an extra bus port if the case asks for one, or nil
	release         func()
	startLimit      time.Duration // NodeSpec.StartLimit; zero leaves the limit to the driver
	complained      atomic.Bool   // the server has logged that its disk is full
	lackedRoom      atomic.Bool   // a check has found that the disk is full
	serving         atomic.Bool   // the present server has got through its start
	mayExit         atomic.Bool   // the server's input may ask it to exit
}

// Name implements oracle.Node.
func (n *Node) Name() string { return n.name }

// Conf implements oracle.Node.
func (n *Node) Conf() string { return n.conf }

// Dir implements oracle.Housed. It is empty before [Node.Populate].
func (n *Node) Dir() string { return n.dir }

// Addr implements oracle.Node.
func (n *Node) Addr() netip.AddrPort { return Loopback(n.Port.Client()) }

// BusAddr implements oracle.Node.
func (n *Node) BusAddr() netip.AddrPort {
	if n.spare != nil {
		return Loopback(n.spare.Client())
	}
	return Loopback(n.Port.Bus())
}

// Starting returns the context for the wait until the node's server is ready. usual is how much of its own time the driver gives a server.
func (n *Node) Starting(ctx context.Context, server *clock.Meter, usual time.Duration) (context.Context, context.CancelFunc) {
	return server.Limit(ctx, cmp.Or(n.startLimit, usual)).Context(ctx)
}

// ReleasePorts ends the reservations, except for a port that the spec supplied.
func (n *Node) ReleasePorts() {
	n.release()
	if n.spare != nil {
		n.spare.Release()
	}
}

// Forget removes a stopped node from its group.
func (n *Node) Forget() {
	n.group.mu.Lock()
	defer n.group.mu.Unlock()
	delete(n.group.stops, n)
}

// Failed describes a start that failed before there was a server.
func (n *Node) Failed(stage string, cause error) error {
	return &oracle.StartError{Node: n.name, Stage: stage, Cause: resources.Note(cause)}
}

// CanRestart returns an error if the node was stopped.
func (n *Node) CanRestart() error {
	if n.Stopped.Load() {
		return fmt.Errorf("node %s: cannot restart: the node was stopped for good; only a running or killed node can restart", n.name)
	}
	return nil
}

// Loopback returns the address of a port on 127.0.0.1.
func Loopback(port uint16) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), port)
}

// EndAll calls end for all items concurrently.
func EndAll[T any](items []T, end func(T) error) error {
	errs := make([]error, len(items))
	var wg sync.WaitGroup
	for i, item := range items {
		wg.Go(func() { errs[i] = end(item) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

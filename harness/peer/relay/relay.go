// Package relay sits in front of the bus ports of real nodes. Each node announces its relay's port as its bus port, so
// every link to the node passes through here, and each direction between two nodes can be cut, delayed and healed.
//
// It forwards complete frames, and reads only their length and their sender, which identifies the pair of nodes. It never changes, creates
// or reorders a packet, uses only loopback, and must never import node/, because the tester must not depend on the code under test.
//
// With [Config].Stream the relays carry any protocol, such as replication, and know a
// dialer by its source address.
package relay

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// How says what a cut does to the frames of a direction.
type How uint8

// The ways to cut. The zero value lets everything pass.
const (
	None How = iota
	// Silence holds back every frame, and the closing of a link, until the cut is healed. Both ends keep their connections and receive
	// nothing. No frame is dropped, because TCP would retransmit it: a connection that works but has lost data cannot occur.
	Silence
	// Reset resets every link of the pair, and each new one at its first frame.
	Reset
)

// Fate is what the relay did with a frame.
type Fate uint8

// The fates of a frame.
const (
	Passed  Fate = iota // written to its receiver
	Held                // held back by Silence; it is reported again when it is delivered
	Refused             // its link was reset
)

// TraceEvent is one frame and its fate.
type TraceEvent struct {
	At       time.Time
	From, To string         // names; From or To is "" while a dialing stranger is unknown
	Src, Dst netip.AddrPort // of the link as its dialer sees it
	Fate     Fate
	Bytes    []byte // must not be kept or changed
}

// Config describes a network of relays.
type Config struct {
	// Trace, if set, is called for every frame. Calls are concurrent, and must not call methods of the [Net].
	Trace func(TraceEvent)
	// Stream passes bytes on as they come instead of looking for bus frames. The dialer
	// must speak first, and has a name only through [Net.KnowSource].
	Stream bool
	// DropUnopened discards a link that its dialer opens and closes again while the direction is silent.
	// On a real network that connection would never have been made.
	DropUnopened bool
	// TLS, if set, is what the nodes speak. A relay ends it on both sides, so its rules and its trace apply to the plain text.
	TLS *transport.TLS
	// Wrap, if set, replaces the connection of each dialer, for a test that holds back bytes by their content.
	// Closing the result must end its reads and writes.
	Wrap func(dialer net.Conn) net.Conn
}

// direction is an ordered pair of names.
type direction struct{ from, to string }

// rule is what happens to the frames of a direction.
type rule struct {
	how   How
	delay time.Duration
}

// Net is a set of relays under one set of rules. Its methods may be called from
// several goroutines.
type Net struct {
	cfg Config
	wg  sync.WaitGroup

	mu      sync.RWMutex
	relays  map[string]*relay
	names   map[bus.ID]string     // every id a node was ever known by
	sources map[netip.Addr]string // the address that each node dials from
	rules   map[direction]rule
	changed chan struct{} // closed and replaced when a rule changes
	links   map[*link]struct{}
	closed  bool
}

// relay is the front of one node.
type relay struct {
	name     string
	listener net.Listener
	target   netip.AddrPort // the node's own bus port; invalid until Serve
}

// New returns a network without relays.
func New(cfg Config) *Net {
	return &Net{
		cfg: cfg, relays: map[string]*relay{}, names: map[bus.ID]string{}, rules: map[direction]rule{},
		changed: make(chan struct{}), links: map[*link]struct{}{}, sources: map[netip.Addr]string{},
	}
}

// Listen opens the relay of the node of that name at a port of 127.0.0.1, any free one
// for 0, and returns its address: the bus port that the node is to announce. Links are
// reset until [Net.Serve] says where the node is. A node whose name is another IPv4
// address of loopback has its relay at that address.
func (n *Net) Listen(name string, port uint16) (netip.AddrPort, error) {
	host, err := netip.ParseAddr(name)
	if err != nil || !host.Is4() || !host.IsLoopback() {
		host = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	lc := net.ListenConfig{KeepAlive: -1} // over loopback it only costs system calls
	l, err := resources.Noted(lc.Listen(context.Background(), "tcp4", netip.AddrPortFrom(host, port).String()))
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("relay %s: %w", name, err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed || n.relays[name] != nil {
		l.Close()
		if n.closed {
			return netip.AddrPort{}, fmt.Errorf("relay %s: %w", name, net.ErrClosed)
		}
		return netip.AddrPort{}, fmt.Errorf("relay %s: this node already has a relay", name)
	}
	r := &relay{name: name, listener: l}
	n.relays[name] = r
	n.wg.Go(func() { n.accept(r) })
	return addrPort(l.Addr()), nil
}

// Serve says where the node itself listens.
func (n *Net) Serve(name string, target netip.AddrPort) error {
	if !target.Addr().IsLoopback() {
		return fmt.Errorf("relay %s: %s is not a loopback address", name, target)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	r, err := n.relay(name)
	if err != nil {
		return err
	}
	r.target = target
	return nil
}

// Know says which id a node has. A node that changes its id keeps its name.
func (n *Net) Know(name string, id bus.ID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.names[id] = name
}

// KnowSource says that all links from an address are those of one node, whatever their frames say.
func (n *Net) KnowSource(name string, source netip.Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.sources[source] = name
}

// Cut stops the frames in one direction, and leaves the other as it is. A frame whose writing has begun may still arrive. With [Reset],
// all links between the two nodes are gone when Cut returns, whoever opened them.
func (n *Net) Cut(from, to string, how How) error {
	return n.change(from, to, func(r *rule) { r.how = how })
}

// Delay delays each frame in one direction by d, and keeps their order; 0 ends the delay. Frames that are under way keep their time.
func (n *Net) Delay(from, to string, d time.Duration) error {
	return n.change(from, to, func(r *rule) { r.delay = d })
}

// Heal ends every cut and delay in one direction. Frames that were held back arrive at once.
func (n *Net) Heal(from, to string) error {
	return n.change(from, to, func(r *rule) { *r = rule{} })
}

// change sets the rule of a direction. Both nodes need relays, because either may open a link.
func (n *Net) change(from, to string, set func(*rule)) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, name := range []string{from, to} {
		if _, err := n.relay(name); err != nil {
			return err
		}
	}
	if from == to {
		return fmt.Errorf("relay %s: a node has no link to itself", from)
	}
	d := direction{from, to}
	r := n.rules[d]
	set(&r)
	n.rules[d] = r
	close(n.changed)
	n.changed = make(chan struct{})
	if r.how != Reset {
		return nil
	}
	for l := range n.links {
		if dialer := l.dialerName(); dialer == from && l.relay.name == to || dialer == to && l.relay.name == from {
			l.reset()
		}
	}
	return nil
}

// relay finds the relay of a node. n.mu is held.
func (n *Net) relay(name string) (*relay, error) {
	if r := n.relays[name]; r != nil {
		return r, nil
	}
	return nil, fmt.Errorf("relay: node %q has no relay", name)
}

// look is the rule of a direction now, and a channel that is closed when rules change.
func (n *Net) look(d direction) (rule, <-chan struct{}) {
	n.mu.RLock()
	defer n.mu.RUnlock()
	return n.rules[d], n.changed
}

// Close ends every relay and link, and waits for their goroutines.
func (n *Net) Close() error {
	n.mu.Lock()
	n.closed = true
	var errs []error
	for _, r := range n.relays {
		if err := r.listener.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
			errs = append(errs, err)
		}
	}
	for l := range n.links {
		l.close()
	}
	n.mu.Unlock()
	n.wg.Wait()
	return errors.Join(errs...)
}

// accept takes the links to one node until its listener is closed.
func (n *Net) accept(r *relay) {
	for {
		c, err := resources.Noted(r.listener.Accept())
		if err != nil {
			return
		}
		c = n.cfg.TLS.Server(c)
		if n.cfg.Wrap != nil {
			c = n.cfg.Wrap(c)
		}
		l := newLink(n, r, c)
		n.mu.Lock()
		if n.closed {
			l.close()
		} else {
			n.links[l] = struct{}{}
			n.wg.Go(l.run)
		}
		n.mu.Unlock()
	}
}

// addrPort is a as a value; an IPv4 address is never in its IPv6 form.
func addrPort(a net.Addr) netip.AddrPort {
	ap := a.(*net.TCPAddr).AddrPort()
	return netip.AddrPortFrom(ap.Addr().Unmap(), ap.Port())
}

package live

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// realWorld runs the nodes in real time, and routes their links through relays, which are proxies that inject faults. One network of relays carries
// bus packets, and another replication and atomic migration. Either may be nil. Clients connect to the nodes directly.
type realWorld struct {
	bus, data *relay.Net
	// seed gives the nodes their ids. In virtual time, a server draws its id from the same seed.
	seed uint64

	mu sync.Mutex
	// relays has the names of the relays at all addresses that each node has had. The last name belongs to the node's present address.
	relays map[int][]string
	// ports stay reserved after their node has left them, because its peers still dial them.
	ports []*oracle.Port
	// front has the ports on which the newest relays listen. hosts is nil if all relays are on 127.0.0.1. Otherwise each relay has its own IP
	// address, and all listen on the ports that front has.
	front *oracle.Port
	hosts *hosts
}

func newRealWorld(c *cluster) *realWorld {
	w := &realWorld{seed: c.setup.Seed, relays: map[int][]string{}, hosts: newHosts(&c.setup)}
	if c.Old.busRelay && c.New.busRelay {
		cfg := relay.Config{Stream: c.Lacks().Has(feature.Bus), DropUnopened: true, TLS: c.New.tls}
		if !cfg.Stream {
			cfg.Trace = func(ev relay.TraceEvent) {
				ev.From, ev.To = w.nodeAt(ev.From), w.nodeAt(ev.To)
				c.inspect(ev)
			}
		}
		w.bus = relay.New(cfg)
	}
	if c.Old.dataRelay && c.New.dataRelay {
		w.data = relay.New(relay.Config{Stream: true, DropUnopened: true, TLS: c.New.tls})
	}
	return w
}

// sourceOf returns the loopback address that a node dials from, by which the relays know it.
func sourceOf(node int) netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 1, byte(1 + node)}) }

// nodeAt returns the name of the node that a relay belongs to, or "".
func (w *realWorld) nodeAt(relay string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for node, names := range w.relays {
		if slices.Contains(names, relay) {
			return nameOf(node)
		}
	}
	return ""
}

func (w *realWorld) place() (p *place, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	p = new(place)
	if p.port, err = w.acquire(); err != nil {
		return nil, err
	}
	if w.front == nil || w.hosts == nil {
		if w.front, err = w.acquire(); err != nil {
			return nil, err
		}
	}
	p.addr = loopback(p.port.Client())
	p.relay = p.addr.String()
	if w.hosts != nil {
		p.relay = w.hosts.next().String() // relays listen at the IP address that names them
	}
	if p.announced, err = listen(w.data, p.relay, w.front.Client(), p.addr); err != nil {
		return nil, err
	}
	p.bus, err = listen(w.bus, p.relay, w.front.Bus(), loopback(p.port.Bus()))
	return p, err
}

// acquire reserves a pair of ports until the world closes. w.mu is held.
func (w *realWorld) acquire() (*oracle.Port, error) {
	port, err := oracle.AcquirePort()
	if err == nil {
		w.ports = append(w.ports, port)
	}
	return port, err
}

// listen starts a relay in front of target, and returns the address by which peers reach target: the relay's address, or target itself if net is nil.
func listen(net *relay.Net, name string, port uint16, target netip.AddrPort) (netip.AddrPort, error) {
	if net == nil {
		return target, nil
	}
	front, err := net.Listen(name, port)
	if err != nil {
		return front, err
	}
	return front, net.Serve(name, target)
}

func (w *realWorld) occupy(node int, at *place) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for other, names := range w.relays {
		w.relays[other] = slices.DeleteFunc(names, func(name string) bool { return name == at.relay })
	}
	w.relays[node] = append(w.relays[node], at.relay)
	for _, net := range w.nets() {
		net.KnowSource(at.relay, sourceOf(node))
	}
}

func (w *realWorld) nets() []*relay.Net {
	return slices.DeleteFunc([]*relay.Net{w.bus, w.data}, func(net *relay.Net) bool { return net == nil })
}

func (w *realWorld) start(ctx context.Context, _ int, s *Server, spec oracle.NodeSpec) (oracle.Node, error) {
	return s.Driver.Start(ctx, s.WithID(s.Driver, spec, feature.NodeID(w.seed, spec.Name)))
}

func (w *realWorld) directives(node int, s *Server, at *place) [][2]string {
	return slices.DeleteFunc(s.relayDirectives(node, at.announced, at.bus), func(d [2]string) bool {
		return w.bus == nil || d[0] == s.announcePort() && w.data == nil
	})
}

func (w *realWorld) identify(node int, id string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if names := w.relays[node]; w.bus != nil && len(id) == len(bus.ID{}) {
		w.bus.Know(names[len(names)-1], bus.IDFrom(id))
	}
}

func (w *realWorld) carriesData() bool { return w.data != nil }

// eachRelay calls f for each network of relays, with every pair of a relay of one node and a relay of another.
func (w *realWorld) eachRelay(a, b int, f func(net *relay.Net, a, b string) error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, net := range w.nets() {
		for _, ofA := range w.relays[a] {
			for _, ofB := range w.relays[b] {
				must(f(net, ofA, ofB))
			}
		}
	}
}

func (w *realWorld) setPath(from, to int, cutBus, cutData bool, delay time.Duration) {
	w.eachRelay(from, to, func(net *relay.Net, from, to string) error {
		how := relay.None
		if net == w.bus && cutBus || net == w.data && cutData {
			how = relay.Silence
		}
		return errors.Join(net.Cut(from, to, how), net.Delay(from, to, delay))
	})
}

// sever resets the connections between two nodes. The path then refuses connections until setPath is called for it.
func (w *realWorld) sever(a, b int) {
	w.eachRelay(a, b, func(net *relay.Net, a, b string) error { return net.Cut(a, b, relay.Reset) })
}

func (*realWorld) decoy(ctx context.Context, hangsUp bool) (netip.AddrPort, func(), error) {
	peer, err := resources.Noted(new(net.ListenConfig).Listen(ctx, "tcp4", "127.0.0.1:0"))
	if err != nil {
		return netip.AddrPort{}, nil, err
	}
	var accepting sync.WaitGroup
	if hangsUp { // otherwise the kernel takes the connection and its bytes
		accepting.Go(func() { hangUpOnAll(peer) })
	}
	return peer.Addr().(*net.TCPAddr).AddrPort(), func() {
		peer.Close()
		accepting.Wait()
	}, nil
}

// hangUpOnAll closes each connection after its first bytes, until the listener is closed.
func hangUpOnAll(l net.Listener) {
	for {
		conn, err := resources.Noted(l.Accept())
		if err != nil {
			return
		}
		_ = conn.SetDeadline(time.Now().Add(time.Second)) // here and below, a failure is as good as hanging up
		_, _ = conn.Read(make([]byte, 1))
		conn.Close()
	}
}

func (w *realWorld) close() {
	for _, net := range w.nets() {
		_ = net.Close() // a listener that fails to close has nothing to lose
	}
	for _, p := range w.ports {
		p.Release()
	}
}

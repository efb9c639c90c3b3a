package live

import (
	"context"
	"encoding/binary"
	"hash"
	"hash/fnv"
	"net/netip"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/virtual"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/oracle"
)

// virtualWorld runs the nodes in virtual time, one turn after another, and carries their links itself. The faults in
// fault_virtual.go work only in this world.
type virtualWorld struct {
	*virtual.World
	cluster *cluster
	nodes   []*virtual.Node
	// hosts is nil if all nodes are on 127.0.0.1.
	hosts *hosts
	// reached is called when a node is at a point where its power may fail.
	reached func(*member, sim.CrashPoint)
	// traffic is a hash of all bus packets and their times, which shows whether two runs were identical.
	traffic hash.Hash64
}

// newVirtualWorld returns a world whose field cluster the caller must still set.
func newVirtualWorld(ctx context.Context, config virtual.Config, side Side, setup *sim.Setup) (w *virtualWorld, err error) {
	w = &virtualWorld{traffic: fnv.New64a(), hosts: newHosts(setup)}
	config.Network = &virtual.Network{OwnBus: side.Lacks().Has(feature.Bus), Sent: w.sent, Delivered: w.delivered, Saves: w.saves}
	if w.World, err = virtual.New(ctx, config); err != nil {
		return nil, err
	}
	for range setup.Nodes {
		w.nodes = append(w.nodes, w.NewNode())
	}
	return w, nil
}

func (w *virtualWorld) memberOf(n *virtual.Node) *member {
	return w.cluster.members[slices.Index(w.nodes, n)]
}

func (w *virtualWorld) eventOf(p virtual.Packet) relay.TraceEvent {
	return relay.TraceEvent{At: w.Now(), From: w.memberOf(p.From).name, To: w.memberOf(p.To).name, Bytes: p.Bytes}
}

func (w *virtualWorld) sent(p virtual.Packet) {
	w.traffic.Write(binary.BigEndian.AppendUint64(nil, uint64(w.Now().UnixMicro())))
	w.traffic.Write(p.Bytes)
	c, ev := w.cluster, w.eventOf(p)
	if v := c.bus.Sent(ev, c.net.punctual(ev.From, ev.To)); v != nil {
		c.locked(func() { c.violate(v) })
	}
	if isOfElection(p.Bytes) {
		w.reached(w.memberOf(p.From), sim.AfterSends)
	}
}

func (w *virtualWorld) delivered(p virtual.Packet) { w.cluster.inspect(w.eventOf(p)) }

func (w *virtualWorld) saves(n *virtual.Node, done bool) {
	point := sim.BeforePersist
	if done {
		point = sim.AfterPersist
	}
	w.reached(w.memberOf(n), point)
}

func (w *virtualWorld) place() (*place, error) {
	port := w.NewPort()
	p := &place{port: port, addr: loopback(port.Client()), announced: loopback(port.Client()), bus: loopback(port.Bus())}
	if w.hosts != nil {
		host, front := w.hosts.next(), oracle.VirtualPort(sharedPort)
		p.announced, p.bus = netip.AddrPortFrom(host, front.Client()), netip.AddrPortFrom(host, front.Bus())
	}
	return p, nil
}

// sharedPort is the port that all nodes announce if each has an IP address of its own.
const sharedPort = 6379

func (w *virtualWorld) occupy(node int, at *place) {
	if w.hosts != nil {
		w.nodes[node].SetFront(virtual.Front{Client: at.announced, Bus: at.bus})
	}
}

// virtualNode is a node that the driver has started, and that runs in the world's virtual time.
type virtualNode struct {
	oracle.Node
	control *virtual.Node
}

func (n virtualNode) Kill() error                       { return n.control.Kill() }
func (n virtualNode) Restart(ctx context.Context) error { return n.control.Restart(ctx) }
func (n virtualNode) Pause() error                      { return n.control.Pause() }
func (n virtualNode) Resume() error                     { return n.control.Resume() }

// driverNode returns the node that has the files and the log of n.
func driverNode(n oracle.Node) oracle.Node {
	if v, ok := n.(virtualNode); ok {
		return v.Node
	}
	return n
}

func (w *virtualWorld) start(_ context.Context, node int, s *Server, spec oracle.NodeSpec) (oracle.Node, error) {
	n := w.nodes[node]
	if err := n.Launch(s.Driver, spec); err != nil {
		return nil, err
	}
	return virtualNode{n.Started, n}, nil
}

func (w *virtualWorld) directives(_ int, s *Server, at *place) [][2]string {
	list := [][2]string{{virtual.AllocatorThread, "no"}}
	if w.hosts != nil {
		list = append(list, s.announceDirectives(at.announced, at.bus)...)
	}
	return list
}

func (*virtualWorld) identify(int, string) {}
func (*virtualWorld) carriesData() bool    { return true }
func (w *virtualWorld) sever(a, b int)     { w.Sever(w.nodes[a], w.nodes[b], false) }
func (*virtualWorld) close()               {}

func (w *virtualWorld) setPath(from, to int, cutBus, cutData bool, delay time.Duration) {
	w.SetPath(w.nodes[from], w.nodes[to], virtual.Path{CutBus: cutBus, CutData: cutData, Delay: delay})
}

func (w *virtualWorld) decoy(_ context.Context, hangsUp bool) (netip.AddrPort, func(), error) {
	return w.Decoy(hangsUp), func() {}, nil
}

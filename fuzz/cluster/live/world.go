package live

import (
	"context"
	"net/netip"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/oracle"
)

// world is all that differs between real and virtual time: where nodes listen, how they start, and what carries their links. Nodes are known by their
// index. world_real.go and world_virtual.go implement it.
type world interface {
	// place returns an address that no node has had. In a world with [hosts], only the IP address that peers see is new, and the announced ports stay
	// the same.
	place() (*place, error)
	// occupy gives an address to a node that is not running.
	occupy(node int, at *place)
	// start starts the server s as the node with the given index, which must not be running.
	start(ctx context.Context, node int, s *Server, spec oracle.NodeSpec) (oracle.Node, error)
	// directives returns the redis.conf directives that route a node's links through the world, where faults can be injected.
	directives(node int, s *Server, at *place) [][2]string
	// identify tells the world a node's cluster id, by which relays recognize the node's packets.
	identify(node int, id string)
	// carriesData reports whether faults reach replication links, and not just the bus.
	carriesData() bool
	// setPath sets the cuts and the delay on the path from one node to another, in that direction only. A cut holds bytes back, and loses none.
	setPath(from, to int, cutBus, cutData bool, delay time.Duration)
	// sever resets the connections between two nodes.
	sever(a, b int)
	// decoy returns a peer that takes connections and never answers. With hangsUp, the peer closes each connection after the first bytes.
	decoy(ctx context.Context, hangsUp bool) (_ netip.AddrPort, end func(), _ error)
	// close is called once all nodes have stopped.
	close()
}

// place holds the addresses of one node.
type place struct {
	// port is where the node listens.
	port *oracle.Port
	// addr is the client port. announced and bus are the addresses that its peers use.
	addr, announced, bus netip.AddrPort
	// relay is the name of the relays (the proxies that inject faults) that forward peers' connections to these addresses.
	relay string
}

var localhost = netip.AddrFrom4([4]byte{127, 0, 0, 1})

func loopback(port uint16) netip.AddrPort { return netip.AddrPortFrom(localhost, port) }

// hosts hands out IP addresses. As on Kubernetes, each node then announces an IP address of its own, and all announce the same ports. A server still
// listens on 127.0.0.1, where its driver expects it, and the world forwards the peers' connections there.
type hosts struct{ last netip.Addr }

// newHosts returns nil unless the nodes of a schedule change their IP addresses.
func newHosts(s *sim.Setup) *hosts {
	if !plan.ChangesIPs(s) {
		return nil
	}
	return &hosts{last: netip.AddrFrom4([4]byte{127, 1, 0, 0})} // far from the addresses of [sourceOf]
}

func (h *hosts) next() netip.Addr {
	h.last = h.last.Next()
	return h.last
}

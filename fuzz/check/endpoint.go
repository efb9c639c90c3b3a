package check

import (
	"net/netip"
	"strconv"
	"strings"
)

// Endpoint is where clients reach one node.
type Endpoint struct {
	// Addr is where it listens, and Announced the address by which redirects name it.
	Addr, Announced netip.AddrPort
}

// IsAt reports whether a server means the node by "HOST:PORT". Nodes on 127.0.0.1 differ by their ports, and a server may call that host by any
// name. Nodes with IP addresses of their own may share a port.
func (n Endpoint) IsAt(address string) bool {
	means := func(own netip.AddrPort) bool {
		if own.Addr() == netip.AddrFrom4([4]byte{127, 0, 0, 1}) {
			return strings.HasSuffix(address, ":"+strconv.Itoa(int(own.Port())))
		}
		return address == own.String()
	}
	return means(n.Announced) || means(n.Addr)
}

package traffic

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Filter selects events. An empty list selects all.
type Filter struct {
	// Nodes are id prefixes, IP addresses, ports or IP:PORT. An event passes if either end is one of them.
	Nodes []string
	// Types are packet types, command names, "bus" or "client". A reply has the type of its command.
	Types []string
}

// Check returns an error for a type that does not exist.
func (f Filter) Check() error {
	for _, name := range f.Types {
		_, err := bus.ParseType(strings.ToUpper(name))
		if err != nil && !strings.EqualFold(name, "bus") && table.LookupName(strings.ToLower(name)) == nil {
			return fmt.Errorf("%q is neither a packet type (PING, FAIL, UPDATE, ...), a command, bus nor client", name)
		}
	}
	return nil
}

// minIDPrefix is the number of digits from which a number is taken for the start of a node ID, and not for a port.
const minIDPrefix = 6

// Is reports whether name is the start of the node's id, its IP address, one of its ports, or both as IP:PORT.
func (n *Node) Is(name string) bool {
	if _, err := strconv.Atoi(name); (err != nil || len(name) >= minIDPrefix) && name != "" && strings.HasPrefix(n.ID.String(), name) {
		return true
	}
	return isAddress(n.Addr, name) || isAddress(n.Bus, name)
}

func isAddress(a netip.AddrPort, name string) bool {
	return a.IsValid() && (name == a.String() || name == a.Addr().String() || strings.TrimPrefix(name, ":") == strconv.Itoa(int(a.Port())))
}

// selected returns the ids of the nodes that the filter names.
func (f Filter) selected(t *Traffic) map[bus.ID]bool {
	ids := map[bus.ID]bool{}
	for _, n := range t.Nodes {
		ids[n.ID] = slices.ContainsFunc(f.Nodes, n.Is)
	}
	return ids
}

func (f Filter) passes(e *Event, ids map[bus.ID]bool) bool {
	atAddress := func(name string) bool { return isAddress(e.From, name) || isAddress(e.To, name) }
	return (len(f.Nodes) == 0 || ids[e.Sender] || ids[e.Receiver] || slices.ContainsFunc(f.Nodes, atAddress)) && f.hasType(e)
}

func (f Filter) hasType(e *Event) bool {
	return len(f.Types) == 0 || slices.ContainsFunc(f.Types, e.isType)
}

// isType reports whether an event has the type name; see [Filter]. A name that is both a packet type and a command, such as PING, matches both.
func (e *Event) isType(name string) bool {
	switch name = strings.ToUpper(name); {
	case name == "BUS", name == "CLIENT":
		return e.Bus == (name == "BUS")
	case e.Packet != nil:
		typ, err := bus.ParseType(name)
		return err == nil && typ == e.Packet.Type
	case e.Reply != nil && e.Request != nil:
		e = e.Request
	}
	return e.Command != nil && strings.EqualFold(e.Command[0], name)
}

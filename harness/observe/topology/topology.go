// Package topology describes a cluster as its clients see it, and builds one out of running servers: with Redis's CLUSTER commands, or
// through a program of the user's.
//
// Which topology a case wants is decided by harness/runner, from the steps of the case.
package topology

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/slot"
)

// Node is one member of a cluster. Nodes refer to each other by name.
type Node struct {
	Name string
	// Master is the node that this one replicates. It is empty for a master.
	Master string
	Slots  slot.Set
	// Epoch is the config epoch. A builder sets it where it can; clients do not depend on it.
	Epoch uint64
	// Hostname is the host name that the node is to announce. If it is empty, the node's configuration decides.
	Hostname string
	// Migrating and Importing map an open slot to the node at the other end.
	Migrating, Importing map[uint16]string

	// Restarted is set if the node has started again from its own files since the last build.
	Restarted bool
	// ID, Addr and Bus are known once the node runs.
	ID        string
	Addr, Bus netip.AddrPort
}

// Topology is the members of one cluster. No slot has two owners, and every name in it is that of a member.
type Topology []Node

// Node returns the member of that name, or nil.
func (t Topology) Node(name string) *Node {
	if i := slices.IndexFunc(t, func(n Node) bool { return n.Name == name }); i >= 0 {
		return &t[i]
	}
	return nil
}

// Owner returns the member that serves a slot, or nil.
func (t Topology) Owner(s uint16) *Node {
	if i := slices.IndexFunc(t, func(n Node) bool { return n.Slots.Has(s) }); i >= 0 {
		return &t[i]
	}
	return nil
}

// Clone returns a copy that shares nothing with t.
func (t Topology) Clone() Topology {
	out := slices.Clone(t)
	for i := range out {
		out[i].Migrating, out[i].Importing = maps.Clone(t[i].Migrating), maps.Clone(t[i].Importing)
	}
	return out
}

// Builder gives running nodes a topology. One builder serves one cluster, and is called again whenever the topology changes.
type Builder interface {
	// Build returns once every node serves t. Keys in slots that keep their owner must survive.
	Build(ctx context.Context, t Topology) error
}

// Error says why a topology was not built.
type Error struct {
	// Cause is the same for every cluster that fails in this way: it has no ids, ports or paths.
	Cause string
	// Detail is for people, and may be empty.
	Detail string
	// Former is a second cause under which a baseline may accept this failure. It may be empty.
	Former string
	// Refused is set if a server or the hook said no, so that a simpler topology may work. It is not set for a failure or a timeout.
	Refused bool
	// Declined is set if it was the hook that said no: the server does without this topology by design.
	Declined bool
}

func (e *Error) Error() string {
	if e.Detail == "" {
		return e.Cause
	}
	return e.Cause + ": " + e.Detail
}

// StoredCause is the cause under which fuzzers store the failure. Their findings have one name only, so it is the one that they have always had.
func (e *Error) StoredCause() string {
	if e.Cause == unanswered {
		return e.Former
	}
	return e.Cause
}

// Summary is for transcripts: "a=0-8191 p=8192-16383 r->p".
func (t Topology) Summary() string {
	var text []byte
	for _, n := range t {
		if n.Master != "" {
			text = fmt.Appendf(text, " %s->%s", n.Name, n.Master)
		} else {
			text = fmt.Appendf(text, " %s=%s", n.Name, n.Slots)
		}
	}
	return strings.TrimPrefix(string(text), " ")
}

// addrs returns the client addresses of the nodes.
func (t Topology) addrs() (addrs []netip.AddrPort) {
	for _, n := range t {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}

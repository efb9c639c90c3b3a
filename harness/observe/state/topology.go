package state

import (
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Topology is what a node says of its cluster. It is the part of a snapshot that is cheap enough to poll during a fault.
type Topology struct {
	// Text is the reply to CLUSTER NODES.
	Text  string
	Lines []client.NodeLine
	// Self is the node's own line, or nil.
	Self *client.NodeLine
	Info Info
}

// TopologyQueries returns the commands whose replies [ParseTopology] takes.
func TopologyQueries(replication bool) [][]string {
	if replication {
		return [][]string{queries[nodesQuery], queries[clusterInfoQuery], queries[replicationQuery]}
	}
	return [][]string{queries[nodesQuery], queries[clusterInfoQuery]}
}

// ParseTopology reads the reply to CLUSTER NODES, and any to INFO and CLUSTER INFO.
func ParseTopology(nodes resp.Value, info ...resp.Value) Topology {
	t := Topology{Text: string(nodes.Str), Info: ParseInfo(info...)}
	t.Lines = client.NodeLines(client.Listing(nodes))
	t.Self = t.find(func(l *client.NodeLine) bool { return l.Has("myself") })
	return t
}

func (t *Topology) find(match func(*client.NodeLine) bool) *client.NodeLine {
	for i := range t.Lines {
		if match(&t.Lines[i]) {
			return &t.Lines[i]
		}
	}
	return nil
}

// Line returns the line of the node with that id, or nil.
func (t *Topology) Line(id string) *client.NodeLine {
	return t.find(func(l *client.NodeLine) bool { return l.ID == id })
}

// Owner returns the master of a slot, or nil. Some servers also list a master's slots with its replicas.
func (t *Topology) Owner(slot uint16) *client.NodeLine {
	return t.find(func(l *client.NodeLine) bool { return l.Master == "" && l.Slots.Has(slot) })
}

// Info has the fields of INFO and CLUSTER INFO.
type Info map[string]string

// ParseInfo reads replies to INFO and CLUSTER INFO.
func ParseInfo(replies ...resp.Value) Info {
	fields := Info{}
	for _, reply := range replies {
		for line := range strings.Lines(client.Listing(reply)) {
			if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
				fields[name] = value
			}
		}
	}
	return fields
}

// Number returns a field as a number. It is zero for a server that does not say.
func (i Info) Number(name string) uint64 {
	n, _ := strconv.ParseUint(i[name], 10, 64)
	return n
}

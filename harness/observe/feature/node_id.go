package feature

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// This file gives nodes their ids. A server draws an id at its first start, and the order of ids decides who yields in a collision of epochs.
// With ids from the seed, both sides and every replay take the same course.

// confName is the file from which a node takes its id.
const confName = "nodes.conf"

// middleDigits are those that an id from [NodeID] begins with. It thus sorts above the ids 0000... to 3333..., and below ffff..., which cases and
// episodes give to the peers that must win or lose a collision.
const middleDigits = "456789abcde"

// NodeID returns the id of the node with a name, under a seed.
func NodeID(seed uint64, name string) bus.ID {
	for id := puppet.ID(seed, name); ; id = puppet.ID(seed, id.String()) {
		if SortsInTheMiddle(id) {
			return id
		}
	}
}

// SortsInTheMiddle reports whether an id sorts as those from [NodeID] do.
func SortsInTheMiddle(id bus.ID) bool { return strings.IndexByte(middleDigits, id[0]) >= 0 }

// ReadsID reports whether the server's nodes, as d starts them, take their ids from a nodes.conf.
func (s *Server) ReadsID(d oracle.Driver) bool {
	return d.Capabilities().Has(oracle.CapFiles) && !(s.Lacks | s.Untried).Has(NodesConf)
}

// WithID returns the spec of a node that starts as a new one does, but with the given id. It returns spec itself if the server keeps its own ids, or
// if the node has its id from other files. A server that starts with all slots keeps its ids too, because the file would take the slots away.
func (s *Server) WithID(d oracle.Driver, spec oracle.NodeSpec, id bus.ID) oracle.NodeSpec {
	if s.StartsFull {
		return spec
	}
	return s.EmptyWithID(d, spec, id)
}

// EmptyWithID is like [Server.WithID], but also serves a server that would start with all slots. Its node then has none.
func (s *Server) EmptyWithID(d oracle.Driver, spec oracle.NodeSpec, id bus.ID) oracle.NodeSpec {
	if !s.ReadsID(d) {
		return spec
	}
	if spec.Files[confName] != nil || spec.Inherit != "" {
		return spec
	}
	if slices.ContainsFunc(spec.Directives, avoidsConf) {
		return spec
	}
	spec.IDConf = LoneConf(id)
	if !s.NoShardIDs {
		spec.IDConf = withShardID(spec.IDConf)
	}
	return spec
}

// avoidsConf reports whether a directive keeps a node from reading the nodes.conf in its directory.
func avoidsConf(directive [2]string) bool {
	switch strings.ToLower(directive[0]) {
	case "cluster-config-file":
		return directive[1] != confName
	case "cluster-enabled":
		return strings.EqualFold(directive[1], "no")
	}
	return false
}

// noAddress is the address of a node that has not listened yet.
const noAddress = ":0@0"

// LoneConf returns the nodes.conf of a master that knows only itself and has no slots, in the form that every release reads.
func LoneConf(id bus.ID) string {
	return id.String() + " " + noAddress + " myself,master - 0 0 0 connected\nvars currentEpoch 0 lastVoteEpoch 0\n"
}

// withShardID gives the result of [LoneConf] the form in which a new node of Redis 7.2 or later saves it. Many of those releases crash sooner or later
// on a file without shard ids. A reference that was not probed may be older: Redis 7.0 reads the new fields as its host name, and replaces that by
// the configured one at once.
func withShardID(conf string) string {
	sum := sha256.Sum256([]byte(conf))
	return strings.Replace(conf, noAddress, fmt.Sprintf("%s,,tls-port=0,shard-id=%x", noAddress, sum[:bus.IDLen/2]), 1)
}

// hasShardIDs reports whether a nodes.conf has shard ids.
func hasShardIDs(conf string) bool {
	return slices.ContainsFunc(client.NodeLines(conf), func(l client.NodeLine) bool { return l.Aux("shard-id") != "" })
}

// noteShardIDs reads the nodes.conf that the node has been asked to save.
func (p *prober) noteShardIDs() {
	conf, _ := p.node.ReadFile(confName) // a server without the file writes no shard ids
	p.found.NoShardIDs = !hasShardIDs(string(conf))
}

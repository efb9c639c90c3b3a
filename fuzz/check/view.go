// Package check holds the rules that a cluster must follow, as functions of what was observed: the nodes' views, their bus packets, their data, and
// the reference's run of the same schedule. Package history checks what the clients saw.
//
// Invariant: the package injects no fault and talks to no node. Packages live and drive do both, and decide when a rule applies.
package check

import (
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// View is one poll of a node. Its Self is not nil.
type View struct {
	state.Topology
	// Life differs between two views if the node was restarted or reset in between.
	Life int
	// Asked is a time before the node answered.
	Asked time.Time
	// Offset is how far a replica has replicated. It is zero if that is not known.
	Offset uint64
}

// ParseView reads the replies to [state.TopologyQueries].
func ParseView(nodes resp.Value, info ...resp.Value) (*View, error) {
	t := state.ParseTopology(nodes, info...)
	if t.Self == nil {
		return nil, fmt.Errorf("CLUSTER NODES has no line for the node itself: %.80q", t.Text)
	}
	return &View{Topology: t, Offset: t.Info.Number("slave_repl_offset")}, nil
}

// Orphaned reports whether the node is a replica that cannot reach its master. v may be nil.
func (v *View) Orphaned() bool {
	if v == nil {
		return false
	}
	master := v.Line(v.Self.Master)
	return master != nil && failing(master)
}

func failing(l *client.NodeLine) bool {
	return l.Has("fail", "fail?", "noaddr")
}

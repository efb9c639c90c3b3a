// Package check holds the rules that a cluster must follow, as functions of what was observed: the nodes' views, their bus packets, their
// data, and the reference's run of the same schedule. Package history checks what the clients saw.
//
// It injects no fault and talks to no node. Package live does both, and decides when a rule applies.
package check

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
)

// View is what one node says of the cluster.
type View struct {
	// Text is the reply to CLUSTER NODES, and Info that to CLUSTER INFO.
	Text, Info string
	Lines      []client.NodeLine
	Self       *client.NodeLine
	// Life differs between two views if the node was restarted or reset in between.
	Life int
	// Asked is a moment before the node answered.
	Asked time.Time
	// Offset is how far a replica has replicated. It is zero if that is not known.
	Offset uint64
}

// ParseView reads the replies to CLUSTER NODES and CLUSTER INFO.
func ParseView(nodes, info string) (*View, error) {
	v := &View{Text: nodes, Info: info, Lines: client.NodeLines(nodes)}
	if v.Self = v.find(func(l *client.NodeLine) bool { return l.Has("myself") }); v.Self == nil {
		return nil, fmt.Errorf("CLUSTER NODES has no line for the node itself: %.80q", nodes)
	}
	return v, nil
}

func (v *View) find(match func(*client.NodeLine) bool) *client.NodeLine {
	for i := range v.Lines {
		if match(&v.Lines[i]) {
			return &v.Lines[i]
		}
	}
	return nil
}

// Line returns the line of the node with that id, or nil.
func (v *View) Line(id string) *client.NodeLine {
	return v.find(func(l *client.NodeLine) bool { return l.ID == id })
}

// Owner returns the master of a slot, or nil. Some servers also list a master's slots with its replicas.
func (v *View) Owner(slot uint16) *client.NodeLine {
	return v.find(func(l *client.NodeLine) bool { return l.Master == "" && l.Slots.Has(slot) })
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

// Field returns a value of INFO or CLUSTER INFO, or "".
func Field(info, name string) string {
	for line := range strings.Lines(info) {
		if value, ok := strings.CutPrefix(line, name+":"); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// Number returns a [Field] as a number. It is zero for a server that does not say.
func Number(info, name string) uint64 {
	n, _ := strconv.ParseUint(Field(info, name), 10, 64)
	return n
}

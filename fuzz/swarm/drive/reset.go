package drive

import (
	"os"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
)

// undo maps a command to the commands that revert its possible effects.
var undo = map[string][][]string{
	"ACL": {
		{"ACL", "SETUSER", "default", "reset", "on", "nopass", "~*", "&*", "+@all"}, {"ACL", "DELUSER", "u1", "u2", Replicator}, {"ACL", "LOG", "RESET"},
	},
	"FUNCTION": {{"FUNCTION", "FLUSH"}},
	"SCRIPT":   {{"SCRIPT", "FLUSH"}},
	"HOTKEYS":  {{"HOTKEYS", "STOP"}, {"HOTKEYS", "RESET"}},
}

// Replicator is the user as whom a drawn trace lets replicas log in.
const Replicator = "replicator"

// resetWithin is how long a part of a reset may take. Forming a new cluster takes little longer.
const resetWithin = 2 * time.Second

// reset makes the cluster like a new one, or marks it as spent. Nodes remember an election for two node timeouts, which would
// decide the next one.
func (r *run) reset() error {
	reusable := r.Of(record.Placement) == nil && r.server.Has("flushall")
	if r.spent = r.spent || !reusable || r.hasChangedRoles(); r.spent {
		return nil
	}
	if err := r.restoreDirectives(formats.MatchString); err != nil {
		return err
	}
	if err := r.each(r.empty); err != nil {
		return err
	}
	if r.layout.owner != r.layout.home {
		if _, err := r.handOver(r.layout, true); err != nil {
			return err
		}
	}
	if err := r.each(r.removeFiles); err != nil {
		return err
	}
	l, pending, err := r.converge(resetWithin)
	settled := err == nil && pending == nil && l.owner == r.node(trace.Master)
	r.spent = r.spent || r.open || !settled
	if !r.spent {
		for _, n := range r.nodes {
			n.allowExit(false)
		}
	}
	return err
}

func (r *run) hasChangedRoles() bool { return r.elects || r.moved || !r.hasOriginalRoles() }

// hasOriginalRoles reports whether each node still has its role.
func (r *run) hasOriginalRoles() bool {
	wanted := map[trace.Role]*node{trace.Replica: r.node(trace.Master), trace.Spare: r.node(trace.Other)}
	return !slices.ContainsFunc(r.nodes, func(n *node) bool { return r.layout.masters[n] != wanted[n.role] })
}

func (r *run) empty(n *node) error {
	var commands [][]string
	for name := range r.commands {
		commands = append(commands, undo[name]...)
	}
	if r.commands["ACL"] && slices.Contains(r.setup.Start, [2]string{"aclfile", trace.ACLFile}) {
		if err := n.WriteFile(trace.ACLFile, []byte(Users)); err != nil {
			return err
		}
		commands = append(commands, []string{"ACL", "SETUSER", "u1", "on", "nopass", "~*", "&*", "+@all"})
	}
	flushes := r.layout.masters[n] == nil
	if flushes {
		commands = append(commands, []string{"FLUSHALL"})
	}
	replies, err := n.ask(n.supported(commands...)...)
	if err == nil && flushes && replies[len(replies)-1].IsError() {
		r.spent = true
	}
	return err
}

// removeFiles makes sure that a restart cannot load this trace's data from the node's files.
func (r *run) removeFiles(n *node) error {
	if r.setup.AppendOnly() {
		if _, _, err := n.awaitChildren(resetWithin); err != nil {
			return err
		}
		if _, err := n.ask(n.supported([]string{"BGREWRITEAOF"})...); err != nil {
			return err
		}
	}
	_, idle, err := n.awaitChildren(resetWithin)
	r.spent = r.spent || !idle
	for _, file := range n.files("dump.rdb") {
		os.Remove(file)
	}
	return err
}

// Package proc reads the process table: from /proc on Linux, and with ps and lsof on other systems or with the build tag
// "portable". It changes nothing.
package proc

import (
	"net/netip"
	"slices"
)

// Unknown is what Machine returns for a value that the system does not give.
const Unknown = "-"

// Status describes a process that has not ended.
type Status struct {
	PID, Parent, Group int
	// State is 'R' while it runs, 'D' in uninterruptible sleep and 'T' while it is stopped.
	State byte
	// Start is its start time in the system's own unit. It distinguishes the process from a later one with the same pid.
	Start uint64
	// Terminal reports whether it has a controlling terminal.
	Terminal bool
	// Text is the process's line in the output of ps, where that is the source.
	Text string
}

// Tree returns a process and its descendants.
func Tree(pid int) (tree []Status) {
	if pid <= 0 {
		return nil
	}
	all := List(0, func(int) bool { return false })
	for _, p := range all {
		if p.PID == pid {
			tree = append(tree, p)
		}
	}
	for i := 0; i < len(tree); i++ {
		for _, p := range all {
			if p.Parent == tree[i].PID {
				tree = append(tree, p)
			}
		}
	}
	return tree
}

// Serving returns the TCP addresses that the processes listen on. They have settled if all of them sleep, and each one
// listens or is an ancestor of one that does.
func Serving(list []Status) (addrs []netip.AddrPort, settled bool) {
	parents := map[int]int{}
	for _, p := range list {
		parents[p.PID] = p.Parent
	}
	serves := map[int]bool{}
	for _, p := range list {
		own := Listeners(p.PID)
		addrs = append(addrs, own...)
		for pid := p.PID; len(own) > 0 && pid != 0 && !serves[pid]; pid = parents[pid] {
			serves[pid] = true
		}
	}
	return addrs, !slices.ContainsFunc(list, func(p Status) bool { return !serves[p.PID] || p.State == 'R' || p.State == 'D' })
}

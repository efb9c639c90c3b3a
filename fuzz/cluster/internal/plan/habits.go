package plan

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/sim"
)

// This file has the settings of a schedule that are the operator's, and not directives of the servers.

const (
	// addresses says which address a node gets at each restart. Without it, the node keeps its own.
	addresses = "addresses"
	// NewAddresses are those that no node has had.
	NewAddresses = "new"
	// ReusedAddresses are those that other nodes have left, as long as there are any.
	ReusedAddresses = "reused"
	// An operator who is hasty does not wait for the last change to be known everywhere.
	operator, hasty = "operator", "hasty"
)

var habits = []Setting{{addresses, []string{NewAddresses, ReusedAddresses}}, {operator, []string{hasty}}}

func setting(s *sim.Setup, name string) string {
	for pair := range strings.SplitSeq(s.Config, ",") {
		if value, ok := strings.CutPrefix(pair, name+":"); ok {
			return value
		}
	}
	return ""
}

// Addresses returns [NewAddresses], [ReusedAddresses], or "" if the nodes keep theirs.
func Addresses(s *sim.Setup) string { return setting(s, addresses) }

// IsHasty reports whether the operator goes on without waiting for the cluster.
func IsHasty(s *sim.Setup) bool { return setting(s, operator) == hasty }

// Plainer returns the set-ups that lack one of the operator's habits.
func Plainer(s sim.Setup) (list []sim.Setup) {
	for _, habit := range habits {
		if setting(&s, habit.Name) != "" {
			plain := s
			pairs := slices.DeleteFunc(strings.Split(s.Config, ","), func(pair string) bool { return strings.HasPrefix(pair, habit.Name+":") })
			plain.Config = strings.Join(pairs, ",")
			list = append(list, plain)
		}
	}
	return list
}

// drawAddresses lets the nodes move in one schedule of four. All of them do so at once in the restart that ends a run.
func (g *generator) drawAddresses() {
	const oneIn = 4
	if g.IntN(oneIn) == 0 {
		g.settings[addresses] = oneOf(g, NewAddresses, ReusedAddresses)
	}
}

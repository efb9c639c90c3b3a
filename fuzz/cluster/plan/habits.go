package plan

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/sim"
)

// This file has the operator's habits: the settings of a schedule that change what the simulated operator does, and are not redis.conf directives.

const (
	// addresses names the setting that says which address a node gets at each restart. Without the setting, a node keeps its address.
	addresses = "addresses"
	// NewAddresses are ports that no node has had.
	NewAddresses = "new"
	// ReusedAddresses are ports that other nodes have left, as long as there are any.
	ReusedAddresses = "reused"
	// NewIPs are IP addresses that no node has had. All nodes have the same ports.
	NewIPs = "new-ip"
	// SwappedIPs makes a node swap IP addresses with another node that is down. If no other node is down, the node takes an address that was vacated,
	// or else a new address.
	SwappedIPs = "swapped-ip"
	// The setting "operator:hasty" makes the operator go on without waiting for the last change to be known everywhere.
	operator, hasty = "operator", "hasty"
)

var habits = []Setting{{addresses, []string{NewAddresses, ReusedAddresses, NewIPs, SwappedIPs}}, {operator, []string{hasty}}}

func setting(s *sim.Setup, name string) string {
	for pair := range strings.SplitSeq(s.Config, ",") {
		if value, ok := strings.CutPrefix(pair, name+":"); ok {
			return value
		}
	}
	return ""
}

// Addresses returns [NewAddresses], [ReusedAddresses], [NewIPs], [SwappedIPs], or "" if the nodes keep theirs.
func Addresses(s *sim.Setup) string { return setting(s, addresses) }

// ChangesIPs reports whether the nodes move to other IP addresses, and not to other ports.
func ChangesIPs(s *sim.Setup) bool { return Addresses(s) == NewIPs || Addresses(s) == SwappedIPs }

// ReusesAddresses reports whether a node may come back at the address of another.
func ReusesAddresses(s *sim.Setup) bool {
	return Addresses(s) == ReusedAddresses || Addresses(s) == SwappedIPs
}

// IsHasty reports whether the operator goes on without waiting for the cluster.
func IsHasty(s *sim.Setup) bool { return setting(s, operator) == hasty }

// Plainer returns copies of s for a reduction to try. Each lacks one of the operator's settings, such as "operator:hasty" or the change of addresses.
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

// drawAddresses lets the nodes change their addresses in one schedule of four. All nodes then move at once in the restart that ends a run. With ips,
// half of those schedules change IP addresses. That choice is drawn last, so that a seed gives the same events with and without ips.
func (g *generator) drawAddresses(ips bool) {
	const oneIn = 4
	if g.IntN(oneIn) != 0 {
		return
	}
	g.settings[addresses] = oneOf(g, NewAddresses, ReusedAddresses)
	if ips && g.IntN(2) == 0 {
		g.settings[addresses] = oneOf(g, NewIPs, SwappedIPs)
	}
}

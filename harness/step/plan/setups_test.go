package plan

import "testing"

// Servers differ in whether a cluster comes up if a master has no address. Such a set-up must not stand for an ordinary one of its kind.
func TestSetUpWithoutAnAddressRanksLast(t *testing.T) {
	cases := builtInCases(t)
	topologyOf := func(name string) SetUp {
		all := New(cases[name]).SetUps(AsWritten)
		return all[len(all)-1]
	}
	odd, ordinary := topologyOf("cron/node_without_address_is_left_alone"), topologyOf("timing/shortest_delays")
	if odd.Kind != ordinary.Kind || odd.Cost <= ordinary.Cost {
		t.Errorf("without an address: %+v; ordinary: %+v", odd, ordinary)
	}
}

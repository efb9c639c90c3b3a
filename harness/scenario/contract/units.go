package contract

import "slices"

// Unit is a unit test of the contract: a property of the node's code, checked with random input in both modes.
type Unit struct {
	// ID is "U001" to "U012".
	ID string
	// Property is what must hold.
	Property string
}

var units = []Unit{
	{"U001", "an unsupported CLUSTER command is rejected by name, changes nothing, and gets the same reply on every node"},
	{"U002", "a command is routed to the owner of its slot, and all of its keys are considered"},
	{"U003", "redirect replies match the contract byte for byte"},
	{"U004", "ASKING lasts for one command, READONLY until READWRITE or RESET, and neither affects another client"},
	{"U005", "clients blocked on a slot that moved are redirected, and no others are"},
	{"U006", "after startup the keys and the slot table agree, and nothing else is lost"},
	{"U007", "config epochs end up distinct, never decrease and are saved before they are sent; the greatest id keeps its epoch"},
	{"U008", "apart from its delays, a node is up exactly while slots are covered and a majority is reachable"},
	{"U009", "a packet with a wrong type, length or version changes nothing"},
	{"U010", "a replica needs fresh data and a majority, and a master votes once"},
	{"U011", "a cross-slot write cancels a migration, and only in beforeSleep"},
	{"U012", "only a recorded defense that is allowed and within its budget deviates from strict mode"},
}

// Units returns U001-U012 in order. The caller owns the slice.
func Units() []Unit { return slices.Clone(units) }

// UnitTests are the names of a unit's tests, one for each mode.
func UnitTests(id string) []string {
	return []string{"TestFR_P2C_007_HARDENED/" + id, "TestFR_P2C_007_STRICT/" + id}
}

// Package record has what the fuzzers observe: a server's failure, which is a [Violation] in all of them, and the run of a schedule on a cluster.
// It is data only: other packages fill, judge and draw it.
package record

import (
	"time"
)

// State is what a node is doing.
type State string

// The states.
const (
	Master  State = "master"
	Replica State = "replica"
	Down    State = "down"
	Paused  State = "paused"
)

// Change says that a node is in a state from a moment on. All times in this package count from the start of the run.
type Change struct {
	At    time.Duration
	State State
	// Epoch is the config epoch of a master, and Of is the master of a replica.
	Epoch uint64
	Of    string
}

// Lane is the life of one node.
type Lane struct {
	Name    string
	Changes []Change
	Log     string
	// View is the node's last reply to CLUSTER NODES.
	View string
}

// Event is a step of the schedule or of the final checks.
type Event struct {
	At, Until time.Duration
	Text      string
	// Note says why a step had no effect. It is empty for one that had.
	Note string
	// Impairs is set if the step cuts or slows links of its nodes, from At to Until.
	Impairs bool
	// Nodes are the indices of the lanes that it affects. An event of the whole cluster has none.
	Nodes []int
}

// Round is a part of a run that ends with a convergence and a check of the clients' history.
type Round struct {
	// At is when the cluster had converged, and Steps how many events of the schedule had begun.
	At    time.Duration
	Steps int
	// Recovery is how long the nodes took to agree once the faults had ended. It is zero if there was no fault.
	Recovery time.Duration
	// Replaced is set if the only fault was the death of a master.
	Replaced bool
	// Lost counts the acknowledged writes that are gone. Bounded is set unless a node that had lost its data took over.
	Lost    int
	Bounded bool
	// Course is equal for two rounds with the same masters at the start and the same failovers.
	// Elections is by how much the current epoch rose.
	Course    string
	Elections uint64
	// Failovers counts the changes of master, and Manual those that CLUSTER FAILOVER without an option had asked for.
	Failovers, Manual int
	// Busy is set if the machine was too busy for the reference.
	Busy bool
}

// Run is one schedule on one cluster.
type Run struct {
	Server string
	Took   time.Duration
	Lanes  []Lane
	Events []Event
	Rounds []Round
	// Complete is set if the run got as far as checking the history of its last round.
	Complete bool
	// Starved is set if the run proves nothing, because the machine has held up a node. Awaited is the first violation that it would have had.
	Starved bool
	Awaited *Violation
	Violations
	// Recovery is the longest time that the cluster took to converge after a fault. It is zero if there was no fault.
	Recovery time.Duration
	// Operations counts the clients' operations that were acknowledged, and Packets the bus packets that were inspected.
	Operations, Packets uint64
	// Errors are the times of operations that failed or timed out, and Lost those of acknowledged writes that are gone.
	Errors, Lost []time.Duration
	// Undecided counts the keys whose history could not be checked for linearizability in time.
	Undecided int
	// Tokens name what the run exercised, for the campaign's coverage.
	Tokens []string
	// History has one line for each operation.
	History []byte
	// Traffic is a hash of the bus packets and their times. It is zero in real time.
	Traffic uint64
}

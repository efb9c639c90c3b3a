// Package record holds what happened when one schedule ran on one cluster. It is data only: other packages fill, judge and draw it.
package record

import (
	"fmt"
	"slices"
	"time"
)

// Check names one property that a cluster must have. Baselines store the names, so they must not change.
type Check string

// The checks. docs/cluster.md describes each.
const (
	Crash        Check = "crash"
	Logged       Check = "logged"
	Hang         Check = "hang"
	Forms        Check = "forms"
	EpochsRise   Check = "epochs-rise"
	Votes        Check = "votes"
	Saved        Check = "saved"
	Converges    Check = "converges"
	Operates     Check = "operates"
	Placement    Check = "placement"
	ReplicasSame Check = "replicas-equal"
	Restarts     Check = "restarts"
	Serves       Check = "serves"
	Integrity    Check = "integrity"
	Linearizable Check = "linearizable"
	BoundedLoss  Check = "bounded-loss"
)

// Violation is a failed check.
type Violation struct {
	Check Check `json:"check"`
	// Cause is the same for every hit of one fault: it has no names or numbers.
	Cause  string `json:"cause"`
	Detail string `json:"detail"`
}

// Violated returns a violation with a formatted detail.
func Violated(check Check, cause, format string, args ...any) *Violation {
	return &Violation{check, cause, fmt.Sprintf(format, args...)}
}

// Key identifies the fault.
func (v *Violation) Key() string { return string(v.Check) + ": " + v.Cause }

func (v *Violation) Error() string { return v.Key() + " (" + v.Detail + ")" }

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

// Run is one schedule on one cluster.
type Run struct {
	Server string
	Took   time.Duration
	Lanes  []Lane
	Events []Event
	// Complete is set if the run got as far as checking the history.
	Complete bool
	// Starved is set if the run was given up because the machine was too busy for the reference as well.
	Starved    bool
	Violations []*Violation
	// Recovery is the longest time that the cluster took to converge after a fault. It is zero if there was no fault.
	Recovery time.Duration
	// Operations counts the clients' operations that were acknowledged, and Packets the bus packets that were inspected.
	Operations, Packets uint64
	// Errors are the times of operations that failed or timed out, and Lost those of acknowledged writes that are gone.
	Errors, Lost []time.Duration
	// Tokens name what the run exercised, for the campaign's coverage.
	Tokens []string
	// History has one line for each operation.
	History []byte
}

// Find returns the first violation with that key, or nil.
func (r *Run) Find(key string) *Violation {
	for _, v := range r.Violations {
		if v.Key() == key {
			return v
		}
	}
	return nil
}

// Fails reports whether the run violates a check, for whatever cause.
func (r *Run) Fails(check Check) bool {
	return slices.ContainsFunc(r.Violations, func(v *Violation) bool { return v.Check == check })
}

// Package record holds what happened when one schedule ran on one cluster. It is data only: other packages fill, judge and draw it.
package record

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// Check names one property that a cluster must have. Baselines store the names, so they must not change.
type Check string

// The checks. docs/reference/cluster.md describes each.
const (
	Crash        Check = "crash"
	Logged       Check = "logged"
	Hang         Check = "hang"
	Turns        Check = "turns"
	Forms        Check = "forms"
	EpochsRise   Check = "epochs-rise"
	Votes        Check = "votes"
	Saved        Check = "saved"
	Converges    Check = "converges"
	Operates     Check = "operates"
	Placement    Check = "placement"
	ReplicasSame Check = "replicas-equal"
	Restarts     Check = "restarts"
	Applies      Check = "applies"
	Serves       Check = "serves"
	Integrity    Check = "integrity"
	Linearizable Check = "linearizable"
	BoundedLoss  Check = "bounded-loss"
	Detects      Check = "detects"
	Elects       Check = "elects"
	ClusterState Check = "state"
	Routes       Check = "routes"
	RecoveryTime Check = "recovery-time"
	LostWrites   Check = "lost-writes"
)

// IsRule reports whether a check is of single decisions in the protocol. The cause of a violation then names the faulty rule, as a stack does.
func (c Check) IsRule() bool {
	return slices.Contains([]Check{Votes, Saved, Detects, Elects, ClusterState, Applies}, c)
}

// Violation is a failed check.
type Violation struct {
	Check Check `json:"check"`
	// Cause is the same for every hit of one fault: it has no names or numbers.
	Cause  string `json:"cause"`
	Detail string `json:"detail"`
	// At is when it happened, if that is known, and otherwise when it was noticed.
	At time.Duration `json:"-"`
	// Steps is how many events of the schedule had begun when it was noticed.
	Steps int `json:"-"`
	// Policy is set for a rule that a correct server may do without. It holds only as long as the reference follows it.
	Policy bool `json:"-"`
	// Resembles names the known bug of a real server that fails this check in this way. It may be empty.
	Resembles string `json:"-"`
	// Crash is the signature of a crash or a sanitizer's report, and empty for any other violation.
	Crash failure.Signature `json:"-"`
}

// Violated returns a violation with a formatted detail.
func Violated(check Check, cause, format string, args ...any) *Violation {
	return &Violation{Check: check, Cause: cause, Detail: fmt.Sprintf(format, args...)}
}

// AsPolicy sets Policy, and returns v.
func (v *Violation) AsPolicy() *Violation {
	v.Policy = true
	return v
}

// Like sets Resembles, and returns v.
func (v *Violation) Like(bug string) *Violation {
	v.Resembles = bug
	return v
}

// When sets At, and returns v.
func (v *Violation) When(at time.Duration) *Violation {
	v.At = at
	return v
}

// In places v at the end of a round, and returns it.
func (v *Violation) In(r *Round) *Violation {
	v.At, v.Steps = r.At, r.Steps
	return v
}

// Key identifies the fault.
func (v *Violation) Key() string { return string(v.Check) + ": " + v.Cause }

// Signature is equal for violations that are the same. The key will do for most, because a check words its cause without values.
func (v *Violation) Signature() failure.Signature {
	if v.Check == Turns {
		return failure.Stall
	}
	return cmp.Or(v.Crash, failure.Signature(v.Key()))
}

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
	// Starved is set if the run was given up because the machine was too busy for the reference as well. Awaited is what it was waiting to end.
	Starved    bool
	Awaited    *Violation
	Violations []*Violation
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

// Find returns the first violation that is the same as want, or nil.
func (r *Run) Find(want *Violation) *Violation {
	for _, v := range r.Violations {
		if v.Signature() == want.Signature() {
			return v
		}
	}
	return nil
}

// Fails reports whether the run violates a check, for whatever cause.
func (r *Run) Fails(check Check) bool {
	return slices.ContainsFunc(r.Violations, func(v *Violation) bool { return v.Check == check })
}

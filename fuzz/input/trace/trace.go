// Package trace is the input of `slotdiff fuzz swarm`: a cluster's set-up, and the steps of its clients and its operator.
//
// Invariant: a trace names nodes by their roles and has placeholders for ids, so it runs on any empty cluster with its set-up. Any subset of its
// steps is a trace too. Package draw generates traces, and package drive runs them.
package trace

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/slot"
)

// Role is what a node is when a trace begins. The node keeps that name after a failover.
type Role string

// The roles.
const (
	Master  Role = "master"  // owns the hot keys
	Replica Role = "replica" // replicates Master
	Other   Role = "other"   // owns the upper half of the slots
	Spare   Role = "spare"   // replicates Other
	Third   Role = "third"   // owns the first third of that half instead
	Standby Role = "standby" // replicates Third
	// All, as the node of a step, applies the step to each node in turn.
	All Role = "all"
)

// Master returns the node that a role replicates. It is empty for a master.
func (r Role) Master() Role { return map[Role]Role{Replica: Master, Spare: Other, Standby: Third}[r] }

// ThreeShards is the cluster in which a majority of the masters can replace one that has failed.
var ThreeShards = []Role{Master, Replica, Other, Spare, Third, Standby}

// Shapes are the other clusters that a trace can have, the smallest first.
var Shapes = [][]Role{{Master}, {Master, Replica}, {Master, Other}, {Master, Replica, Other, Spare}}

// Most keys have the hash tag HotTag, and so are in HotSlot. WarmTag is that of another slot of [Master].
const (
	HotTag  = "{b}"
	HotSlot = 3300
	WarmTag = "{c}"
	// Counter is the key whose acknowledged increments are counted. No other command names it.
	Counter = HotTag + "acknowledged"
	// ACLFile is the only value of the directive aclfile.
	ACLFile = "users.acl"
)

// Observer names the connection on which a drawn trace asks a node for its state.
const Observer = "observer"

// Setup is what cannot be changed in a running cluster.
type Setup struct {
	// Nodes is one of [Shapes], or [ThreeShards].
	Nodes []Role
	// Start has the directives with which every node starts.
	Start [][2]string
	TLS   bool
	// Reference has the nodes that run the reference's build in the target's cluster.
	Reference []Role
	// Virtual is set if the nodes run in virtual time, where Seed decides their randomness and the order of their turns.
	Virtual bool
	Seed    uint64
	// ShortIO is set if Seed also cuts the nodes' reads and writes short. It needs Virtual.
	ShortIO bool
}

// Has reports whether the cluster has a node.
func (s *Setup) Has(r Role) bool { return slices.Contains(s.Nodes, r) }

// FailsOver reports whether the cluster can replace a master by itself.
func (s *Setup) FailsOver() bool { return s.Has(Third) }

// Shard is a master with the slots that it has when a trace begins.
type Shard struct {
	Master      Role
	First, Last uint16
}

// Shards returns the cluster's shards, in the order of their slots.
func (s *Setup) Shards() []Shard {
	const half, twoThirds, last = slot.Count / 2, slot.Count * 2 / 3, slot.Count - 1
	switch {
	case s.Has(Third):
		return []Shard{{Master, 0, half - 1}, {Third, half, twoThirds}, {Other, twoThirds + 1, last}}
	case s.Has(Other):
		return []Shard{{Master, 0, half - 1}, {Other, half, last}}
	}
	return []Shard{{Master, 0, last}}
}

// IsPlain reports whether the cluster needs no certificates, no second build and no short reads and writes.
func (s *Setup) IsPlain() bool { return !s.TLS && s.Reference == nil && !s.ShortIO }

// AppendOnly reports whether the nodes start with an append-only file.
func (s *Setup) AppendOnly() bool { return slices.Contains(s.Start, [2]string{"appendonly", "yes"}) }

// Verb says what a step does. docs/reference/swarm.md describes each.
type Verb string

// These are the verbs of a connection.
const (
	Do    Verb = "do"    // sends a command, and waits until the node has read it
	Send  Verb = "send"  // sends a command, and goes on at once
	Queue Verb = "queue" // keeps a command for the connection's next write
	Tear  Verb = "tear"  // sends a percentage of a command, or with 0 all but its last value, and keeps the rest for the next write
	Call  Verb = "call"  // adds a command to the connection's next script
	Eval  Verb = "eval"  // sends that script, which is busy for some milliseconds before its last command
	Mute  Verb = "mute"  // stops reading replies
	Close Verb = "close"

	Inline Verb = "inline" // is [Do] with a line of text in the place of RESP
	Unmute Verb = "unmute" // reads on after [Mute]
	Garble Verb = "garble" // sends one of [Garbage]
	Await  Verb = "await"  // repeats a command for up to some milliseconds, until its reply matches a pattern
)

// These are the verbs of a node.
const (
	Pause    Verb = "pause"
	Resume   Verb = "resume"
	Kill     Verb = "kill"
	Truncate Verb = "truncate" // kills the node, and cuts some bytes off its append-only file
	Restart  Verb = "restart"  // starts the node if it is down
	Promote  Verb = "promote"  // has the topology hook swap a replica with its master
	Load     Verb = "load"     // keeps the node busy until the last step, and lets some milliseconds pass
)

// These are the verbs of the cluster.
const (
	Sleep    Verb = "sleep"    // lets some milliseconds pass
	Sync     Verb = "sync"     // waits a short while for the replicas to catch up
	Open     Verb = "open"     // marks the hot slot as migrating and importing
	Handover Verb = "handover" // migrates the hot slot with MIGRATE
	Migrate  Verb = "migrate"  // has the topology hook begin the server's own migration of the hot slot
	Check    Verb = "check"    // compares the data before and after an operation, when all other steps are done
	Reset    Verb = "reset"    // ends an earlier episode of the cluster: checks it, and empties the cluster
)

// These are the operations of [Check].
const (
	AfterReload    = "reload"
	AfterRestart   = "restart"
	AfterHandover  = "handover"
	AfterMigration = "migration" // the server's atomic one
)

// Step is one line of a trace. Node is empty for a verb of the cluster, and Conn for one of a node.
type Step struct {
	Node Role
	Conn string
	Verb Verb
	// N is the number that [Tear], [Eval], [Await], [Truncate], [Load] and [Sleep] take.
	N int
	// Args are a command, the first line of a script, a kind of garbage, or the operation of a check. They are shared, and must not be changed.
	Args []string
	// Until is the regular expression of [Await].
	Until string
	// Mark, unless it is zero, is the number under which a run keeps the reply. It is not saved in trace files.
	Mark int
}

// Actor is "master/c1", "master" or empty.
func (s *Step) Actor() string { return strings.TrimSuffix(string(s.Node)+"/"+s.Conn, "/") }

// IsCommand reports whether Args are a command.
func (s *Step) IsCommand() bool {
	switch s.Verb {
	case Do, Send, Queue, Tear, Call, Inline, Await:
		return true
	}
	return false
}

// Is reports whether the step has a command that begins with some words, in any case.
func (s *Step) Is(words ...string) bool {
	return s.IsCommand() && len(s.Args) >= len(words) && slices.EqualFunc(s.Args[:len(words)], words, strings.EqualFold)
}

// Trace is one episode, or what a reduction has left of it. It may begin with earlier episodes of its cluster.
type Trace struct {
	Setup
	Steps []Step
}

// Checks returns the operations of the [Check] steps in the order in which they run, which has the reloads last. DEBUG RELOAD may drop expired data
// without notifying a replica, so a later check would blame the server for a difference that no client can cause.
func (t *Trace) Checks() []string {
	var others, reloads []string
	for _, s := range t.Steps {
		switch {
		case s.Verb != Check:
		case s.Args[0] == AfterReload:
			reloads = append(reloads, s.Args[0])
		default:
			others = append(others, s.Args[0])
		}
	}
	return append(others, reloads...)
}

// Commands counts the steps that have a command.
func (t *Trace) Commands() (n int) {
	for i := range t.Steps {
		if t.Steps[i].IsCommand() {
			n++
		}
	}
	return n
}

// With returns a trace with the same set-up and other steps. If the step that turns on [ChecksPayloads] is gone, as in a reduction, the steps that
// restore damaged payloads go with it.
func (t *Trace) With(steps []Step) *Trace { return &Trace{t.Setup, t.withoutUncheckedRestores(steps)} }

// InRealTime returns the same trace set to run in real time.
func (t *Trace) InRealTime() *Trace {
	out := t.With(t.Steps)
	out.Virtual, out.Seed, out.ShortIO = false, 0, false
	return out
}

// InVirtualTime returns the same trace set to run in virtual time with the given seed.
func (t *Trace) InVirtualTime(seed uint64) *Trace {
	out := t.With(t.Steps)
	out.Virtual, out.Seed = true, seed
	return out
}

// After returns the trace preceded by the earlier episodes of its cluster.
func (t *Trace) After(history []*Trace) *Trace {
	var steps []Step
	for _, earlier := range history {
		steps = append(append(steps, earlier.Steps...), Step{Verb: Reset})
	}
	return t.With(append(steps, t.Steps...))
}

// Episodes splits the trace at each [Reset].
func (t *Trace) Episodes() (episodes []*Trace) {
	first := 0
	for i := range t.Steps {
		if t.Steps[i].Verb == Reset {
			episodes, first = append(episodes, t.With(t.Steps[first:i:i])), i+1
		}
	}
	return append(episodes, t.With(t.Steps[first:]))
}

// Without returns a copy of the trace without the steps for which drop is true.
func (t *Trace) Without(drop func(Step) bool) *Trace {
	return t.With(slices.DeleteFunc(slices.Clone(t.Steps), drop))
}

// On returns the trace for another shape, without the steps of the nodes that it lacks.
func (t *Trace) On(shape []Role) *Trace {
	absent := func(r Role) bool { return r != "" && r != All && !slices.Contains(shape, r) }
	out := t.Without(func(s Step) bool { return absent(s.Node) })
	out.Nodes, out.Reference = shape, slices.DeleteFunc(slices.Clone(t.Reference), absent)
	return out
}

// NodesOf returns the nodes that a step acts on.
func (t *Trace) NodesOf(s *Step) []Role {
	if s.Node == All {
		return t.Nodes
	}
	return []Role{s.Node}
}

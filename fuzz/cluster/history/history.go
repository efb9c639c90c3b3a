// Package history checks what clients saw against what Redis Cluster promises them.
//
// Replication is asynchronous, so the promise for a key depends on what happened to its shard: see [Level]. The package does not
// decide that; its caller has watched the cluster.
package history

import (
	"fmt"
	"strings"
	"time"
)

// Kind is what an operation does.
type Kind string

// The kinds. A key is either a counter or a list.
const (
	Incr    Kind = "incr"
	Get     Kind = "get"
	Push    Kind = "push"
	Multi   Kind = "multi"  // pushes two values in a transaction
	Script  Kind = "script" // pushes two values in a script
	Pop     Kind = "pop"    // BLPOP
	Range   Kind = "range"
	Publish Kind = "publish"
	Receive Kind = "receive" // Client is the subscription
)

func (k Kind) pushes() bool { return k == Push || k == Multi || k == Script }
func (k Kind) reads() bool  { return k == Get || k == Range }

// Writes reports whether the operation changes a key.
func (k Kind) Writes() bool { return k.pushes() || k == Incr || k == Pop }

// Outcome is what the client knows of an operation.
type Outcome string

// The outcomes.
const (
	OK      Outcome = "ok"
	Refused Outcome = "refused" // it certainly had no effect
	Unknown Outcome = "unknown" // it may take effect at any time after its call
)

// Op is one operation of a client.
type Op struct {
	Client int
	Kind   Kind
	Key    string
	// Values are those pushed, popped, read or published. No value is written twice.
	Values []string
	// N is the counter, or the length of the list after a push.
	N            int64
	Call, Return time.Duration
	Outcome      Outcome
	Err          string
	// TimedOut is set if the client gave up waiting for the reply.
	TimedOut bool
	// Node is the index of the node that the operation was last sent to.
	Node int
	// Confirmed is set if WAIT reported the write on all replicas.
	Confirmed bool
}

func (o *Op) String() string {
	s := fmt.Sprintf("%.3f-%.3f c%d n%d %s %s [%s]", o.Call.Seconds(), o.Return.Seconds(), o.Client, o.Node, o.Kind, o.Key, tail(o.Values))
	switch {
	case o.Outcome != OK:
		return fmt.Sprintf("%s %s: %q", s, o.Outcome, o.Err)
	case o.Confirmed:
		return fmt.Sprintf("%s = %d, on all replicas", s, o.N)
	}
	return fmt.Sprintf("%s = %d", s, o.N)
}

func tail(values []string) string {
	const shown = 4
	if len(values) > shown {
		return fmt.Sprintf("%d more, %s", len(values)-shown, strings.Join(values[len(values)-shown:], " "))
	}
	return strings.Join(values, " ")
}

// Level is how much Redis Cluster promises for a key. Each level includes those before it.
type Level uint8

// The levels.
const (
	// Intact: no value is invented, applied twice, reordered or split from its transaction. Any write may be lost.
	Intact Level = iota
	// KeepsConfirmed: a write that WAIT confirmed on all replicas survives.
	KeepsConfirmed
	// KeepsPrefix: so does every write that the same master had acknowledged before. It holds for a single failover.
	KeepsPrefix
	// Linearizable: nothing is lost, and the operations on the key take effect in one order that respects real time.
	Linearizable
)

func (l Level) String() string {
	return [...]string{"intact", "keeps-confirmed", "keeps-prefix", "linearizable"}[l]
}

// Span is a time from From to To.
type Span struct{ From, To time.Duration }

// Key is one key with its final content and the promise that holds for it.
type Key struct {
	Name  string
	Level Level
	// Shard is the same for keys that were on one master all the time. It matters only for KeepsPrefix.
	Shard int
	// Handoffs are the times in which the slot changed hands with writes paused. The old owner still answers reads then, so they may be stale.
	Handoffs []Span
	// Final is the list, or the counter as a single value. It is empty for a key that does not exist.
	Final []string
}

// Isolation says that a node could not reach others, such as a majority of the masters.
type Isolation struct {
	Node int
	Span
}

// History is all that [History.Check] needs.
type History struct {
	// Ops are ordered by their calls.
	Ops        []Op
	Keys       []Key
	Isolations []Isolation
	// Lags are the times in which no new write of a node could reach all its replicas.
	Lags []Isolation
	// Suspended has the nodes whose processes were stopped for a time.
	Suspended map[int]bool
	// AddressesReused is set once a node may have started at the address of another. Its peers then have two links to it until the first PONG
	// shows the wrong id, and send each message on both.
	AddressesReused bool
	// NodeTimeout is the servers' cluster-node-timeout.
	NodeTimeout time.Duration
}

// Text returns one line for each operation.
func (h *History) Text() []byte {
	b := []byte("# seconds, client, node, operation, key, values, result\n")
	for i := range h.Ops {
		b = append(append(b, h.Ops[i].String()...), '\n')
	}
	return b
}

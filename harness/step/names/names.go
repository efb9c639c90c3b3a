// Package names translates between the references of a case, such as $a.id, and the ids, addresses and ports that its actors (nodes and
// puppets) have on one side. Folding is the inverse of expanding, so both sides print the same text although all their addresses and ids
// differ.
//
// The package does not find out these values; package execute does.
package names

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// Table is one side's table of the values that a case refers to by name: $a.id, $a.addr, $a.port, $a.cport and $a.ip. It is safe for
// concurrent use.
//
// Invariant: every id, port and bus port belongs to one actor of the side.
type Table struct {
	mu       sync.RWMutex
	actors   map[string]Identity
	laterIDs map[string][]string     // actor -> the ids it has had since its first, in order
	tasks    map[string][]string     // actor -> the slot migrations it started, in order
	syncs    map[string]fullSync     // by actor
	free     map[string]*oracle.Port // keyed by reference; nil in a dry run
	folds    *folds                  // nil after a change
}

// Identity is the id and the addresses by which other nodes and puppets know a node or puppet.
type Identity struct {
	ID   string // 40 characters; empty until known
	Addr netip.AddrPort
	Bus  netip.AddrPort
	// Hidden is the bus address of a node behind a relay, which appears in its log. It is invalid if there is no relay.
	Hidden netip.AddrPort
}

// New returns an empty table for servers that really start. Unlike [NewDry], it reserves a port for each $a.freeport.
func New() *Table {
	n := NewDry()
	n.free = map[string]*oracle.Port{}
	return n
}

// NewDry returns an empty table for a dry run, which reserves no ports.
func NewDry() *Table {
	return &Table{actors: map[string]Identity{}, laterIDs: map[string][]string{}, tasks: map[string][]string{}, syncs: map[string]fullSync{}}
}

// Set records the identity of an actor that has started, and forgets the ids that it had before.
func (n *Table) Set(actor string, id Identity) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.actors[actor] = id
	delete(n.laterIDs, actor)
	n.folds = nil
}

// Rename records that an actor has a new id, as a node does after a hard reset. $a.id keeps its value until the node restarts. The new id
// is printed as $a.newid and the next as $a.newid2; a case cannot refer to those.
func (n *Table) Rename(actor, id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if known := n.actors[actor].ID; known == "" || known == id || slices.Contains(n.laterIDs[actor], id) {
		return
	}
	n.laterIDs[actor] = append(n.laterIDs[actor], id)
	n.folds = nil
}

// CurrentID returns the last id seen for an actor.
func (n *Table) CurrentID(actor string) string {
	n.mu.RLock()
	defer n.mu.RUnlock()
	if ids := n.laterIDs[actor]; len(ids) > 0 {
		return ids[len(ids)-1]
	}
	return n.actors[actor].ID
}

// Get returns the identity of an actor, and whether it has started.
func (n *Table) Get(actor string) (Identity, bool) {
	n.mu.RLock()
	defer n.mu.RUnlock()
	id, ok := n.actors[actor]
	return id, ok
}

// Lookup returns the value of a reference such as $a.id, or an error if the actor or the field does not exist.
func (n *Table) Lookup(ref scenario.Ref) (string, error) {
	if IsFreePort(ref) {
		return n.freePort(ref)
	}
	id, ok := n.Get(ref.Name)
	if !ok {
		return "", fmt.Errorf("%s: no actor %q has been started", ref, ref.Name)
	}
	switch ref.Field {
	case "id":
		if id.ID == "" {
			return "", fmt.Errorf("%s: actor %q has no node id", ref, ref.Name)
		}
		return id.ID, nil
	case "addr":
		return id.Addr.String(), nil
	case "port":
		return strconv.Itoa(int(id.Addr.Port())), nil
	case "cport":
		return strconv.Itoa(int(id.Bus.Port())), nil
	case "ip":
		return id.Addr.Addr().String(), nil
	case "replid":
		return cmp.Or(n.lastSync(ref.Name).replID, "?"), nil
	case "channel":
		return cmp.Or(n.lastSync(ref.Name).channel, "0"), nil
	}
	if id, ok := n.task(ref.Name, ref.Field); ok {
		return id, nil
	}
	return "", fmt.Errorf("%s: unknown field %q; want id, addr, port, cport, ip, task, replid, channel or freeport", ref, ref.Field)
}

// freePortField matches the fields of $a.freeport, $a.freeport2 and so on.
var freePortField = lazyre.New(`^freeport[2-9]?$`)

// IsFreePort reports whether a reference, such as $a.freeport, stands for an unused port.
func IsFreePort(ref scenario.Ref) bool { return freePortField.MatchString(ref.Field) }

// ReleasePorts releases the ports that references such as $a.freeport have reserved.
func (n *Table) ReleasePorts() {
	for _, port := range n.free {
		port.Release()
	}
}

// freePort returns the value of a reference such as $a.freeport. A side reserves the port on first use; a dry run returns a placeholder.
func (n *Table) freePort(ref scenario.Ref) (string, error) {
	if n.free == nil {
		return strconv.Itoa(oracle.PortMax), nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	name := "$" + ref.Name + "." + ref.Field
	if n.free[name] == nil {
		port, err := oracle.AcquirePort()
		if err != nil {
			return "", fmt.Errorf("%s: %w", ref, err)
		}
		n.free[name], n.folds = port, nil
	}
	return strconv.Itoa(int(n.free[name].Client())), nil
}

// ExpandAll replaces each reference in words, such as $a.id, with its value.
func (n *Table) ExpandAll(words []scenario.Word) ([]string, error) { return Expand(words, n.Lookup) }

// Expand replaces the references in words, such as $a.id, with what lookup returns.
func Expand(words []scenario.Word, lookup func(scenario.Ref) (string, error)) ([]string, error) {
	out := make([]string, len(words))
	for i, w := range words {
		s, err := w.Expand(lookup)
		if err != nil {
			return nil, err
		}
		out[i] = s
	}
	return out, nil
}

// fullSync has the values of $a.replid and $a.channel. Until a node has named them, they expand to values that no server accepts.
type fullSync struct{ replID, channel string }

// SetSync records the replication id and the client id that an actor has sent to a scripted replica. An empty one keeps its last value.
func (n *Table) SetSync(actor, replID, channel string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	last := n.syncs[actor]
	n.syncs[actor] = fullSync{cmp.Or(replID, last.replID), cmp.Or(channel, last.channel)}
}

func (n *Table) lastSync(actor string) fullSync {
	n.mu.RLock()
	defer n.mu.RUnlock()
	return n.syncs[actor]
}

// TaskIDLen is the length of the id of a slot migration.
const TaskIDLen = len(noTask)

// noTask is the id of a slot migration (a task) that was never started, so that a case can ask about an unknown task.
const noTask = "0000000000000000000000000000000000000000"

// AddTask records a slot migration that an actor started. $a.task is the first that node a started, and $a.task2 the second.
func (n *Table) AddTask(actor, id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.tasks[actor] = append(n.tasks[actor], id)
	n.folds = nil
}

// HasTask reports whether [Table.AddTask] has recorded a slot migration.
func (n *Table) HasTask(actor, id string) bool {
	n.mu.RLock()
	defer n.mu.RUnlock()
	return slices.Contains(n.tasks[actor], id)
}

// task returns the id of the slot migration that $actor.task or $actor.taskN stands for.
func (n *Table) task(actor, field string) (id string, ok bool) {
	number, isTask := strings.CutPrefix(field, "task")
	i := 1
	if number != "" {
		var err error
		if i, err = strconv.Atoi(number); err != nil || i < 2 || strconv.Itoa(i) != number {
			return "", false
		}
	}
	n.mu.RLock()
	defer n.mu.RUnlock()
	if ids := n.tasks[actor]; i <= len(ids) {
		return ids[i-1], isTask
	}
	return noTask, isTask
}

// taskName returns the name under which answers show an actor's slot migration i: $a.task for 0, $a.task2 for 1, and so on.
func taskName(actor string, i int) string {
	if i == 0 {
		return "$" + actor + ".task"
	}
	return "$" + actor + ".task" + strconv.Itoa(i+1)
}

package runner

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"sync"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle"
)

// names is one side's table of the values that a case refers to by name: $a.id, $a.addr, $a.port, $a.cport and $a.ip. Folding is the
// inverse of expanding, so both sides print the same text although all their addresses and ids differ.
//
// Invariant: every id, port and bus port belongs to one actor of the side.
type names struct {
	mu       sync.RWMutex
	actors   map[string]identity
	laterIDs map[string][]string     // actor -> the ids it has had since its first, in order
	tasks    map[string][]string     // actor -> the slot migrations it started, in order
	free     map[string]*oracle.Port // keyed by reference; nil in a dry run
	folds    *folds                  // nil after a change
}

// identity is how the other actors know an actor.
type identity struct {
	id   string // 40 characters; empty until known
	addr netip.AddrPort
	bus  netip.AddrPort
	// hidden is the bus address of a node behind a relay, which appears in its log. It is invalid if there is no relay.
	hidden netip.AddrPort
}

func newNames() *names {
	return &names{actors: map[string]identity{}, laterIDs: map[string][]string{}, tasks: map[string][]string{}}
}

func (n *names) set(actor string, id identity) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.actors[actor] = id
	delete(n.laterIDs, actor)
	n.folds = nil
}

// rename records that an actor has a new id, as a node does after a hard reset. $a.id keeps its value until the node restarts. The new id
// is printed as $a.newid and the next as $a.newid2; a case cannot refer to those.
func (n *names) rename(actor, id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if known := n.actors[actor].id; known == "" || known == id || slices.Contains(n.laterIDs[actor], id) {
		return
	}
	n.laterIDs[actor] = append(n.laterIDs[actor], id)
	n.folds = nil
}

// currentID returns the last id seen for an actor.
func (n *names) currentID(actor string) string {
	n.mu.RLock()
	defer n.mu.RUnlock()
	if ids := n.laterIDs[actor]; len(ids) > 0 {
		return ids[len(ids)-1]
	}
	return n.actors[actor].id
}

func (n *names) get(actor string) (identity, bool) {
	n.mu.RLock()
	defer n.mu.RUnlock()
	id, ok := n.actors[actor]
	return id, ok
}

// lookup returns the value of a reference, or an error if the actor or the field does not exist.
func (n *names) lookup(ref scenario.Ref) (string, error) {
	if freePortField.MatchString(ref.Field) {
		return n.freePort(ref)
	}
	id, ok := n.get(ref.Name)
	if !ok {
		return "", fmt.Errorf("%s: no actor %q has been started", ref, ref.Name)
	}
	switch ref.Field {
	case "id":
		if id.id == "" {
			return "", fmt.Errorf("%s: actor %q has no node id", ref, ref.Name)
		}
		return id.id, nil
	case "addr":
		return id.addr.String(), nil
	case "port":
		return strconv.Itoa(int(id.addr.Port())), nil
	case "cport":
		return strconv.Itoa(int(id.bus.Port())), nil
	case "ip":
		return id.addr.Addr().String(), nil
	}
	if id, ok := n.task(ref.Name, ref.Field); ok {
		return id, nil
	}
	return "", fmt.Errorf("%s: unknown field %q; want id, addr, port, cport, ip, task or freeport", ref, ref.Field)
}

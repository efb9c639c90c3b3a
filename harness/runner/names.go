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

// names is one side's table of the values that a case calls by name: $a.id,
// $a.addr, $a.port, $a.cport, $a.ip. Expanding and folding are inverse, so that
// both sides print the same text although every address and id differs.
//
// Invariant: every id, port and bus port belongs to one actor of the side.
type names struct {
	mu     sync.RWMutex
	actors map[string]identity
	anew   map[string][]string     // actor -> the ids that it has been seen with since it was given its own, in order
	tasks  map[string][]string     // actor -> the slot migrations that it began, in order
	free   map[string]*oracle.Port // by reference; nil in a rehearsal
	folds  *folds                  // nil after a change
}

// identity is what the others know an actor by.
type identity struct {
	id   string // 40 characters; empty until known
	addr netip.AddrPort
	bus  netip.AddrPort
	// hidden is a node's own bus port behind its relay, for logs; invalid without relay.
	hidden netip.AddrPort
}

func newNames() *names {
	return &names{actors: map[string]identity{}, anew: map[string][]string{}, tasks: map[string][]string{}}
}

func (n *names) set(actor string, id identity) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.actors[actor] = id
	delete(n.anew, actor)
	n.folds = nil
}

// rename notes that an actor is seen with another id than its own, as a node is after a hard reset. $a.id stays what it was until the
// node is started again; the other id is printed as $a.newid, and the next as $a.newid2, which are no references.
func (n *names) rename(actor, id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if known := n.actors[actor].id; known == "" || known == id || slices.Contains(n.anew[actor], id) {
		return
	}
	n.anew[actor] = append(n.anew[actor], id)
	n.folds = nil
}

// present is the id that an actor was seen with last.
func (n *names) present(actor string) string {
	n.mu.RLock()
	defer n.mu.RUnlock()
	if ids := n.anew[actor]; len(ids) > 0 {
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

// lookup is the value of a reference. An actor that the side does not have, and
// a field that an actor does not have, is an error.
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
	return "", fmt.Errorf("%s: no field %q; there are id addr port cport ip task freeport", ref, ref.Field)
}

package mask

import (
	"slices"
	"sync"
)

// Tally counts, over a run, how often each mask was tried and how often it changed an answer. The zero value is ready to use, and it is
// safe for concurrent use.
type Tally struct {
	mu             sync.Mutex
	tried, changed map[string]int
}

// Note adds one call of Apply: its context and the names it returned.
func (t *Tally) Note(ctx Context, used []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tried == nil {
		t.tried, t.changed = map[string]int{}, map[string]int{}
	}
	for _, m := range byKind[ctx.Kind] {
		t.tried[m.Name]++
	}
	for _, name := range used {
		t.changed[name]++
	}
}

// Count returns how many answers the mask was tried on, and how many it changed.
func (t *Tally) Count(name string) (tried, changed int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.tried[name], t.changed[name]
}

// Stale returns the sorted names of the masks that were tried at least enough times and never changed anything. Either the field is gone or
// the mask no longer finds it.
func (t *Tally) Stale(enough int) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var names []string
	for name, n := range t.tried {
		if n >= enough && t.changed[name] == 0 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

package breakpoints

import (
	"context"
	"errors"
	"maps"
	"os"
	"slices"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// Watch finds out which lines the servers of one run execute. Its hits also count in [Set.Hits].
type Watch struct {
	set   *Set
	table string
}

// Watch returns the context in which to start the servers that are to be watched. They get a fresh copy of every breakpoint, including those that
// earlier servers have hit and so removed.
func (s *Set) Watch(ctx context.Context) (context.Context, *Watch, error) {
	w := &Watch{set: s, table: s.table(s.watches.Add(1))}
	if err := os.WriteFile(w.table, s.encode(), 0o600); err != nil {
		return ctx, nil, err
	}
	return runenv.With(ctx, func(env *runenv.Env) { env.BreakpointTable = w.table }), w, nil
}

// End is called after the servers have ended. It returns the lines that have run, as indexes into those of [Set.Arm].
func (w *Watch) End() (ran []int, _ error) {
	hit, servers, err := readTable(w.table)
	for i, line := range w.set.lines {
		if slices.ContainsFunc(line.Addresses, func(address uint64) bool { return hit[address] }) {
			ran = append(ran, i)
		}
	}
	w.set.mu.Lock()
	defer w.set.mu.Unlock()
	maps.Copy(w.set.watched, hit)
	w.set.watchedServers += servers
	return ran, errors.Join(err, os.Remove(w.table))
}

//go:build slow

package migrationtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/cluster/workload"
)

// tags are hash tags of slots 0 and up.
var tags = func() (list [100]string) {
	for s := range list {
		list[s] = workload.Tag(uint16(s))
	}
	return list
}()

// writer is a client that writes to keys of its own, so that it knows at any time what they must be.
type writer struct {
	name string
	rand *rand.Rand
	to   *router
	want workload.Ledger
	done int
}

// write changes a key and records the reply.
func (w *writer) write() error {
	n := w.rand.IntN(40)
	kind := workload.Kind(n) % workload.Kinds
	key := fmt.Sprintf("%s%s:%d", tags[w.rand.IntN(len(tags))], w.name, n)
	value := fmt.Sprint(w.done)
	words := kind.Add(key, value)
	if len(w.want[key].Values) > 0 && w.rand.IntN(50) == 0 {
		words, value = []string{"DEL", key}, ""
	}
	if err := w.to.send([][]string{words}, nil); err != nil {
		return err
	}
	w.done++
	if value == "" {
		delete(w.want, key)
	} else {
		w.want.Add(key, kind, value)
	}
	return nil
}

// load is a group of writers that run until they are stopped.
type load struct {
	writers []*writer
	stop    atomic.Bool
	wg      sync.WaitGroup
}

func startLoad(t testing.TB, first *server, writers int) *load {
	l := &load{}
	for i := range writers {
		w := &writer{name: fmt.Sprint("w", i), rand: rand.New(rand.NewPCG(1, uint64(i))), to: newRouter(first), want: workload.Ledger{}}
		l.writers = append(l.writers, w)
		l.wg.Go(func() {
			for !l.stop.Load() {
				if err := w.write(); err != nil {
					t.Errorf("writer %d: %v", i, err)
					return
				}
			}
		})
	}
	return l
}

// end stops the writers and returns how much they wrote.
func (l *load) end() (writes int) {
	l.stop.Store(true)
	l.wg.Wait()
	for _, w := range l.writers {
		writes += w.done
		w.to.close()
	}
	return writes
}

// check compares all keys that the writers know with those of a server.
func (l *load) check(t testing.TB, s *server) {
	t.Helper()
	keys := 0
	for _, w := range l.writers {
		s.has(w.want)
		keys += len(w.want)
	}
	if n := s.ask("DBSIZE").Int; n != int64(keys) {
		t.Errorf("%s has %d keys, want %d", s.Name(), n, keys)
	}
}

// has compares the keys of a ledger with those of the server.
func (s *server) has(keys workload.Ledger) {
	s.t.Helper()
	for key, want := range keys {
		if got := want.Kind.Values(s.ask(want.Kind.Read(key)...)); !slices.Equal(got, want.Values) {
			s.t.Errorf("%s has %d elements in %s, want %d; the last ones are %q, want %q",
				s.Name(), len(got), key, len(want.Values), last(got), last(want.Values))
		}
	}
}

func last(list []string) []string { return list[max(0, len(list)-3):] }

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}

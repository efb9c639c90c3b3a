package busgen

import (
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// saveEvery is the number of ops between two savepoints. Copying the model costs as much as several packets.
const saveEvery = 96

// savepoint is a copy of the scheduler after the first ops of an episode. A rollback resumes from it.
type savepoint struct {
	sched *scheduler // it has only the steps of the open segment
	ops   int
}

// save copies c without the steps of closed segments, which never change.
func (c *scheduler) save() savepoint {
	s := savepoint{sched: c.clone(), ops: c.op}
	if c.packets == 0 {
		s.sched.from = len(c.steps)
	}
	s.sched.steps = slices.Clone(c.steps[s.sched.from:])
	return s
}

// resume returns a copy of the saved scheduler. It reuses the steps of old, which must not be used afterwards.
func (s *savepoint) resume(old *scheduler) *scheduler {
	c := s.sched.clone()
	c.steps = append(old.steps[:c.from], s.sched.steps...)
	return c
}

// clone copies the scheduler without its steps.
func (c *scheduler) clone() *scheduler {
	k := *c
	k.model, k.steps, k.scratch = c.model.clone(), nil, nil
	return &k
}

// clone copies the model without its coverage.
func (t *model) clone() *model {
	k := *t
	k.rand = new(rand.PCG)
	*k.rand = *t.rand
	k.n = t.n.Clone(k.rand)
	k.watch = t.watch.Clone()
	k.coverage = Coverage{}
	k.dials = maps.Clone(t.dials)
	k.byID = map[cluster.LinkID]*modelLink{}
	for i, l := range t.links {
		if k.links[i] = nil; l != nil && l.open { // a closed link behaves like none
			c := *l
			c.buf, c.lastPing = slices.Clone(l.buf), slices.Clone(l.lastPing)
			k.links[i], k.byID[l.id] = &c, &c
		}
	}
	return &k
}

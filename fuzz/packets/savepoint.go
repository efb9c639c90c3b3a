package packets

import (
	"maps"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// saveEvery is how many ops lie between two savepoints. To copy a twin costs as much as some packets.
const saveEvery = 96

// savepoint is a conductor that has done the first ops of an episode and no more. When an op is given up, the episode goes on from there.
type savepoint struct {
	cond *conductor // its steps are those of the segment that was open, from cond.from on
	ops  int
}

// save keeps what c has done, all but the steps of closed segments, which never change.
func (c *conductor) save() savepoint {
	s := savepoint{cond: c.clone(), ops: c.op}
	if c.packets == 0 {
		s.cond.from = len(c.steps)
	}
	s.cond.steps = slices.Clone(c.steps[s.cond.from:])
	return s
}

// resume is a conductor as it was saved. It takes over the steps of one that went on from there and is not used any more.
func (s *savepoint) resume(gone *conductor) *conductor {
	gone.free()
	c := s.cond.clone()
	c.steps = append(gone.steps[:c.from], s.cond.steps...)
	return c
}

// clone is another conductor in the same state, but for its steps.
func (c *conductor) clone() *conductor {
	k := *c
	k.twin, k.steps, k.glued = c.twin.clone(), nil, nil
	return &k
}

// clone is another twin in the same state, which has reached nothing yet.
func (t *twin) clone() *twin {
	k := *t
	k.rand = new(rand.PCG)
	*k.rand = *t.rand
	unused, _ := unusedCores.Get().(*cluster.Node)
	k.n = t.n.CloneReusing(k.rand, unused)
	k.acts = tokens{}
	k.dials = maps.Clone(t.dials)
	k.sent = slices.Clone(t.sent)
	k.byID = map[cluster.LinkID]*twinLink{}
	for i, l := range t.links {
		if k.links[i] = nil; l != nil && l.open { // a closed link behaves like none
			c := *l
			c.buf, c.said = slices.Clone(l.buf), slices.Clone(l.said)
			k.links[i], k.byID[l.id] = &c, &c
		}
	}
	return &k
}

// unusedCores holds the cores of discarded models. Their slot tables of 128 kB would otherwise be half of what generation allocates.
var unusedCores sync.Pool

// free gives up the model, which must not be used again.
func (t *twin) free() {
	unusedCores.Put(t.n)
	t.n = nil
}

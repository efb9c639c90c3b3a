package store

import "github.com/tidwall/btree"

// wideZSet holds the members of a ZSet that are not in a page.
type wideZSet struct {
	members   []Scored
	index     map[string]int // each member's position
	order     *btree.BTreeG[Scored]
	lastAdded btree.PathHint // speeds up adding members in order
	nodeBytes int            // the sum of [nodeBytes]
}

// orderDegree keeps the nodes of the tree narrow, because finding a rank visits the children of each node one by one.
const orderDegree = 8

func newWideZSet() *wideZSet {
	return &wideZSet{index: map[string]int{}, order: btree.NewBTreeGOptions(Scored.before, btree.Options{NoLocks: true, Degree: orderDegree})}
}

// reserve sizes an empty set for n members.
func (w *wideZSet) reserve(n int) {
	w.members, w.index = make([]Scored, 0, n), make(map[string]int, n)
}

// add adds a new member.
func (w *wideZSet) add(m Scored) {
	w.index[m.Member] = len(w.members)
	w.members = append(w.members, m)
	w.order.SetHint(m, &w.lastAdded)
	w.nodeBytes += nodeBytes(m.Member)
}

// move changes the score of the member at a position.
func (w *wideZSet) move(i int, score float64) {
	w.order.Delete(w.members[i])
	w.members[i].Score = score
	w.order.Set(w.members[i])
}

// delete removes the member at a position, which the last member takes.
func (w *wideZSet) delete(i int) {
	m, last := w.members[i], len(w.members)-1
	w.members[i] = w.members[last]
	w.index[w.members[i].Member] = i
	w.members[last] = Scored{}
	w.members = w.members[:last]
	delete(w.index, m.Member)
	w.order.Delete(m)
	w.nodeBytes -= nodeBytes(m.Member)
}

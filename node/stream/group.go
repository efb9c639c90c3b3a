package stream

import (
	"maps"
	"slices"

	"github.com/tidwall/btree"
)

// Group is a consumer group: its read position, and the entries that were delivered but not acknowledged.
type Group struct {
	Last      ID    // the last ID delivered to any consumer
	Read      int64 // the number of entries up to Last, or Unknown
	Pending   PendingList
	Consumers map[string]*Consumer

	oldest, newest *Pending // the ends of a list ordered by delivery time
	walks          uint64   // how often Oldest has been called
}

// Consumer is a member of a group.
type Consumer struct {
	Name    string
	Seen    int64 // its last attempted interaction, in ms
	Active  int64 // its last successful interaction, in ms; -1 means never
	Pending PendingList
}

// Pending is an entry that was delivered to a consumer and not acknowledged.
type Pending struct {
	ID        ID
	Delivered int64 // the last delivery, in ms; change it with Group.Redeliver
	Count     int64 // the number of deliveries
	Consumer  *Consumer

	older, newer *Pending
	walk         uint64 // the last call of Group.Oldest that has seen the entry
}

// PendingList is a PEL: a set of pending entries, ordered by ID. The zero list is empty.
type PendingList struct{ tree *btree.BTreeG[*Pending] }

func byID(a, b *Pending) bool { return a.ID.Compare(b.ID) < 0 }

// Len returns the number of pending entries.
func (l *PendingList) Len() int {
	if l.tree == nil {
		return 0
	}
	return l.tree.Len()
}

// Get returns the pending entry with an ID, or nil.
func (l *PendingList) Get(id ID) *Pending {
	if l.tree == nil {
		return nil
	}
	p, _ := l.tree.Get(&Pending{ID: id})
	return p
}

// From calls f for every pending entry at or after an ID, until it returns false. f may remove the entry that it is given.
func (l *PendingList) From(id ID, f func(p *Pending) bool) {
	for p := l.first(id); p != nil; {
		next, more := p.ID.Next()
		if !f(p) || !more {
			return
		}
		p = l.first(next)
	}
}

// first returns the first pending entry at or after an ID.
func (l *PendingList) first(id ID) (out *Pending) {
	if l.tree != nil {
		l.tree.Ascend(&Pending{ID: id}, func(p *Pending) bool { out = p; return false })
	}
	return out
}

// Ends returns the first and last entries, or nil if the list is empty.
func (l *PendingList) Ends() (first, last *Pending) {
	if l.tree != nil {
		first, _ = l.tree.Min()
		last, _ = l.tree.Max()
	}
	return first, last
}

func (l *PendingList) add(p *Pending) {
	if l.tree == nil {
		l.tree = btree.NewBTreeGOptions(byID, btree.Options{NoLocks: true, Degree: 16})
	}
	l.tree.Set(p)
}

func (l *PendingList) remove(p *Pending) { l.tree.Delete(p) }

// AddGroup creates a group. It returns false if the name is taken. Mirrors t_stream.c:streamCreateCG.
func (s *Stream) AddGroup(name string, last ID, read int64) (*Group, bool) {
	if s.Groups[name] != nil {
		return nil, false
	}
	if s.Groups == nil {
		s.Groups = map[string]*Group{}
	}
	g := &Group{Last: last, Read: read, Consumers: map[string]*Consumer{}}
	s.Groups[name] = g
	return g, true
}

// AddConsumer creates a consumer. It returns false if the name is taken. Mirrors t_stream.c:streamCreateConsumer.
func (g *Group) AddConsumer(name string, now int64) (*Consumer, bool) {
	if c := g.Consumers[name]; c != nil {
		return c, false
	}
	c := &Consumer{Name: name, Seen: now, Active: -1}
	g.Consumers[name] = c
	return c, true
}

// RemoveConsumer deletes a consumer and its pending entries.
func (g *Group) RemoveConsumer(c *Consumer) {
	c.Pending.From(ID{}, func(p *Pending) bool { g.Acknowledge(p); return true })
	delete(g.Consumers, c.Name)
}

// Deliver makes an entry pending for a consumer. to may be nil if Assign sets it later.
func (g *Group) Deliver(id ID, to *Consumer, now, count int64) *Pending {
	p := &Pending{ID: id, Delivered: now, Count: count}
	g.Pending.add(p)
	g.insert(p)
	if to != nil {
		g.Assign(p, to)
	}
	return p
}

// Assign moves a pending entry to another consumer.
func (g *Group) Assign(p *Pending, to *Consumer) {
	if p.Consumer == to {
		return
	}
	if p.Consumer != nil {
		p.Consumer.Pending.remove(p)
	}
	p.Consumer = to
	to.Pending.add(p)
}

// Redeliver changes when a pending entry was delivered. Mirrors t_stream.c:pelListUpdate.
func (g *Group) Redeliver(p *Pending, at int64) {
	g.unlink(p)
	p.Delivered = at
	g.insert(p)
}

// Acknowledge removes a pending entry.
func (g *Group) Acknowledge(p *Pending) {
	g.unlink(p)
	g.Pending.remove(p)
	if p.Consumer != nil {
		p.Consumer.Pending.remove(p)
	}
}

// Oldest calls f for the pending entries in delivery order, until it returns false or has seen each of them once. f may redeliver or acknowledge the
// entry that it is given.
func (g *Group) Oldest(f func(p *Pending) bool) {
	g.walks++
	for p := g.oldest; p != nil; {
		next := p.newer
		if p.walk != g.walks { // a redelivered entry moves behind the others, and comes up again
			p.walk = g.walks
			if !f(p) {
				return
			}
		}
		p = next
	}
}

// insert puts a pending entry after those delivered at the same time. Mirrors t_stream.c:pelListInsertSorted.
func (g *Group) insert(p *Pending) {
	before := g.newest
	for before != nil && before.Delivered > p.Delivered {
		before = before.older
	}
	p.older = before
	if before == nil {
		p.newer, g.oldest = g.oldest, p
	} else {
		p.newer, before.newer = before.newer, p
	}
	if p.newer == nil {
		g.newest = p
	} else {
		p.newer.older = p
	}
}

func (g *Group) unlink(p *Pending) {
	if p.older == nil {
		g.oldest = p.newer
	} else {
		p.older.newer = p.newer
	}
	if p.newer == nil {
		g.newest = p.older
	} else {
		p.newer.older = p.older
	}
	p.older, p.newer = nil, nil
}

func (g *Group) clone() *Group {
	out := &Group{Last: g.Last, Read: g.Read, Consumers: make(map[string]*Consumer, len(g.Consumers))}
	for name, c := range g.Consumers {
		out.Consumers[name] = &Consumer{Name: c.Name, Seen: c.Seen, Active: c.Active}
	}
	for p := g.oldest; p != nil; p = p.newer {
		out.Deliver(p.ID, out.Consumers[p.Consumer.Name], p.Delivered, p.Count)
	}
	return out
}

// Names returns the names of groups, consumers or producers in byte order, as Redis lists them.
func Names[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// Read advances a group's position to a newly delivered entry. Mirrors that part of t_stream.c:streamReplyWithRange.
func (s *Stream) Read(g *Group, id ID) {
	if g.Read != Unknown && g.Last.Compare(s.First) >= 0 && !s.hasTombstonesFrom(g.Last) {
		g.Read++
	} else if s.Added > 0 {
		g.Read = s.Estimate(id)
	}
	g.Last = id
}

// Lag returns how many entries a group has yet to read, or false if that is unknown. Mirrors t_stream.c:streamReplyWithCGLag.
func (s *Stream) Lag(g *Group) (int64, bool) {
	switch {
	case s.Added == 0, s.Length == 0:
		return 0, true
	case g.Last.Compare(s.First) < 0 && s.MaxDeleted.Compare(s.First) < 0:
		return int64(s.Length), true
	case g.Read != Unknown && !s.hasTombstonesFrom(g.Last):
		return int64(s.Added) - g.Read, true
	}
	if read := s.Estimate(g.Last); read != Unknown {
		return int64(s.Added) - read, true
	}
	return 0, false
}

// Referenced reports whether a group has not read an entry yet, or has not acknowledged it.
// Mirrors t_stream.c:streamEntryIsReferenced.
func (s *Stream) Referenced(id ID) bool {
	for _, g := range s.Groups {
		if g.Last.Compare(id) < 0 || g.Pending.Get(id) != nil {
			return true
		}
	}
	return false
}

// Release removes an entry from the pending lists of all groups. Mirrors t_stream.c:streamCleanupEntryCGroupRefs.
func (s *Stream) Release(id ID) {
	for _, g := range s.Groups {
		if p := g.Pending.Get(id); p != nil {
			g.Acknowledge(p)
		}
	}
}

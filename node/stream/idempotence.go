package stream

import "slices"

// Idempotence is a stream's state for XADD IDMP, with which a producer names each entry by an idempotent ID so that it is added only once.
type Idempotence struct {
	Duration   int64 // how long an idempotent ID is kept, in seconds
	MaxEntries int64 // how many are kept per producer
	Producers  map[string]*Producer
	Named      uint64 // the total number of idempotent IDs added
	Duplicates uint64 // the total number of duplicates detected
}

// Producer holds one producer's idempotent IDs, oldest first.
type Producer struct {
	Names []Named
	ids   map[string]ID
}

// Named maps an idempotent ID to its entry.
type Named struct {
	Name string
	ID   ID
}

// Producer returns the named producer, creating it if necessary.
func (i *Idempotence) Producer(name string) *Producer {
	p := i.Producers[name]
	if p == nil {
		p = &Producer{ids: map[string]ID{}}
		if i.Producers == nil {
			i.Producers = map[string]*Producer{}
		}
		i.Producers[name] = p
	}
	return p
}

// ID returns the entry that has the given idempotent ID.
func (p *Producer) ID(name string) (ID, bool) {
	id, ok := p.ids[name]
	return id, ok
}

// Load adds a saved idempotent ID. It returns false for a duplicate.
func (p *Producer) Load(name string, id ID) bool {
	if _, twice := p.ids[name]; twice {
		return false
	}
	p.ids[name] = id
	p.Names = append(p.Names, Named{name, id})
	return true
}

// Name records an entry's idempotent ID, and drops the oldest if there are too many. Mirrors t_stream.c:idmpInsertEntry.
func (i *Idempotence) Name(p *Producer, name string, id ID) {
	p.Load(name, id)
	i.Named++
	if int64(len(p.Names)) > i.MaxEntries {
		p.forget(1)
	}
}

// Drop removes one idempotent ID.
func (p *Producer) Drop(name string) {
	delete(p.ids, name)
	p.Names = slices.DeleteFunc(p.Names, func(e Named) bool { return e.Name == name })
}

func (p *Producer) forget(n int) {
	for _, old := range p.Names[:n] {
		delete(p.ids, old.Name)
	}
	p.Names = slices.Delete(p.Names, 0, n)
}

// Stale reports whether Expire would change something.
func (i *Idempotence) Stale(now int64) bool {
	for _, p := range i.Producers {
		if len(p.Names) == 0 || p.Names[0].ID.MS <= i.oldest(now) {
			return true
		}
	}
	return false
}

// oldest returns the entry time up to which idempotent IDs have expired.
func (i *Idempotence) oldest(now int64) uint64 { return uint64(now - i.Duration*1000) }

// Expire drops expired idempotent IDs. Mirrors t_stream.c:handleExpiredIdmpEntries.
func (i *Idempotence) Expire(now int64) {
	until := i.oldest(now)
	for name, p := range i.Producers {
		n := slices.IndexFunc(p.Names, func(e Named) bool { return e.ID.MS > until })
		if n < 0 {
			delete(i.Producers, name)
		} else {
			p.forget(n)
		}
	}
	if len(i.Producers) == 0 {
		i.Producers = nil
	}
}

// Tracked returns the number of idempotent IDs kept.
func (i *Idempotence) Tracked() (n int) {
	for _, p := range i.Producers {
		n += len(p.Names)
	}
	return n
}

func (i Idempotence) clone() Idempotence {
	from := i.Producers
	i.Producers = nil
	for name, p := range from {
		dup := i.Producer(name)
		for _, e := range p.Names {
			dup.Load(e.Name, e.ID)
		}
	}
	return i
}

package rdb

import (
	"encoding/binary"
	"math"

	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/node/stream"
)

// appendStream mirrors the streams of rdb.c:rdbSaveObject.
func (e *Encoder) appendStream(b []byte, s *stream.Stream) []byte {
	id := func(id stream.ID) { b = appendLength(appendLength(b, id.MS), id.Seq) }
	millis := func(t int64) { b = binary.LittleEndian.AppendUint64(b, uint64(t)) }
	b = appendLength(b, uint64(s.TreeKeys()))
	s.Nodes(func(id stream.ID, lp []byte) { b = e.appendString(e.appendString(b, id.Bytes()), lp) })
	b = appendLength(b, s.Length)
	id(s.Last)
	id(s.First)
	id(s.MaxDeleted)
	b = appendLength(b, s.Added)
	b = appendLength(b, uint64(len(s.Groups)))
	for _, name := range stream.Names(s.Groups) {
		g := s.Groups[name]
		b = e.appendString(b, []byte(name))
		id(g.Last)
		b = appendLength(b, uint64(g.Read))
		b = appendLength(b, uint64(g.Pending.Len()))
		g.Pending.From(stream.ID{}, func(p *stream.Pending) bool {
			b = p.ID.AppendBytes(b)
			millis(p.Delivered)
			b = appendLength(b, uint64(p.Count))
			return true
		})
		b = appendLength(b, uint64(len(g.Consumers)))
		for _, name := range stream.Names(g.Consumers) {
			c := g.Consumers[name]
			b = e.appendString(b, []byte(name))
			millis(c.Seen)
			millis(c.Active)
			b = appendLength(b, uint64(c.Pending.Len()))
			c.Pending.From(stream.ID{}, func(p *stream.Pending) bool { b = p.ID.AppendBytes(b); return true })
		}
	}
	b = appendLength(appendLength(b, uint64(s.Duration)), uint64(s.MaxEntries))
	b = appendLength(b, uint64(len(s.Producers)))
	for _, name := range stream.Names(s.Producers) {
		p := s.Producers[name]
		b = appendLength(e.appendString(b, []byte(name)), uint64(len(p.Names)))
		for _, n := range p.Names {
			b = e.appendString(b, []byte(n.Name))
			id(n.ID)
		}
	}
	return appendLength(appendLength(b, s.Named), s.Duplicates)
}

// Limits of the idempotence of a stream (CONFIG_STREAM_IDMP_*).
const (
	maxDuration = 86400
	maxNames    = 10000
)

// stream reads a stream. Mirrors the streams of rdb.c:rdbLoadObject.
func (in *input) stream(kind byte) *store.Object {
	s := &stream.Stream{Duration: 100, MaxEntries: 100}
	for n := in.count(); n > 0; n-- {
		key := in.string()
		if len(key) != 16 {
			in.fail("a stream node whose key is not an ID")
		}
		if wrong := s.LoadNode(stream.ParseID(key), in.string()); wrong != "" {
			in.fail("Stream listpack integrity check failed: %s", wrong)
		}
	}
	s.Length = in.count()
	s.Last = in.id()
	if kind != typeStream {
		s.First, s.MaxDeleted = in.id(), in.id()
		s.Added = in.count()
	} else {
		s.Added = s.Length
		if s.Length > 0 {
			s.First = s.Edge(true, false)
		}
	}
	if live := s.Live(); live != s.Length {
		in.fail("a stream of length %d that has %d entries", s.Length, live)
	}
	for groups := in.count(); groups > 0; groups-- {
		in.group(s, kind)
	}
	if kind == typeStream4 {
		in.idempotence(&s.Idempotence)
	}
	return store.NewStream(s)
}

// id reads an ID that is saved as two lengths.
func (in *input) id() stream.ID {
	ms := in.count()
	return stream.ID{MS: ms, Seq: in.count()}
}

// rawID reads an ID that is saved as its bytes.
func (in *input) rawID() stream.ID { return stream.ParseID(in.fixed(16)) }

func (in *input) group(s *stream.Stream, kind byte) {
	name := string(in.string())
	last := in.id()
	var read int64
	if kind != typeStream {
		read = int64(in.count())
	} else {
		read = s.Estimate(last)
	}
	g, isNew := s.AddGroup(name, last, read)
	if !isNew {
		in.fail("duplicate consumer group %q", name)
	}
	for n := in.count(); n > 0; n-- {
		id := in.rawID()
		if g.Pending.Get(id) != nil {
			in.fail("a consumer group with a duplicate PEL entry")
		}
		at := in.millis()
		g.Deliver(id, nil, at, int64(in.count()))
	}
	for consumers := in.count(); consumers > 0; consumers-- {
		name := string(in.string())
		c, isNew := g.AddConsumer(name, in.millis())
		if !isNew {
			in.fail("Duplicate stream consumer detected: %q", name)
		}
		c.Active = c.Seen
		if kind == typeStream3 || kind == typeStream4 {
			c.Active = in.millis()
		}
		for n := in.count(); n > 0; n-- {
			p := g.Pending.Get(in.rawID())
			if p == nil {
				in.fail("a consumer's PEL entry is missing from the group's PEL")
			}
			if p.Consumer == c {
				in.fail("Duplicated consumer PEL entry")
			}
			if p.Consumer != nil {
				in.fail("a PEL entry that two consumers share")
			}
			g.Assign(p, c)
		}
	}
	g.Pending.From(stream.ID{}, func(p *stream.Pending) bool {
		if p.Consumer == nil {
			in.fail("a consumer group with a PEL entry that has no consumer")
		}
		return true
	})
}

// idempotence mirrors rdb.c:rdbLoadStreamIdmpEntries and what is around it.
func (in *input) idempotence(i *stream.Idempotence) {
	duration, most := in.count(), in.count()
	if duration < 1 || duration > maxDuration || most < 1 || most > maxNames {
		in.fail("invalid IDMP settings: %d entries per producer for %d s", most, duration)
	}
	i.Duration, i.MaxEntries = int64(duration), int64(most)
	for n := in.count(); n > 0; n-- {
		p := i.Producer(string(in.string()))
		for names := in.count(); names > 0; names-- {
			name := string(in.string())
			if !p.Load(name, in.id()) {
				in.fail("a producer with the duplicate idempotent ID %q", name)
			}
		}
	}
	i.Named, i.Duplicates = in.count(), in.count()
	if i.Named > math.MaxInt64 || i.Duplicates > math.MaxInt64 {
		in.fail("a stream whose IDMP counters are out of range")
	}
}

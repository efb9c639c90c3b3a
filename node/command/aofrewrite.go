package command

import (
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/node/stream"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// AppendState appends to b the commands that recreate the functions and all keys, except keys in slots that await trimming.
func (e *Engine) AppendState(b []byte) []byte {
	b = AppendLibraries(b, e.scripts.Libraries.Sources())
	trimming := e.migration.TrimSlots()
	e.DB.Each(e.clock.Now.Ms(), func(o *store.Object) {
		if trimming.Empty() || !trimming.Has(slot.Of([]byte(o.Key()))) {
			b = AppendObject(b, o)
		}
	})
	return b
}

// wordsPerCommand limits the size of a rewritten command (server.h:AOF_REWRITE_ITEMS_PER_CMD).
const wordsPerCommand = 64

// AppendLibraries appends a FUNCTION LOAD command for each library.
func AppendLibraries(b []byte, sources [][]byte) []byte {
	for _, s := range sources {
		b = resp.AppendCommand(b, []byte("FUNCTION"), []byte("LOAD"), s)
	}
	return b
}

// AppendObject appends the commands that recreate a key, which must not exist yet. Mirrors aof.c:rewriteObject.
func AppendObject(b []byte, o *store.Object) []byte {
	if o.Kind == store.Stream {
		return resp.AppendCommand(b, []byte("RESTORE"), []byte(o.Key()), strconv.AppendInt(nil, o.Expire(), 10),
			rdb.NewEncoder().AppendDump(nil, o), []byte("ABSTTL"))
	}
	var name string
	var words [][]byte
	switch o.Kind {
	case store.String:
		if when := o.Expire(); when != 0 {
			return resp.AppendCommand(b, []byte("SET"), []byte(o.Key()), o.Str, []byte("PXAT"), strconv.AppendInt(nil, when, 10))
		}
		return resp.AppendCommand(b, []byte("SET"), []byte(o.Key()), o.Str)
	case store.List:
		name, words = "RPUSH", o.Slice(0, o.Len())
	case store.Set:
		name = "SADD"
		o.Dict().All(func(member string, _ []byte) { words = append(words, []byte(member)) })
	case store.Hash:
		if o.NextField() != 0 {
			return appendExpire(appendTimedHash(b, o), o)
		}
		name = "HSET"
		o.Dict().All(func(field string, value []byte) { words = append(words, []byte(field), value) })
	case store.SortedSet:
		name = "ZADD"
		for _, m := range o.ZSet().All() {
			words = append(words, strconv.AppendFloat(nil, m.Score, 'g', 17, 64), []byte(m.Member))
		}
	}
	for some := range slices.Chunk(words, wordsPerCommand) {
		b = resp.AppendCommand(b, slices.Concat([][]byte{[]byte(name), []byte(o.Key())}, some)...)
	}
	return appendExpire(b, o)
}

func appendExpire(b []byte, o *store.Object) []byte {
	if when := o.Expire(); when != 0 {
		b = resp.AppendCommandStrings(b, "PEXPIREAT", o.Key(), strconv.FormatInt(when, 10))
	}
	return b
}

// appendTimedHash appends the commands that recreate a hash with field TTLs. Mirrors aof.c:rewriteHashObject.
func appendTimedHash(b []byte, o *store.Object) []byte {
	for i := range o.Dict().Len() {
		field, value := o.Dict().At(i)
		b = resp.AppendCommand(b, []byte("HSET"), []byte(o.Key()), []byte(field), value)
		if when := o.Dict().TimeAt(i); when != 0 {
			b = resp.AppendCommandStrings(b, "HPEXPIREAT", o.Key(), strconv.FormatInt(when, 10), "FIELDS", "1", field)
		}
	}
	return b
}

// appendStream appends the commands that recreate a stream with at least one entry. Mirrors aof.c:rewriteStreamObject, except that it
// always sends XCFGSET, because the receiver's defaults are not known.
func appendStream(b []byte, key string, s *stream.Stream) []byte {
	add := func(words ...string) { b = resp.AppendCommandStrings(b, words...) }
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	for it := s.Range(stream.ID{}, stream.MaxID, false); it.Next(); {
		words := [][]byte{[]byte("XADD"), []byte(key), it.ID.Append(nil)}
		for range it.Fields {
			field, value := it.Pair()
			words = append(words, field.Bytes(), value.Bytes())
		}
		b = resp.AppendCommand(b, words...)
	}
	most := s.Added // XGROUP CREATE limits ENTRIESREAD to this
	for _, g := range s.Groups {
		if g.Read != stream.Unknown {
			most = max(most, uint64(g.Read))
		}
	}
	add("XSETID", key, s.Last.String(), "ENTRIESADDED", number(int64(most)), "MAXDELETEDID", s.MaxDeleted.String())
	for _, group := range stream.Names(s.Groups) {
		g := s.Groups[group]
		add("XGROUP", "CREATE", key, group, g.Last.String(), "ENTRIESREAD", number(g.Read))
		for _, consumer := range stream.Names(g.Consumers) {
			pending := &g.Consumers[consumer].Pending
			if pending.Len() == 0 {
				add("XGROUP", "CREATECONSUMER", key, group, consumer)
			}
			pending.From(stream.ID{}, func(p *stream.Pending) bool {
				add("XCLAIM", key, group, consumer, "0", p.ID.String(), "TIME", number(p.Delivered), "RETRYCOUNT", number(p.Count), "JUSTID", "FORCE")
				return true
			})
		}
	}
	if most > s.Added {
		add("XSETID", key, s.Last.String(), "ENTRIESADDED", number(int64(s.Added)))
	}
	add("XCFGSET", key, "IDMP-DURATION", number(s.Duration), "IDMP-MAXSIZE", number(s.MaxEntries))
	for _, producer := range stream.Names(s.Producers) {
		for _, named := range s.Producers[producer].Names {
			if s.Exists(named.ID) {
				add("XIDMPRECORD", key, producer, named.Name, named.ID.String())
			}
		}
	}
	return b
}

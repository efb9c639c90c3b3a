package store

import "github.com/slotdiff/slotdiff/wire/resp"

// Limits holds the directives that decide how Redis encodes a value and tracks its use.
type Limits struct {
	IntsetEntries          int // set-max-intset-entries
	SetEntries, SetValue   int // set-max-listpack-entries and -value
	HashEntries, HashValue int // hash-max-listpack-entries and -value
	ZSetEntries, ZSetValue int // zset-max-listpack-entries and -value
	ListSize               int // list-max-listpack-size

	// CompressLists is set if list-compress-depth is. It only shows in DEBUG OBJECT.
	CompressLists bool

	// PlainItem is the size from which a list item is a node of its own (DEBUG QUICKLIST-PACKED-THRESHOLD). Zero means that ListSize decides.
	PlainItem int64

	// ChunkLists stores long lists compactly. Their [Object.Items] is then nil; [Object.Walk] reads lists of both kinds.
	ChunkLists bool

	Frequency bool // maxmemory-policy is an LFU policy
	Changes   bool // maxmemory-policy is an LRM policy, which goes by the last modification
	LogFactor int  // lfu-log-factor
	DecayTime int  // lfu-decay-time, in minutes; zero means no decay
}

// DefaultLimits are those of a Redis without a configuration file.
var DefaultLimits = Limits{
	IntsetEntries: 512, SetEntries: 128, SetValue: 64, HashEntries: 512, HashValue: 64,
	ZSetEntries: 128, ZSetValue: 64, ListSize: -2,
}

// EncodingName returns the value's OBJECT ENCODING. l applies if the value is not in a keyspace.
func (o *Object) EncodingName(l *Limits) string {
	switch o.Kind {
	case String:
		return o.stringEncoding()
	case Stream:
		return "stream"
	}
	if o.isLoose() {
		o = o.Clone()
		o.settle(l)
	}
	switch o.Kind {
	case List:
		if o.list().quick {
			return "quicklist"
		}
	case SortedSet:
		if o.ZSet.large {
			return "skiplist"
		}
	default:
		switch {
		case o.Dict.form == ints:
			return "intset"
		case o.Dict.form == table:
			return "hashtable"
		case o.Dict.times != nil:
			return "listpackex"
		}
	}
	return "listpack"
}

func (o *Object) stringEncoding() string {
	if _, ok := resp.ParseInt(o.Str); ok && o.Encoding == Natural {
		return "int"
	}
	// Key, value and 23 bytes of headers fit a cache line (object.c:kvobjSet).
	if len(o.Str) <= 44 && len(o.key)+len(o.Str) <= 41 && o.Encoding != Raw {
		return "embstr"
	}
	return "raw"
}

// AsListpack marks a set, hash or sorted set that was loaded from a listpack or ziplist, and returns it. It stays one unless it has too
// many elements, however long they are.
func (o *Object) AsListpack() *Object {
	switch o.Kind {
	case Set, Hash:
		o.Dict.form = packed
	case SortedSet:
		o.ZSet.large, o.ZSet.loadedPacked = false, true
	}
	return o
}

// AsQuicklist marks a loaded list that is a quicklist however short it is, and returns it.
func (o *Object) AsQuicklist() *Object {
	if o.Kind == List {
		o.list().quick = true
	}
	return o
}

// isLoose reports whether a collection has never been in a keyspace.
func (o *Object) isLoose() bool {
	switch o.Kind {
	case List:
		return o.list().limits == nil
	case Set, Hash:
		return o.Dict.limits == nil
	case SortedSet:
		return o.ZSet.limits == nil
	}
	return false
}

// settle chooses the encoding of a built or loaded collection under the given limits. Mirrors rdb.c:rdbLoadObject.
func (o *Object) settle(l *Limits) {
	switch o.Kind {
	case List:
		o.list().limits, o.list().compressed = l, l.CompressLists
		o.Grow()
		o.chunkIfLong()
	case Set:
		o.Dict.settleSet(l)
	case Hash:
		o.Dict.settleHash(l)
	case SortedSet:
		if o.ZSet.undecided {
			o.ZSet = o.ZSet.StoredBy(l)
			return
		}
		z := o.ZSet
		z.limits = l
		z.large = z.large || z.Len() > l.ZSetEntries || !z.loadedPacked && z.longest() > l.ZSetValue
	}
}

func (d *Dict) settleSet(l *Limits) {
	d.limits = l
	switch d.form {
	case loose:
		d.form = packed
		if d.Pack(); d.form == packed && (len(d.names) > l.SetEntries || d.longest() > l.SetValue) {
			d.convertToTable()
		}
	default:
		d.Expect(len(d.names))
	}
}

func (d *Dict) settleHash(l *Limits) {
	d.limits = l
	if d.form == table {
		return
	}
	mixed := d.form == loose && d.times != nil
	tooLong := d.form == loose && d.longest() > l.HashValue
	d.form = packed
	if len(d.names) > l.HashEntries || tooLong {
		d.convertToTable()
	} else if mixed {
		d.arrange()
	}
}

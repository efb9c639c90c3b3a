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
	switch {
	case o.form == table && o.Kind == List:
		return "quicklist"
	case o.form == table && o.Kind == SortedSet:
		return "skiplist"
	case o.form == table:
		return "hashtable"
	case o.form == ints:
		return "intset"
	case o.Kind == Hash && o.Dict().timed():
		return "listpackex"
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
	if o.Kind == Set || o.Kind == Hash || o.Kind == SortedSet {
		o.form, o.loadedPacked = packed, true
	}
	return o
}

// AsQuicklist marks a loaded list that is a quicklist however short it is, and returns it.
func (o *Object) AsQuicklist() *Object {
	if o.Kind == List {
		o.form = table
	}
	return o
}

// isLoose reports whether a collection has never been in a keyspace.
func (o *Object) isLoose() bool { return o.Kind != String && o.Kind != Stream && o.body.limits == nil }

// settle chooses the encoding of a built or loaded collection under the given limits. Mirrors rdb.c:rdbLoadObject.
func (o *Object) settle(l *Limits) {
	b := *o.body
	b.limits, o.body = l, &b
	switch o.Kind {
	case List:
		o.compressed = l.CompressLists
		o.Grow()
	case Set:
		o.Dict().settleSet(l)
		o.Dict().narrow()
	case Hash:
		o.Dict().settleHash(l)
		o.Dict().narrow()
	case SortedSet:
		o.ZSet().settle(l)
	}
}

func (d *Dict) settleSet(l *Limits) {
	if d.form != loose {
		d.Expect(d.Len())
		return
	}
	d.form = packed
	if !d.convertToIntset() && (d.Len() > l.SetEntries || d.longest() > l.SetValue) {
		d.convertToTable()
	}
}

func (d *Dict) settleHash(l *Limits) {
	if d.form == table {
		return
	}
	mixed := d.form == loose && d.timed()
	tooLong := d.form == loose && d.longest() > l.HashValue
	d.form = packed
	if d.Len() > l.HashEntries || tooLong {
		d.convertToTable()
	} else if mixed {
		d.arrange()
	}
}

func (z *ZSet) settle(l *Limits) {
	switch {
	case z.Len() > l.ZSetEntries, !z.loadedPacked && z.longest() > l.ZSetValue:
		z.convertToSkiplist()
	case z.undecided:
		z.fill(z.All())
	case z.Packed():
		z.narrow()
	}
	z.undecided = false
}

package store

import "github.com/slotdiff/slotdiff/node/stream"

// Kind is the type of a value.
type Kind uint8

// The kinds of values that the node supports.
const (
	String Kind = iota
	List
	Set
	Hash
	SortedSet
	Stream
)

// String returns the name that TYPE reports.
func (k Kind) String() string {
	return [...]string{"string", "list", "set", "hash", "zset", "stream"}[k]
}

// Encoding records how a string was produced, which affects its OBJECT ENCODING.
type Encoding uint8

// The encodings.
const (
	Natural Encoding = iota // int if it is an integer, else embstr or raw by its length
	NotInt                  // made by INCRBYFLOAT, which never yields int
	Raw                     // changed in place
)

// form is the encoding that Redis would use for a collection. It depends on the collection's history, not only on its contents.
type form uint8

const (
	loose  form = iota // not in a keyspace yet; the limits will decide
	ints               // an intset, in numeric order
	packed             // a listpack, in insertion order
	table              // a quicklist, or a hash table or skiplist, whose order need not match Redis's
)

// Object is a value. The DB's owner may modify it in place between calls, but must not keep it across commands.
//
// Every key pays for every field. A small collection therefore has nothing but its Object and a [page].
type Object struct {
	body *body  // nil for a string
	age  uint32 // the DB's age when the object was stored
	used used   // see [Access]

	Kind Kind
	// Encoding narrows what OBJECT ENCODING may call a string.
	Encoding     Encoding
	bin          uint8 // its histogram bin in the census
	form         form
	compressed   bool // of a list: what [Limits.CompressLists] was when it became a quicklist
	undecided    bool // see [ZSet.Undecided]
	loadedPacked bool // see [Object.AsListpack]
	shared       bool // a copy may have the same Str

	expire int64 // zero means never
	key    string
	// Str is the value of a string. Call [Object.Unshare] before writing or appending to it. A small collection keeps its page here.
	Str []byte
}

// body has the limits of a collection and, unless its elements are in a page, one structure that holds them. It is never modified, so that
// all small collections of a DB can share one.
type body struct {
	limits *Limits // nil until the collection is in a keyspace
	list   *chunks
	dict   *wideDict
	zset   *wideZSet
	stream *stream.Stream
}

// page returns the elements of a small collection, for reading.
func (o *Object) page() page { return o.Str }

// edit returns the page of a small collection, for a change.
func (o *Object) edit() *page {
	p := (*page)(&o.Str)
	p.unshare(&o.shared)
	return p
}

// reserve gives an empty small collection room for items of a total [cost], so that it need not move while they are added.
func (o *Object) reserve(room int) {
	if o.Str == nil && o.isSmall() && room <= chunkBytes {
		o.Str = newPage(room)
	}
}

// isSmall reports whether the value is a collection whose elements are in a page.
func (o *Object) isSmall() bool { return o.body != nil && *o.body == body{limits: o.body.limits} }

// NewStream returns a value that holds s.
func NewStream(s *stream.Stream) *Object { return &Object{Kind: Stream, body: &body{stream: s}} }

// Stream returns the value of a stream.
func (o *Object) Stream() *stream.Stream { return o.body.stream }

// Dict returns the value of a set or hash.
func (o *Object) Dict() *Dict { return (*Dict)(o) }

// ZSet returns the value of a sorted set.
func (o *Object) ZSet() *ZSet { return (*ZSet)(o) }

// Key returns the name under which the object is stored.
func (o *Object) Key() string { return o.key }

// Expire returns the key's expiry time, or 0 if it has none.
func (o *Object) Expire() int64 { return o.expire }

func (o *Object) expired(now int64) bool { return o.expire != 0 && now > o.expire }

// Len returns the number of elements in a value, or 1 for a string.
func (o *Object) Len() int {
	switch o.Kind {
	case List:
		if l := o.body.list; l != nil {
			return l.len
		}
		return o.page().len()
	case Set, Hash:
		return o.Dict().Len()
	case SortedSet:
		return o.ZSet().Len()
	case Stream:
		return int(o.Stream().Length)
	}
	return 1
}

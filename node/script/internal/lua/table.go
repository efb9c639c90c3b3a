package lua

import (
	"math"
	"math/bits"
	"slices"
	"unsafe"
)

// maxTableBits limits each part of a table to 2^26 entries, as in Redis.
const maxTableBits = 26

// Table is a Lua table: an array for the keys 1 to n, and a chained scatter table for the rest.
//
// Scripts see the layout through the order of next and through the length of a table with holes. So sizes, hashes and the handling of
// collisions follow the rules of ltable.c.
type Table struct {
	// Meta is the metatable, or nil.
	Meta *Table
	// ReadOnly makes it an error for a script to change the table.
	ReadOnly bool

	free  int32 // the nodes from here on have been used
	array []Value
	nodes []node // none, or a power of two
}

// node is an entry of the hash part. A removed entry keeps its key, so that an iteration can go on from it.
type node struct {
	key, value Value // a string key has its hash
	next       int32 // one more than the index of the next node of the chain; zero ends it
}

// NewTable returns a table with room for some array items and other entries.
func NewTable(items, entries int) *Table {
	t := &Table{}
	if items > 0 {
		t.array = make([]Value, items)
	}
	t.makeNodes(entries)
	return t
}

// ListRoom returns an empty slice for n items that [Table.SetList] can use without a copy.
func ListRoom(n int) []Value { return make([]Value, 0, ceilPow2(n)) }

// SetList makes t what an empty table becomes when the items are stored one by one, and returns t. It takes ownership of the slice.
func (t *Table) SetList(items []Value) *Table {
	*t = Table{}
	if size := ceilPow2(len(items)); size <= cap(items) && size <= 1<<maxTableBits && !slices.Contains(items, Nil) {
		clear(items[len(items):size])
		t.array = items[:size]
		return t
	}
	for i, v := range items {
		t.Set(Int(i+1), v)
	}
	return t
}

func ceilPow2(n int) int {
	if n == 0 {
		return 0
	}
	return 1 << bits.Len(uint(n-1))
}

// Value returns t as a value.
func (t *Table) Value() Value { return Value{unsafe.Pointer(t), uint64(TypeTable)} }

// Get returns the value of a key, without metamethods.
func (t *Table) Get(key Value) Value {
	if p := t.find(key); p != nil {
		return *p
	}
	return Value{}
}

// GetInt is Get for an integer key.
func (t *Table) GetInt(i int) Value {
	if uint(i-1) < uint(len(t.array)) {
		return t.array[i-1]
	}
	return t.Get(Int(i))
}

// Set stores a value, even in a read-only table. The key must not be nil or NaN. For a script's tables use [Thread.RawSet].
func (t *Table) Set(key, v Value) { *t.slot(key) = v }

// SetField is Set for a string key.
func (t *Table) SetField(name string, v Value) { t.Set(String(name), v) }

// item returns the place of a key in the array part, or nil.
func (t *Table) item(key Value) *Value {
	if key.isNumber() {
		if i := int(key.num()); float64(i) == key.num() && uint(i-1) < uint(len(t.array)) {
			return &t.array[i-1]
		}
	}
	return nil
}

// find returns the place of a key's value, or nil.
func (t *Table) find(key Value) *Value {
	if p := t.item(key); p != nil {
		return p
	}
	if i := t.nodeOf(key); i >= 0 {
		return &t.nodes[i].value
	}
	return nil
}

// field is Get for a string that has its hash.
func (t *Table) field(key Value) Value {
	if i := t.nodeOfString(key); i >= 0 {
		return t.nodes[i].value
	}
	return Value{}
}

// constantField is field for a constant of a program. It makes the table use the constant's copy of the bytes, so that quickField finds
// the key from now on.
func (t *Table) constantField(key Value) Value {
	i := t.nodeOfString(key)
	if i < 0 {
		return Value{}
	}
	t.nodes[i].key = key
	return t.nodes[i].value
}

// nodeOf returns the index of a key in the hash part, or -1.
func (t *Table) nodeOf(key Value) int {
	if len(t.nodes) == 0 || key.IsNil() {
		return -1
	}
	if key.isString() {
		return t.nodeOfString(key.hashed())
	}
	i := t.home(key)
	for i >= 0 && !RawEqual(key, t.nodes[i].key) {
		i = int(t.nodes[i].next) - 1
	}
	return i
}

func (t *Table) nodeOfString(key Value) int {
	nodes := t.nodes
	for i := int(key.n>>hashShift) & (len(nodes) - 1); uint(i) < uint(len(nodes)); i = int(nodes[i].next) - 1 {
		if k := nodes[i].key; k.n == key.n && (k.p == key.p || !k.isNumber() && k.str() == key.str()) {
			return i
		}
	}
	return -1
}

// home returns the node at which the chain of a key starts.
func (t *Table) home(key Value) int {
	mask := uint32(len(t.nodes) - 1)
	switch key.Type() {
	case TypeString:
		return int(uint32(key.n>>hashShift) & mask)
	case TypeBoolean:
		return int(uint32(key.n/flagBit) & mask)
	case TypeNumber:
		if key.num() == 0 { // either sign
			return 0
		}
		return int((uint32(key.n) + uint32(key.n>>32)) % (mask | 1))
	}
	return int(uint32(uintptr(key.p)) % (mask | 1))
}

// slot returns the place of a key's value, and adds the key if it is new. The place is valid until the next key is added.
func (t *Table) slot(key Value) *Value {
	if key.isString() {
		key = key.hashed()
	}
	if p := t.find(key); p != nil {
		return p
	}
	if p := t.add(key); p != nil {
		return p
	}
	t.rebalance(key)
	return t.slot(key)
}

// add puts a new key into the hash part. It returns nil if that is full.
func (t *Table) add(key Value) *Value {
	if len(t.nodes) == 0 {
		return nil
	}
	at := t.home(key)
	n := &t.nodes[at]
	if !n.value.IsNil() {
		spare := t.unused()
		if spare < 0 {
			return nil
		}
		if owner := t.home(n.key); owner == at { // the new key goes second in this chain
			t.nodes[spare].next, n.next = n.next, int32(spare+1)
			n = &t.nodes[spare]
		} else { // the occupant belongs to another chain and moves out
			for int(t.nodes[owner].next) != at+1 {
				owner = int(t.nodes[owner].next) - 1
			}
			t.nodes[owner].next = int32(spare + 1)
			t.nodes[spare], *n = *n, node{}
		}
	}
	n.key = key
	return &n.value
}

// unused returns the last node that has never had a key, or -1.
func (t *Table) unused() int {
	for t.free > 0 {
		if t.free--; t.nodes[t.free].key.IsNil() {
			return int(t.free)
		}
	}
	return -1
}

// rebalance resizes both parts for the present keys and one more. The array gets the largest power of two that is more than half full.
func (t *Table) rebalance(extra Value) {
	var within [maxTableBits + 1]int // within[b] counts the integer keys above 2^(b-1), up to 2^b
	total := 0
	count := func(key Value) {
		total++
		if f, ok := key.Number(); ok && f >= 1 && f <= 1<<maxTableBits && f == math.Trunc(f) {
			within[bits.Len(uint(f)-1)]++
		}
	}
	for i, v := range t.array {
		if !v.IsNil() {
			total++
			within[min(bits.Len(uint(i)), maxTableBits)]++
		}
	}
	for i := range t.nodes {
		if n := &t.nodes[i]; !n.value.IsNil() {
			count(n.key)
		}
	}
	count(extra)
	size, inArray, sum := 0, 0, 0
	for b := 0; b <= maxTableBits && 1<<b/2 < total; b++ {
		if sum += within[b]; within[b] > 0 && sum > 1<<b/2 {
			size, inArray = 1<<b, sum
		}
	}
	t.resize(size, total-inArray)
}

// resize gives the parts new sizes and stores the displaced entries again: array items first, then the nodes from last to first.
func (t *Table) resize(items, entries int) {
	array, nodes := t.array, t.nodes
	t.makeNodes(entries)
	if items != len(array) {
		t.array = make([]Value, items)
		copy(t.array, array)
	}
	for i := items; i < len(array); i++ {
		if !array[i].IsNil() {
			t.Set(Int(i+1), array[i])
		}
	}
	for i := len(nodes) - 1; i >= 0; i-- {
		if n := &nodes[i]; !n.value.IsNil() {
			t.Set(n.key, n.value)
		}
	}
}

func (t *Table) makeNodes(entries int) {
	if entries > 1<<maxTableBits {
		throw("table overflow")
	}
	t.nodes = nil
	if entries > 0 {
		t.nodes = make([]node, ceilPow2(entries))
	}
	t.free = int32(len(t.nodes))
}

// Len is the operator #: an index whose value is not nil and is followed by nil.
func (t *Table) Len() int {
	low, high := 0, len(t.array) // low is 0 or present, high will be absent
	if high == 0 || !t.array[high-1].IsNil() {
		if len(t.nodes) == 0 {
			return high
		}
		for low, high = high, high+1; !t.GetInt(high).IsNil(); low, high = high, 2*high {
			if high > (math.MaxInt32-2)/2 {
				return t.countItems()
			}
		}
	}
	for high-low > 1 {
		if middle := low + (high-low)/2; t.GetInt(middle).IsNil() {
			high = middle
		} else {
			low = middle
		}
	}
	return low
}

func (t *Table) countItems() int {
	n := 0
	for !t.GetInt(n + 1).IsNil() {
		n++
	}
	return n
}

// after returns the position at which an iteration goes on after a key, or -1 if the table does not have the key.
func (t *Table) after(key Value) int {
	if key.IsNil() {
		return 0
	}
	if t.item(key) != nil {
		return int(key.num())
	}
	if i := t.nodeOf(key); i >= 0 {
		return len(t.array) + i + 1
	}
	return -1
}

// entry returns the first entry at or after a position, and the position after it. The key is nil at the end.
func (t *Table) entry(at int) (key, v Value, next int) {
	for ; at < len(t.array); at++ {
		if !t.array[at].IsNil() {
			return Int(at + 1), t.array[at], at + 1
		}
	}
	for ; at-len(t.array) < len(t.nodes); at++ {
		if n := &t.nodes[at-len(t.array)]; !n.value.IsNil() {
			return n.key, n.value, at + 1
		}
	}
	return Value{}, Value{}, at
}

// All iterates over the entries in the order of next.
func (t *Table) All(yield func(key, v Value) bool) {
	key, v, at := t.entry(0)
	for !key.IsNil() && yield(key, v) {
		key, v, at = t.entry(at)
	}
}

// Freeze makes t read-only, with its metatable and all tables among its values.
func (t *Table) Freeze() {
	if t == nil || t.ReadOnly {
		return
	}
	t.ReadOnly = true
	for _, v := range t.All {
		v.Table().Freeze()
	}
	t.Meta.Freeze()
}

package lua

import "math"

var (
	keyIndex     = Key("__index")
	keyNewIndex  = Key("__newindex")
	keyCall      = Key("__call")
	keyConcat    = Key("__concat")
	keyLength    = Key("__len")
	keyEqual     = Key("__eq")
	keyLess      = Key("__lt")
	keyLessEqual = Key("__le")
	keyCount     = Key("n")

	arithmeticKeys = [...]Value{
		opAdd: Key("__add"), opSub: Key("__sub"), opMul: Key("__mul"), opDiv: Key("__div"), opMod: Key("__mod"), opPow: Key("__pow"),
		opNegate: Key("__unm"),
	}
)

// maxChain is how many __index or __newindex tables an access may pass through.
const maxChain = 100

// Metatable returns the metatable of a value, or nil.
func (t *Thread) Metatable(v Value) *Table {
	switch v.Type() {
	case TypeTable:
		return (*Table)(v.p).Meta
	case TypeString:
		return t.state.StringMeta
	case TypeUserdata:
		if v != Null {
			return (*userdata)(v.p).meta
		}
	}
	return nil
}

// MetaField returns a field of a value's metatable, or nil. The name is a string.
func (t *Thread) MetaField(v, name Value) Value {
	if meta := t.Metatable(v); meta != nil {
		return meta.field(name.hashed())
	}
	return Value{}
}

// eitherMeta returns a metamethod of a, or else of b.
func (t *Thread) eitherMeta(a, b, name Value) Value {
	if m := t.MetaField(a, name); !m.IsNil() {
		return m
	}
	return t.MetaField(b, name)
}

// Index returns v[key].
func (t *Thread) Index(v, key Value) Value { return t.index(v, key, noRegister) }

func (t *Thread) index(v, key Value, register int) Value {
	for range maxChain {
		table := v.Table()
		if table != nil {
			if found := table.Get(key); !found.IsNil() || table.Meta == nil {
				return found
			}
		}
		m := t.MetaField(v, keyIndex)
		switch {
		case m.is(TypeFunction):
			return t.Apply(m, v, key)
		case !m.IsNil():
			v, register = m, noRegister
		case table != nil:
			return Nil
		default:
			t.typeError("index", v, register)
		}
	}
	t.Fail("loop in gettable")
	return Nil
}

// SetIndex performs v[key] = value.
func (t *Thread) SetIndex(v, key, value Value) { t.setIndex(v, key, value, noRegister) }

func (t *Thread) setIndex(v, key, value Value, register int) {
	for range maxChain {
		m := t.MetaField(v, keyNewIndex)
		if table := v.Table(); table != nil {
			// The key is added even if a metamethod takes over, which shows in the order of later keys.
			if p := t.writable(table, key); m.IsNil() || !p.IsNil() {
				*p = value
				return
			}
		} else if m.IsNil() {
			t.typeError("index", v, register)
		}
		if m.is(TypeFunction) {
			t.Apply(m, v, key, value)
			return
		}
		v, register = m, noRegister
	}
	t.Fail("loop in settable")
}

// RawSet performs table[key] = value without metamethods.
func (t *Thread) RawSet(table *Table, key, value Value) { *t.writable(table, key) = value }

// CheckWritable raises an error if a table is read-only.
func (t *Thread) CheckWritable(table *Table) {
	if table.ReadOnly {
		t.Fail("Attempt to modify a readonly table")
	}
}

func (t *Thread) writable(table *Table, key Value) *Value {
	t.CheckWritable(table)
	if key.IsNil() {
		t.Fail("table index is nil")
	}
	if key.isNumber() && math.IsNaN(key.num()) {
		t.Fail("table index is NaN")
	}
	return table.slot(key)
}

// arithmetic applies an operator to operands that may not be numbers. ra and rb are their registers.
func (t *Thread) arithmetic(op opcode, a, b Value, ra, rb int) Value {
	x, okA := a.ToNumber()
	y, okB := b.ToNumber()
	if okA && okB {
		return Number(compute(op, x, y))
	}
	m := t.eitherMeta(a, b, arithmeticKeys[op])
	if m.IsNil() {
		if okA {
			a, ra = b, rb
		}
		t.typeError("perform arithmetic on", a, ra)
	}
	return t.Apply(m, a, b)
}

// length is # for values other than strings and tables.
func (t *Thread) length(v Value, register int) Value {
	m := t.MetaField(v, keyLength)
	if m.IsNil() {
		t.typeError("get length of", v, register)
	}
	return t.Apply(m, v, Nil)
}

// compareBy calls a metamethod that both operands must share.
func (t *Thread) compareBy(name, a, b Value) (result, ok bool) {
	m := t.MetaField(a, name)
	if m.IsNil() || !RawEqual(m, t.MetaField(b, name)) {
		return false, false
	}
	return t.Apply(m, a, b).Truthy(), true
}

func (t *Thread) equal(a, b Value) bool {
	if RawEqual(a, b) {
		return true
	}
	if a.n != b.n || !a.is(TypeTable) && !a.is(TypeUserdata) || b.isNumber() {
		return false
	}
	result, _ := t.compareBy(keyEqual, a, b)
	return result
}

// Less returns a < b. Strings compare by their bytes.
func (t *Thread) Less(a, b Value) bool {
	switch {
	case a.Type() != b.Type():
	case a.isNumber():
		return a.num() < b.num()
	case a.isString():
		return a.str() < b.str()
	default:
		if result, ok := t.compareBy(keyLess, a, b); ok {
			return result
		}
	}
	return t.orderError(a, b)
}

func (t *Thread) lessEqual(a, b Value) bool {
	switch {
	case a.Type() != b.Type():
	case a.isNumber():
		return a.num() <= b.num()
	case a.isString():
		return a.str() <= b.str()
	default:
		if result, ok := t.compareBy(keyLessEqual, a, b); ok {
			return result
		}
		if result, ok := t.compareBy(keyLess, b, a); ok {
			return !result
		}
	}
	return t.orderError(a, b)
}

func (t *Thread) orderError(a, b Value) bool {
	x, y := a.Type().String(), b.Type().String()
	if x[2] == y[2] { // Lua looks at this letter only, so it takes a thread for a string
		t.Fail("attempt to compare two %s values", x)
	}
	t.Fail("attempt to compare %s with %s", x, y)
	return false
}

func (v Value) isText() bool { return v.isNumber() || v.isString() }

// concat joins the registers from first to last, starting at the right. It overwrites them.
func (t *Thread) concat(first, last int) Value {
	base := t.frame.base
	for last > first {
		a, b := t.stack[base+last-1], t.stack[base+last]
		if a.isText() && b.isText() {
			from := last - 1
			for from > first && t.stack[base+from-1].isText() {
				from--
			}
			joined := t.join(t.stack[base+from : base+last+1])
			t.stack[base+from], last = joined, from
			continue
		}
		m := t.eitherMeta(a, b, keyConcat)
		if m.IsNil() && a.isText() {
			t.typeError("concatenate", b, last)
		} else if m.IsNil() {
			t.typeError("concatenate", a, last-1)
		}
		last--
		result := t.Apply(m, a, b)
		t.stack[base+last] = result
	}
	return t.stack[base+first]
}

// join concatenates strings and numbers.
func (t *Thread) join(parts []Value) Value {
	const longestNumber = len("-1.2345678901234e+308")
	size := 0
	for _, v := range parts {
		if v.isNumber() {
			size += longestNumber
		} else {
			size += len(v.str())
		}
	}
	var small [128]byte
	if size <= len(small) {
		return String(string(appendParts(small[:0], parts)))
	}
	t.Reserve(size)
	return Bytes(appendParts(make([]byte, 0, size), parts))
}

func appendParts(b []byte, parts []Value) []byte {
	for _, v := range parts {
		if v.isNumber() {
			b = AppendNumber(b, v.num())
		} else {
			b = append(b, v.str()...)
		}
	}
	return b
}

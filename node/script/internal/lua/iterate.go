package lua

// iterator marks the Go functions that a for loop runs without a call.
type iterator uint8

const (
	allEntries iterator = 1 + iota
	arrayItems
)

// NewNext returns the function next.
func NewNext() Value {
	return (&Function{iterator: allEntries, native: func(t *Thread) int {
		key, v := t.Next(t.Table(1), t.Arg(2))
		if key.IsNil() {
			return t.Return(Nil)
		}
		return t.Return(key, v)
	}}).Value()
}

// NewNextItem returns the iterator of ipairs.
func NewNextItem() Value {
	return (&Function{iterator: arrayItems, native: func(t *Thread) int {
		i := int(int32(t.Int(2) + 1))
		v := t.Table(1).GetInt(i)
		if v.IsNil() {
			return 0
		}
		return t.Return(Int(i), v)
	}}).Value()
}

// Next returns the entry after a key, or the first one for nil. The key is nil at the end.
func (t *Thread) Next(table *Table, key Value) (next, v Value) {
	at := table.after(key)
	if at < 0 {
		t.Fail("invalid key to 'next'")
	}
	next, v, end := table.entry(at)
	t.state.steps -= (end - at) / 4
	return next, v
}

// iterate executes opIterate on the slots from at on, and reports whether the loop goes on.
func (t *Thread) iterate(at, variables int) bool {
	loop := t.stack[at : at+3+variables]
	if key, v, ok := builtinStep(loop[0].Function(), loop[1].Table(), loop[2]); ok {
		loop[3] = key
		if variables > 1 {
			loop[4] = v
			for i := 5; i < len(loop); i++ {
				loop[i] = Value{}
			}
		}
	} else {
		t.top = at + 3
		t.Return(loop[:3]...)
		t.Call(2, variables)
	}
	t.stack[at+2] = t.stack[at+3]
	return !t.stack[at+2].IsNil()
}

// builtinStep takes a step of pairs or ipairs. It is not ok for other iterators, and where the function would raise an error.
func builtinStep(fn *Function, table *Table, control Value) (key, v Value, ok bool) {
	switch {
	case fn == nil || table == nil:
	case fn.iterator == allEntries:
		if at := table.after(control); at >= 0 {
			key, v, _ = table.entry(at)
			return key, v, true
		}
	case fn.iterator == arrayItems && control.isNumber():
		i := int(int32(ToInt64(control.num()) + 1))
		if v = table.GetInt(i); !v.IsNil() {
			key = Int(i)
		}
		return key, v, true
	}
	return key, v, false
}

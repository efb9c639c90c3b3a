package lua

import (
	"slices"
)

// This file is the stack as a Go function sees it. Arguments count from 1. The checks raise the errors of lauxlib.c.

// Top returns the number of values on the stack: at first, the number of arguments.
func (t *Thread) Top() int { return t.top - t.frame.base }

// SetTop drops values, or adds nils, until there are n.
func (t *Thread) SetTop(n int) {
	for t.Top() < n {
		t.Push(Nil)
	}
	t.top = t.frame.base + n
}

// HasRoom reports whether Redis would let a library function push n more values.
func (t *Thread) HasRoom(n int) bool { return n <= MaxSlots-t.Top() }

// Push adds a value to the stack.
func (t *Thread) Push(v Value) {
	t.need(t.top)
	t.stack[t.top] = v
	t.top++
}

// Pop removes the topmost value and returns it.
func (t *Thread) Pop() Value {
	t.top--
	return t.stack[t.top]
}

// Insert puts a value at position n and moves the rest up.
func (t *Thread) Insert(n int, v Value) {
	t.Push(v)
	at := t.frame.base + n - 1
	copy(t.stack[at+1:t.top], t.stack[at:])
	t.stack[at] = v
}

// Return pushes values and returns their number.
func (t *Thread) Return(values ...Value) int {
	t.need(t.top + len(values))
	for i, v := range values {
		t.stack[t.top+i] = v
	}
	t.top += len(values)
	return len(values)
}

// ReturnNumber pushes a number and returns 1.
func (t *Thread) ReturnNumber(f float64) int {
	t.Push(Number(f))
	return 1
}

// ReturnString pushes a string and returns 1.
func (t *Thread) ReturnString(s string) int {
	t.Push(String(s))
	return 1
}

// Arg returns an argument, or nil if there are fewer.
func (t *Thread) Arg(n int) Value {
	if i := t.frame.base + n - 1; i < t.top {
		return t.stack[i]
	}
	return Value{}
}

// ArgError raises "bad argument".
func (t *Thread) ArgError(n int, text string) {
	called := t.calledAs()
	if called.kind == methodName {
		if n--; n == 0 {
			t.Errorf("calling '%s' on bad self (%s)", called.name, text)
		}
	}
	if called.kind == noName {
		called.name = "?"
	}
	t.Errorf("bad argument #%d to '%s' (%s)", n, called.name, text)
}

func (t *Thread) wrongType(n int, want Type) {
	got := "no value"
	if n <= t.Top() {
		got = t.Arg(n).Type().String()
	}
	t.ArgError(n, want.String()+" expected, got "+got)
}

// Any returns an argument that must be present.
func (t *Thread) Any(n int) Value {
	if n > t.Top() {
		t.ArgError(n, "value expected")
	}
	return t.Arg(n)
}

// Str returns an argument that must be a string or a number.
func (t *Thread) Str(n int) string {
	s, ok := t.Arg(n).ToString()
	if !ok {
		t.wrongType(n, TypeString)
	}
	return s
}

// OptStr is Str with a default for nil.
func (t *Thread) OptStr(n int, def string) string {
	if t.Arg(n).IsNil() {
		return def
	}
	return t.Str(n)
}

// Option returns the index of an argument among some words. A default that is not empty stands for nil.
func (t *Thread) Option(n int, def string, words ...string) int {
	word := def
	if def == "" || !t.Arg(n).IsNil() {
		word = CString(t.Str(n))
	}
	i := slices.Index(words, word)
	if i < 0 {
		t.ArgError(n, "invalid option '"+word+"'")
	}
	return i
}

// Num returns an argument that must be a number, or a string that spells one.
func (t *Thread) Num(n int) float64 {
	v := t.Arg(n)
	if v.isNumber() {
		return v.num()
	}
	f, ok := v.ToNumber()
	if !ok {
		t.wrongType(n, TypeNumber)
	}
	return f
}

// Int64 is Num, truncated.
func (t *Thread) Int64(n int) int64 { return ToInt64(t.Num(n)) }

// OptInt64 is Int64 with a default for nil.
func (t *Thread) OptInt64(n int, def int64) int64 {
	if t.Arg(n).IsNil() {
		return def
	}
	return t.Int64(n)
}

// Int is the low 32 bits of Int64, with their sign.
func (t *Thread) Int(n int) int { return int(int32(t.Int64(n))) }

// OptInt is Int with a default for nil.
func (t *Thread) OptInt(n, def int) int { return int(int32(t.OptInt64(n, int64(def)))) }

// Table returns an argument that must be a table.
func (t *Thread) Table(n int) *Table {
	table := t.Arg(n).Table()
	if table == nil {
		t.wrongType(n, TypeTable)
	}
	return table
}

// Function returns an argument that must be a function.
func (t *Thread) Function(n int) *Function {
	fn := t.Arg(n).Function()
	if fn == nil {
		t.wrongType(n, TypeFunction)
	}
	return fn
}

// Package lua is Lua 5.1 as Redis builds it: a compiler and a register machine. It has no libraries (see lualib) and knows no commands.
//
// Whatever a script can observe in Redis, and is the same on every run there, is the same here: evaluation order, the length and
// iteration order of tables, error texts with their lines and variable names, and the limits.
//
// Lua functions call each other without using the Go stack. Only calls from Go nest, and those are limited. A coroutine is a stack and a
// list of frames, not a goroutine. Errors are Go panics that [Thread.PCall] and [State.Run] recover.
package lua

import (
	"fmt"
	"math"
	"unsafe"
)

// Type is the type of a value.
type Type uint8

// The types. The zero Value is nil.
const (
	TypeNil Type = iota
	TypeBoolean
	TypeString
	TypeTable
	TypeFunction
	TypeUserdata
	TypeThread
	TypeNumber
)

// String returns the name that scripts see.
func (t Type) String() string {
	return [...]string{"nil", "boolean", "string", "table", "function", "userdata", "thread", "number"}[t]
}

// Value is any Lua value, in two words. Making one allocates nothing. Compare values with [RawEqual], not with ==.
type Value struct {
	// p is numberTag for a number, the bytes of a string, or the object.
	p unsafe.Pointer
	// n holds the bits of a number. For other values its low bits are the Type, and a string adds its hash and length.
	n uint64
}

// The layout of Value.n.
const (
	typeMask    = 7
	flagBit     = 8 // the boolean is true; the string's hash is present
	hashShift   = 4
	lengthShift = hashShift + maxTableBits
	maxString   = 1<<(64-lengthShift) - 1
)

var numberMark byte

func numberTag() unsafe.Pointer { return unsafe.Pointer(&numberMark) }

// The values that need no constructor. Null is the light userdata that cjson uses.
var (
	Nil   = Value{}
	False = Value{n: uint64(TypeBoolean)}
	True  = Value{n: uint64(TypeBoolean) | flagBit}
	Null  = Value{n: uint64(TypeUserdata)}
)

// Bool returns a boolean.
func Bool(b bool) Value {
	if b {
		return Value{n: uint64(TypeBoolean) | flagBit}
	}
	return Value{n: uint64(TypeBoolean)}
}

// Number returns a number.
func Number(f float64) Value { return Value{numberTag(), math.Float64bits(f)} }

// Int returns an integer as a number.
func Int(i int) Value { return Number(float64(i)) }

// String returns a string.
func String(s string) Value {
	return Value{unsafe.Pointer(unsafe.StringData(s)), uint64(len(s))<<lengthShift | uint64(TypeString)}
}

// Bytes returns a string that takes ownership of b.
func Bytes(b []byte) Value { return String(unsafe.String(unsafe.SliceData(b), len(b))) }

// Key returns a string whose hash is already computed, for repeated use as a table key.
func Key(s string) Value { return String(s).hashed() }

// hashed adds the hash to a string. The function is that of Redis's lstring.c:luaS_newlstr, because it decides the iteration order.
func (v Value) hashed() Value {
	if v.n&flagBit != 0 {
		return v
	}
	s := v.str()
	h := uint32(len(s))
	for i := len(s) - 1; i >= 0; i-- {
		h ^= h<<5 + h>>2 + uint32(s[i])
	}
	v.n |= uint64(h&(1<<maxTableBits-1))<<hashShift | flagBit
	return v
}

// Type returns the type of v.
func (v Value) Type() Type {
	if v.isNumber() {
		return TypeNumber
	}
	return Type(v.n & typeMask)
}

// IsNil reports whether v is nil.
func (v Value) IsNil() bool { return v.n == 0 && v.p == nil }

// Truthy reports whether v is neither nil nor false.
func (v Value) Truthy() bool { return v.n > uint64(TypeBoolean) || v.p != nil }

func (v Value) isNumber() bool { return v.p == numberTag() }
func (v Value) isString() bool { return v.n&typeMask == uint64(TypeString) && !v.isNumber() }
func (v Value) is(t Type) bool { return v.n == uint64(t) && !v.isNumber() } // for objects only
func (v Value) num() float64   { return math.Float64frombits(v.n) }
func (v Value) str() string    { return unsafe.String((*byte)(v.p), int(v.n>>lengthShift)) }

// Number returns v if it is a number.
func (v Value) Number() (float64, bool) { return v.num(), v.isNumber() }

// Str returns v if it is a string.
func (v Value) Str() (string, bool) {
	if !v.isString() {
		return "", false
	}
	return v.str(), true
}

// Table returns v if it is a table, or else nil.
func (v Value) Table() *Table {
	if !v.is(TypeTable) {
		return nil
	}
	return (*Table)(v.p)
}

// Function returns v if it is a function, or else nil.
func (v Value) Function() *Function {
	if !v.is(TypeFunction) {
		return nil
	}
	return (*Function)(v.p)
}

// Thread returns v if it is a coroutine, or else nil.
func (v Value) Thread() *Thread {
	if !v.is(TypeThread) {
		return nil
	}
	return (*Thread)(v.p)
}

// ToNumber converts as arithmetic does: a string that spells a number is that number.
func (v Value) ToNumber() (float64, bool) {
	if v.isNumber() {
		return v.num(), true
	}
	if v.isString() {
		return ParseNumber(v.str())
	}
	return 0, false
}

// ToString converts as concatenation does: a number is formatted.
func (v Value) ToString() (string, bool) {
	if v.isNumber() {
		return FormatNumber(v.num()), true
	}
	return v.Str()
}

// String is tostring without metamethods.
func (v Value) String() string {
	if s, ok := v.ToString(); ok {
		return s
	}
	switch v {
	case Nil:
		return "nil"
	case True:
		return "true"
	case False:
		return "false"
	case Null:
		return "userdata: (nil)"
	}
	return fmt.Sprintf("%s: %p", v.Type(), v.p)
}

// RawEqual is == without metamethods.
func RawEqual(a, b Value) bool {
	if a.isNumber() {
		return b.isNumber() && a.num() == b.num()
	}
	return a == b || a.isString() && b.isString() && a.str() == b.str()
}

// userdata is what newproxy makes: an identity with a metatable.
type userdata struct{ meta *Table }

// NewUserdata returns a new userdata. Its metatable may be nil.
func NewUserdata(meta *Table) Value {
	return Value{unsafe.Pointer(&userdata{meta}), uint64(TypeUserdata)}
}

// Native is a function written in Go. It finds its arguments on t, pushes its results and returns their number.
type Native func(t *Thread) int

// Function is a Lua closure or a Go function.
type Function struct {
	// Env holds the globals of a Lua function.
	Env *Table
	// Bound is a value that a Go function keeps alive, as far as weak tables are concerned.
	Bound Value

	proto    *Proto
	upvalues []*upvalue
	native   Native
	iterator iterator
}

// NewNative returns a Go function as a value.
func NewNative(f Native) Value { return (&Function{native: f}).Value() }

// Value returns f as a value.
func (f *Function) Value() Value { return Value{unsafe.Pointer(f), uint64(TypeFunction)} }

// IsNative reports whether f is written in Go.
func (f *Function) IsNative() bool { return f.proto == nil }

// upvalue is a local variable that a closure has captured.
type upvalue struct {
	v      *Value // into the stack while the variable is in scope, then to closed
	closed Value
	index  int // in the stack
}

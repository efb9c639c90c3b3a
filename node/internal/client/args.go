package client

import (
	"bytes"
	"math"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// IntArg parses a 64-bit integer argument or replies. Mirrors object.c:getLongLongFromObjectOrReply.
func (c *Conn) IntArg(b []byte) (int64, bool) {
	n, ok := resp.ParseInt(b)
	if !ok {
		c.Err(NotInt)
	}
	return n, ok
}

// Int32Arg mirrors object.c:getIntFromObjectOrReply.
func (c *Conn) Int32Arg(b []byte) (n int64, ok bool) {
	if n, ok = c.IntArg(b); ok && (n < math.MinInt32 || n > math.MaxInt32) {
		c.Err("ERR value is out of range, value must between -2147483648 and 2147483647")
		return 0, false
	}
	return n, ok
}

// CountArg parses an integer that can be negated. Mirrors object.c:getRangeLongFromObjectOrReply for -LONG_MAX to LONG_MAX.
func (c *Conn) CountArg(b []byte) (n int64, ok bool) {
	if n, ok = c.IntArg(b); ok && n == math.MinInt64 {
		c.Err("ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807")
		return 0, false
	}
	return n, ok
}

// RangeArg parses an integer >= low, or replies with the error text wrong. Mirrors object.c:getRangeLongFromObjectOrReply.
func (c *Conn) RangeArg(b []byte, low int64, wrong string) (int64, bool) {
	return c.BoundedArg(b, low, math.MaxInt64, wrong)
}

// BoundedArg is RangeArg with an upper bound too.
func (c *Conn) BoundedArg(b []byte, low, high int64, wrong string) (int64, bool) {
	n, ok := resp.ParseInt(b)
	if !ok || n < low || n > high {
		c.Err("ERR " + wrong)
		return 0, false
	}
	return n, true
}

// EitherArg reports whether an argument is the option first. It replies with a syntax error if it is not second either.
func (c *Conn) EitherArg(b []byte, first, second string) (isFirst, ok bool) {
	isFirst = table.IsOption(b, first)
	if ok = isFirst || table.IsOption(b, second); !ok {
		c.SyntaxError()
	}
	return isFirst, ok
}

// DeadlineArg converts a timeout in ms to a deadline (0 for none), or replies with an error. Mirrors timeout.c:getTimeoutFromObjectOrReply.
func (c *Conn) DeadlineArg(b []byte, now clock.Real) (until clock.Real, ok bool) {
	switch ms, isInt := resp.ParseInt(b); {
	case !isInt:
		c.Err("ERR timeout is not an integer or out of range")
	case ms < 0:
		c.Err("ERR timeout is negative")
	case ms > math.MaxInt64-now.Ms():
		c.Err("ERR timeout is out of range")
	case ms == 0:
		return 0, true
	default:
		return now.Add(ms), true
	}
	return 0, false
}

// NotInt is Redis's error for an argument that is not an integer.
const NotInt = "ERR value is not an integer or out of range"

// CloneArgs returns a deep copy of argv.
func CloneArgs(argv [][]byte) [][]byte {
	out := make([][]byte, len(argv))
	for i, a := range argv {
		out[i] = bytes.Clone(a)
		if out[i] == nil {
			out[i] = []byte{}
		}
	}
	return out
}

// Strings copies arguments into strings.
func Strings(argv [][]byte) []string {
	out := make([]string, len(argv))
	for i, a := range argv {
		out[i] = string(a)
	}
	return out
}

// ParseSlot parses a slot number, or returns cluster.BadSlot.
func ParseSlot(b []byte) int {
	n, ok := resp.ParseInt(b)
	if !ok || n < 0 || n >= slot.Count {
		return cluster.BadSlot
	}
	return int(n)
}

// BadSlotError is the reply to an argument that [ParseSlot] refuses.
const BadSlotError = "ERR Invalid or out of range slot"

// Package cstr reads and writes strings and numbers by the rules of C and of Redis's util.c, where they differ from Go's.
package cstr

import (
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// String returns a text as C reads it: up to the first NUL.
func String[T string | []byte](text T) string {
	s, _, _ := strings.Cut(string(text), "\x00")
	return s
}

// BoolInt returns 1 for true and 0 for false.
func BoolInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

// FormatInt returns the decimal text of a number.
func FormatInt(n int64) []byte { return strconv.AppendInt(nil, n, 10) }

// ParseUint mirrors util.c:string2ull. Like strtoull, it allows leading spaces and a sign that may wrap, but it rejects a valid negative
// int64.
func ParseUint(s string) (uint64, bool) {
	if n, ok := resp.ParseInt([]byte(s)); ok {
		return uint64(n), n >= 0
	}
	digits, negative := strings.TrimLeft(s, " \t\n\v\f\r"), false
	if strings.HasPrefix(digits, "-") || strings.HasPrefix(digits, "+") {
		digits, negative = digits[1:], digits[0] == '-'
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	if negative {
		n = -n
	}
	return n, err == nil
}

package cstr

import (
	"bytes"
	"errors"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// ParseFloat mirrors object.c:getLongDoubleFromObject: strtold must consume all of b. NaN and spaces are rejected.
func ParseFloat(b []byte) (float64, bool) {
	if len(b) == 0 || len(b) >= maxLongDouble {
		return 0, false
	}
	for _, ch := range b {
		if ch == '_' || ch <= ' ' {
			return 0, false
		}
	}
	s := withExponent(string(b))
	f, err := strconv.ParseFloat(s, 64)
	if err != nil || math.IsNaN(f) {
		return 0, false
	}
	if f == 0 && !isZero(s) {
		return math.Copysign(math.SmallestNonzeroFloat64, f), !isTiny(s) // it may be nonzero as a long double
	}
	return f, true
}

// FastFloat mirrors util.c:fast_float_strtod as SORT and score ranges use it: it stops at a NUL, reads "" as 0, rejects hexadecimal, and
// overflows to infinity.
func FastFloat(b []byte) (float64, bool) {
	if n, ok := resp.ParseInt(b); ok {
		return float64(n), true
	}
	text := String(b)
	if text == "" {
		return 0, true
	}
	if strings.ContainsAny(text, "xX_") {
		return 0, false
	}
	f, err := strconv.ParseFloat(text, 64)
	return f, (err == nil || errors.Is(err, strconv.ErrRange)) && !math.IsNaN(f)
}

// ParseDouble parses all of b like strtod, but rejects NaN, overflow and underflow.
func ParseDouble(b []byte) (float64, bool) {
	s := string(b)
	if len(s) == 0 || strings.ContainsRune(s, '_') || s[0] <= ' ' {
		return 0, false
	}
	f, err := strconv.ParseFloat(withExponent(s), 64)
	if err != nil {
		return 0, false
	}
	return f, !math.IsNaN(f) && (f != 0 || isZero(s))
}

// ParseLongDouble parses all of b like strtold, but rejects NaN.
func ParseLongDouble(b []byte) (*big.Float, bool) {
	f, ok := ParseFloat(b)
	switch {
	case ok && math.IsInf(f, 0):
		return new(big.Float).SetPrec(64).SetFloat64(f), true
	case !ok && !IsHuge(b):
		return nil, false
	}
	val, err := bigFloat(string(b))
	return val, err == nil
}

// IsHuge reports whether b overflows a float64 but fits a long double.
func IsHuge(b []byte) bool {
	if len(b) >= maxLongDouble || bytes.ContainsAny(b, "_ ") {
		return false
	}
	f, err := bigFloat(string(b))
	if err != nil {
		return false
	}
	exp := f.MantExp(nil)
	return exp >= 1024 && exp <= 16384
}

// Atof is C's strtod for the arguments of DEBUG. It returns 0 for invalid input.
func Atof(b []byte) float64 {
	for n := len(b); n > 0; n-- {
		if f, ok := ParseFloat(b[:n]); ok {
			return f
		}
	}
	return 0
}

// FormatLongDouble formats f with 17 significant digits. Mirrors util.c:ld2string with LD_STR_AUTO.
func FormatLongDouble(f float64) []byte {
	if math.IsInf(f, 0) {
		return resp.FormatDouble(nil, f)
	}
	return strconv.AppendFloat(nil, f, 'g', 17, 64)
}

// maxLongDouble is the exclusive limit on the length of a long double's text (util.h:MAX_LONG_DOUBLE_CHARS).
const maxLongDouble = 5 * 1024

// isZero reports whether all mantissa digits are 0, which distinguishes zero from an underflow.
func isZero(s string) bool {
	digits, exponent := strings.TrimLeft(strings.ToLower(s), "+-"), "e"
	if hex, ok := strings.CutPrefix(digits, "0x"); ok {
		digits, exponent = hex, "p"
	}
	digits, _, _ = strings.Cut(digits, exponent)
	return strings.Trim(digits, "0.") == ""
}

// leastLongDouble is half the smallest positive long double. It rounds to 0.
var leastLongDouble = new(big.Float).SetMantExp(big.NewFloat(1), -16446)

// isTiny reports whether a nonzero number underflows a long double.
func isTiny(s string) bool {
	f, err := bigFloat(s)
	return err != nil || f.Abs(f).Cmp(leastLongDouble) <= 0
}

// withExponent adds the exponent that Go requires of a hexadecimal float and C does not.
func withExponent(s string) string {
	if isHex(s) && !strings.ContainsAny(s, "pP") {
		return s + "p0"
	}
	return s
}

func isHex(s string) bool {
	digits := strings.TrimLeft(s, "+-")
	return len(digits) > 2 && strings.EqualFold(digits[:2], "0x")
}

// bigFloat reads a number, decimal or hexadecimal, with the precision of a long double.
func bigFloat(s string) (*big.Float, error) {
	base := 10
	if isHex(s) {
		base = 0
	} else if strings.ContainsAny(s, "pP") {
		return nil, strconv.ErrSyntax // only hexadecimal numbers have a binary exponent
	}
	f, _, err := big.ParseFloat(strings.ToLower(withExponent(s)), base, 64, big.ToNearestEven)
	return f, err
}

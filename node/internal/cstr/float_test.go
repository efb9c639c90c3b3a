package cstr

import (
	"math/rand/v2"
	"strconv"
	"testing"
)

// An integer is rounded as its digits are, also beyond the precision of a float64.
func TestFastFloatOfIntegers(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		text := FormatInt(int64(r.Uint64()) >> r.IntN(64))
		want, _ := strconv.ParseFloat(string(text), 64)
		if got, ok := FastFloat(text); !ok || got != want {
			t.Fatalf("%s is %v, want %v", text, got, want)
		}
	}
}

package command

import (
	"fmt"
	"strings"
	"testing"
)

func TestBitCountRanges(t *testing.T) {
	value := strings.Repeat("slotnode7", 9)
	r := newRig(t)
	r.run("a SET bar " + value + " => +OK|")
	for first := range 9 {
		want := 0
		for last := first; last < 8*len(value); last++ {
			want += int(value[last/8] >> (7 - last%8) & 1)
			r.run(fmt.Sprintf("a BITCOUNT bar %d %d BIT => :%d|", first, last, want))
		}
	}
}

// BITOP writes into the memory of its destination, which must not show if that is a source too, or has been copied.
func TestBitOpOverDestination(t *testing.T) {
	lower, upper, spaces := strings.Repeat("a", 100), strings.Repeat("A", 100), strings.Repeat(" ", 100)
	r := newRig(t)
	r.eval("MSET", "{b}lower", lower, "{b}spaces", spaces, "b", lower+"old")
	r.run(`a COPY b {b}copy => :1
		a BITOP XOR b {b}lower {b}spaces => :100
		a GET b => $100|` + upper + `
		a BITOP XOR b {b}lower {b}spaces b b => :100
		a GET b => $100|` + upper + `
		a GET {b}copy => $103|` + lower + "old")
}

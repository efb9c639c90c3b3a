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

package client

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// Replies have the same bytes in recycled memory, and output that has not been recycled stays as it is.
func TestRecycledOutput(t *testing.T) {
	r, c := rand.New(rand.NewPCG(1, 2)), &Conn{}
	var held, wantHeld []byte
	for round := range 300 {
		var want []byte
		for i := range r.IntN(20) {
			value := bytes.Repeat([]byte{byte(round + i)}, r.IntN(1<<r.IntN(17)))
			c.Bulk(value)
			want = resp.AppendBulk(want, value)
		}
		if !bytes.Equal(c.Out, want) || !bytes.Equal(held, wantHeld) {
			t.Fatalf("round %d: the output is wrong", round)
		}
		if r.IntN(2) == 0 {
			c.Recycle(c.Out)
		} else {
			held, wantHeld = c.Out, want
		}
		c.Out = nil
	}
}

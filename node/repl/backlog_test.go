package repl

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"
)

// Since returns exactly the bytes after an offset, or refuses.
func TestBacklogSince(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	a, b := strings.Repeat("a", 40), strings.Repeat("b", 40)
	h := NewBacklog(a)
	var all []byte
	h.Append([]byte("before"))
	all = append(all, "before"...)
	size := 50
	h.Resize(size)
	kept := 0
	for i := range 3000 {
		text := bytes.Repeat([]byte{byte(i)}, r.IntN(20)*r.IntN(5))
		h.Append(text)
		all = append(all, text...)
		kept = min(size, kept+len(text))
		if r.IntN(50) == 0 {
			size = 20 + r.IntN(60)
			h.Resize(size)
			kept = min(size, kept)
		}
		from := len(all) - r.IntN(size+5)
		got, ok := h.Since(a, int64(from))
		if want := from >= len(all)-kept && from <= len(all); ok != want || ok && !bytes.Equal(got, all[from:]) {
			t.Fatalf("%d: since %d of %d, %d kept: %v %q", i, from, len(all), kept, ok, got)
		}
	}
	if _, ok := h.Since(b, h.Offset); ok {
		t.Error("a stranger's stream goes on")
	}
	if _, ok := h.Since(a, h.Offset+1); ok {
		t.Error("bytes of the future are known")
	}

	h.ShiftID(b)
	end := h.Offset
	h.Append([]byte("new"))
	if got, ok := h.Since(a, end); !ok || string(got) != "new" {
		t.Errorf("the old id up to the change: %q %v", got, ok)
	}
	if _, ok := h.Since(a, end+1); ok {
		t.Error("the old id has what came after the change")
	}
	if got, ok := h.Since(b, end+1); !ok || string(got) != "ew" {
		t.Errorf("the new id: %q %v", got, ok)
	}
	h.Adopt(a, 7)
	h.Append([]byte("xy"))
	if got, ok := h.Since(a, 8); !ok || string(got) != "y" {
		t.Errorf("a stream that was taken over: %q %v", got, ok)
	}
	h.Drop(b)
	if _, ok := h.Since(b, h.Offset); ok || h.Active() {
		t.Error("something is kept")
	}
}

package hyperloglog

import (
	"encoding/binary"
	"testing"
)

const noLimit = 1 << 20

func add(t *testing.T, h HLL, limit int, elements ...string) HLL {
	t.Helper()
	for _, e := range elements {
		var ok bool
		if h, _, ok = h.Add([]byte(e), limit); !ok {
			t.Fatalf("add %q: the runs are wrong: %s", e, h.Runs())
		}
	}
	return h
}

// The strings are those of Redis 8.6.3.
func TestSparseBytes(t *testing.T) {
	h := New()
	if want := "HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x7f\xff"; string(h) != want {
		t.Errorf("empty: %q, want %q", h, want)
	}
	h = add(t, h, noLimit, "a", "b", "c", "d", "e", "f", "g")
	want := "HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x80Fm\x80V\x0c\x80D<\x848\x80P\xb1\x84I\x8c\x80Bm\x80BZ"
	if string(h) != want {
		t.Errorf("a to g: %q, want %q", h, want)
	}
	runs := "Z:1646 v:1,1 Z:5645 v:1,1 Z:1085 v:2,1 z:57 v:1,1 Z:4274 v:2,1 Z:2445 v:1,1 Z:622 v:1,1 Z:603"
	if got := h.Runs(); got != runs {
		t.Errorf("runs: %s, want %s", got, runs)
	}
}

// Runs are split where a register rises, and joined where neighbors become equal.
func TestRuns(t *testing.T) {
	type raise struct {
		register int
		rank     byte
	}
	for _, tc := range []struct {
		raises []raise
		want   string
	}{
		{[]raise{{0, 1}}, "v:1,1 Z:16383"},
		{[]raise{{16383, 1}}, "Z:16383 v:1,1"},
		{[]raise{{0, 1}, {1, 1}, {2, 1}, {3, 1}, {4, 1}}, "v:1,4 v:1,1 Z:16379"},
		{[]raise{{0, 1}, {1, 1}, {2, 1}, {1, 2}}, "v:1,1 v:2,1 v:1,1 Z:16381"},
		{[]raise{{0, 1}, {1, 1}, {2, 1}, {1, 2}, {0, 2}, {2, 2}}, "v:2,3 Z:16381"},
		{[]raise{{0, 1}, {65, 1}, {30, 3}, {30, 2}}, "v:1,1 z:29 v:3,1 z:34 v:1,1 Z:16318"},
	} {
		var ok bool
		h := New()
		for _, r := range tc.raises {
			if h, _, ok = h.Raise(r.register, r.rank, noLimit); !ok {
				t.Fatalf("%v: the runs are wrong", tc.raises)
			}
		}
		if got := h.Runs(); got != tc.want {
			t.Errorf("%v: %s, want %s", tc.raises, got, tc.want)
		}
	}
}

// Both encodings have the same registers, and estimates are as good as the algorithm promises.
func TestSelfTest(t *testing.T) {
	if err := SelfTest(1); err != nil {
		t.Error(err)
	}
}

// A sparse HLL becomes dense where it would be longer than its limit, or where a rank is too high for a run.
func TestPromotion(t *testing.T) {
	h := New()
	for i := range 100 {
		short := len(h) <= 60
		if h = add(t, h, 60, string(binary.LittleEndian.AppendUint64(nil, uint64(i)))); h.Dense() {
			if n, _ := h.Count(); !short || n != uint64(i+1) {
				t.Errorf("dense after %d elements, counts %d", i+1, n)
			}
			break
		}
	}
	if !h.Dense() {
		t.Errorf("%d bytes and sparse", len(h))
	}
	high, changed, ok := New().Raise(3, maxSparse+1, noLimit)
	if !ok || !changed || !high.Dense() || high.register(3) != maxSparse+1 {
		t.Errorf("a high rank: %t %t %q", changed, ok, high[:headerSize])
	}
}

func TestUnion(t *testing.T) {
	a := add(t, New(), noLimit, "a", "b", "c")
	b, _ := add(t, New(), noLimit, "c", "d").MakeDense()
	var u Union
	if !u.Merge(a) || !u.Merge(b) {
		t.Fatal("the runs are wrong")
	}
	if n := u.Count(); n != 4 {
		t.Errorf("union counts %d, want 4", n)
	}
}

func TestWrongRuns(t *testing.T) {
	head := string(New()[:headerSize])
	for _, runs := range []string{"", "\x7f", "\x7f\xfe", "\x7f\xff\x00", "\x7f\xff\x80", "\x80\x7f\xff"} {
		h := HLL(head + runs)
		if _, ok := h.Count(); ok {
			t.Errorf("%q counts", runs)
		}
		if new(Union).Merge(h) {
			t.Errorf("%q merges", runs)
		}
		if _, ok := h.MakeDense(); ok {
			t.Errorf("%q becomes dense", runs)
		}
	}
	for _, s := range []string{"", "HYLL", "HYLL\x02\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00", "HYLL\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00", "hyll" + head[4:]} {
		if Valid([]byte(s)) {
			t.Errorf("%q is valid", s)
		}
	}
}

func FuzzHLL(f *testing.F) {
	f.Add([]byte(New()), uint16(5), byte(3))
	f.Add([]byte("HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x80\x41"), uint16(70), byte(40))
	f.Fuzz(func(t *testing.T, s []byte, register uint16, rank byte) {
		if !Valid(s) {
			return
		}
		h := HLL(append([]byte{}, s...))
		_, counts := h.Count()
		h, changed, ok := h.Raise(int(register)%Registers, rank%(rankBits+1)+1, 3000)
		if counts && !ok {
			t.Fatalf("%q counts, but does not rise", s)
		}
		if _, still := h.Count(); counts && !still {
			t.Fatalf("%q became wrong: %q", s, h)
		}
		if _, again, _ := h.Raise(int(register)%Registers, rank%(rankBits+1)+1, 3000); counts && changed && again {
			t.Fatalf("%q rises twice", s)
		}
	})
}

package store

import (
	"math/rand/v2"
	"strconv"
	"testing"
)

// An index behaves like a map, even if many hashes share a home bucket.
func TestIndex(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	x, want := &index{}, map[string]*Object{}
	hash := func(key string) uint32 {
		n, _ := strconv.Atoi(key)
		return uint32(n%7) * 13
	}
	for range 20_000 {
		key := strconv.Itoa(r.IntN(100))
		if r.IntN(2) == 0 {
			want[key] = &Object{key: key}
			x.put(hash(key), want[key])
		} else if want[key] != nil {
			delete(want, key)
			x.remove(hash(key), key)
		}
		if x.len() != len(want) {
			t.Fatalf("%d objects, want %d", x.len(), len(want))
		}
		key = strconv.Itoa(r.IntN(100))
		if got := x.get(hash(key), []byte(key)); got != want[key] {
			t.Fatalf("%s: %v, want %v", key, got, want[key])
		}
	}
	for h, o := range x.all() {
		if want[o.key] != o || h != hash(o.key) {
			t.Errorf("%s is no object of the index", o.key)
		}
		delete(want, o.key)
	}
	if len(want) > 0 {
		t.Errorf("not given out: %v", want)
	}
}

// A table of several blocks grows in place and shrinks again, also if runs of objects cross the ends of blocks and of the table.
func TestLargeIndex(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	x := &index{}
	var stored []bucket
	check := func() {
		t.Helper()
		for _, p := range stored {
			if x.get(p.hash, []byte(p.o.key)) != p.o {
				t.Fatalf("key %s is lost among %d buckets", p.o.key, x.buckets.len())
			}
		}
		n := 0
		for range x.ascend(0) {
			n++
		}
		if n != len(stored) {
			t.Fatalf("a scan of %d buckets finds %d objects, want %d", x.buckets.len(), n, len(stored))
		}
	}
	for i := range 8 * blockBuckets {
		p, before := bucket{r.Uint32(), &Object{key: strconv.Itoa(i)}}, x.buckets.len()
		if i%32 == 0 {
			p.hash |= blockBuckets - 8
		}
		x.put(p.hash, p.o)
		if stored = append(stored, p); x.buckets.len() != before {
			check()
		}
	}
	for len(stored) > 0 {
		before := x.buckets.len()
		x.remove(stored[0].hash, stored[0].o.key)
		if stored = stored[1:]; x.buckets.len() != before {
			check()
		}
	}
}

// A value that changes in place leaves its key and other values alone.
func TestStringInPlace(t *testing.T) {
	db := New()
	a, b := []byte("a"), []byte("b")
	db.SetString(a, []byte("first"), 0)
	db.SetString(b, []byte("other"), 0)
	o := db.Peek(a, 0)
	o.Str = append(o.Str, " and more than there is room for, so that it moves"...)
	db.SetString(a, []byte("2"), 5)
	if got := db.Peek(a, 0); string(got.Str) != "2" || got.Key() != "a" || got.Expire() != 5 || db.Expires() != 1 || string(db.Peek(b, 0).Str) != "other" {
		t.Errorf("a is %q under %q until %d, b is %q", got.Str, got.Key(), got.Expire(), db.Peek(b, 0).Str)
	}
	s := db.Snapshot()
	defer s.Close()
	db.SetString(b, []byte("later"), 0)
	for _, list := s.Next(); list != nil; _, list = s.Next() {
		for _, o := range list {
			if o.Key() == "b" && string(o.Str) != "other" {
				t.Errorf("a snapshot has b as it is later: %q", o.Str)
			}
		}
	}
}

func BenchmarkSetString(b *testing.B) {
	db := New()
	keys := make([][]byte, 100_000)
	for i := range keys {
		keys[i] = []byte("key:" + strconv.Itoa(i))
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		db.SetString(keys[i%len(keys)], keys[(i*7)%len(keys)], 0)
	}
}

package store

import (
	"fmt"
	"strings"
	"testing"
)

// A collection keeps its encoding when elements are removed.
func TestEncodings(t *testing.T) {
	db := New()
	set := func(members string) *Object {
		words := strings.Fields(members)
		o := db.NewSet([]byte(words[0]), len(words))
		for _, m := range words {
			o.Dict().Add([]byte(m))
		}
		return o
	}
	shrunk := set("1 2 3 a")
	shrunk.Dict().Delete([]byte("a"))
	large := db.NewHash()
	for i := range 600 {
		large.Dict().SetField(fmt.Append(nil, i), nil, false)
	}
	for i := range 599 {
		large.Dict().Delete(fmt.Append(nil, i))
	}
	timed := db.NewHash()
	timed.Dict().SetField([]byte("f"), []byte("v"), false)
	timed.Dict().SetTime([]byte("f"), 5)
	timed.Dict().SetTime([]byte("f"), 0)
	list := db.NewList()
	for range 3 {
		list.Grow(make([]byte, 4000))
		list.PushTail(make([]byte, 4000))
	}
	for _, c := range []struct {
		o    *Object
		want string
	}{
		{set("3 1 2"), "intset"},
		{set("3 1 x"), "listpack"},
		{shrunk, "listpack"},
		{large, "hashtable"},
		{timed, "listpackex"},
		{list, "quicklist"},
		{set("1 " + strings.Repeat("x", 65)), "hashtable"},
	} {
		if got := c.o.EncodingName(db.Limits); got != c.want {
			t.Errorf("%s %v: %s, want %s", c.o.Kind, c.o.Dict(), got, c.want)
		}
	}
	list.PopHead()
	list.PopHead()
	if list.Shrunk(); list.EncodingName(db.Limits) != "listpack" {
		t.Error("a list that shrank is still a quicklist")
	}
}

// The fields of a small hash are kept in expiry order, and a large hash expires them in that order too.
func TestFieldTimes(t *testing.T) {
	for _, n := range []int{6, 1000} {
		db := New()
		h := db.NewHash()
		db.Put([]byte("h"), h, 0)
		for i := range n {
			h.Dict().SetField(fmt.Append(nil, i), []byte("v"), false)
		}
		for i := range 5 {
			h.Dict().SetTime(fmt.Append(nil, i), int64(100000-i*10000))
		}
		h.Dict().SetField([]byte("1"), []byte("w"), true)
		h.Dict().SetField([]byte("2"), []byte("w"), false)
		db.FieldsTimed(h, 60000)
		if got := h.NextField(); got != 60000 {
			t.Errorf("%d fields: looked at again at %d", n, got)
		}
		if got := fmt.Sprint(db.TakeFields(h, 90000, 2), db.TakeFields(h, 90000, 9), h.Dict().Len(), h.NextField()); got != "[4 3] [1] "+fmt.Sprint(n-3)+" 100000" {
			t.Errorf("%d fields: %s", n, got)
		}
	}
}

// An element that exists throughout a scan is found, whatever is added and removed meanwhile.
func TestScanElements(t *testing.T) {
	db := New()
	o := db.NewHash()
	for i := range 2000 {
		o.Dict().SetField(fmt.Append(nil, i), nil, false)
	}
	seen := map[string]bool{}
	gone := 1
	for cursor := uint64(0); ; {
		cursor = o.ScanElements(cursor, 10, func(e Element) { seen[e.Name] = true })
		if cursor == 0 {
			break
		}
		for range 5 {
			o.Dict().Delete(fmt.Append(nil, gone))
			gone = (gone + 2*617) % 2000
		}
	}
	for i := 0; i < 2000; i += 2 {
		if !seen[fmt.Sprint(i)] {
			t.Errorf("%d was not found", i)
		}
	}
}

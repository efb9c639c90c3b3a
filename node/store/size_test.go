package store

import (
	"strings"
	"testing"
)

// The sizes are what MEMORY USAGE of redis 8.6.3 answers, with jemalloc.
func TestBytes(t *testing.T) {
	long := strings.Repeat
	text := func(s string) func(*DB) *Object { return func(*DB) *Object { return &Object{Str: []byte(s)} } }
	set := func(members ...string) func(*DB) *Object {
		return func(db *DB) *Object {
			o := db.NewSet([]byte(members[0]), len(members))
			for _, m := range members {
				o.Dict().Add([]byte(m))
			}
			return o
		}
	}
	list := func(items ...string) func(*DB) *Object {
		return func(db *DB) *Object {
			o := db.NewList()
			for _, it := range items {
				o.Grow([]byte(it))
				o.PushTail([]byte(it))
			}
			return o
		}
	}
	for _, tc := range []struct {
		name   string
		key    string
		value  func(*DB) *Object
		expire int64
		want   int64
	}{
		{"int", "k", text("1"), 0, 32},
		{"int", long("k", 20), text("1"), 0, 48},
		{"int", long("k", 60), text("1"), 0, 96},
		{"int", long("k", 128), text("1"), 0, 160},
		{"int", long("k", 200), text("1"), 0, 256},
		{"with a time", "k", text("v"), 1, 48},
		{"with a time", long("k", 40), text("v"), 1, 80},
		{"with a time", long("k", 60), text("v"), 1, 99},
		{"with a time", long("k", 128), text("v"), 1, 163},
		{"text", "k", text(long("v", 30)), 0, 64},
		{"text", "k", text(long("v", 60)), 0, 96},
		{"text", "k", text(long("v", 256)), 0, 352},
		{"text", "k", text(long("v", 5000)), 0, 5152},
		{"text", "k", text(long("v", 40000)), 0, 40992},
		{"integers", "s1", set("1", "2", "3"), 0, 46},
		{"integers", "s1", set("1", "2", "3", "70000"), 0, 56},
		{"set", "s2", set("a", "b", "c"), 0, 48},
		{"list", "l1", list("1", "2", "3"), 0, 45},
		{"list of two nodes", "l1", list("1", "2", "3", "4"), 0, 198},
		{"list of three nodes", "l1", list("1", "2", "3", "4", "5", "6", "7"), 0, 259},
	} {
		db := New()
		db.Limits.ListSize = 3
		db.Put([]byte(tc.key), tc.value(db), tc.expire)
		if got := db.Held(tc.key).Bytes(); got != tc.want {
			t.Errorf("%s under a key of %d bytes: %d bytes, want %d", tc.name, len(tc.key), got, tc.want)
		}
	}
	db := New()
	db.Limits.SetEntries = 2
	db.Put([]byte("s3"), set("a", "b", "c")(db), 0)
	if got := db.Held("s3").Bytes(); got != 201 {
		t.Errorf("a table of three: %d bytes, want 201", got)
	}
}

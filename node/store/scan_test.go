package store

import (
	"fmt"
	"testing"
)

// A key that stays is found exactly once, although its slot's table grows and shrinks between the calls.
func TestScanAcrossResizes(t *testing.T) {
	const staying, passing = 300, 5000
	db := New()
	for i := range staying {
		db.SetString(fmt.Append(nil, "{t}stays", i), nil, 0)
	}
	seen, sizes := map[string]int{}, map[int]bool{}
	for cursor, call := uint64(0), 0; cursor != 0 || call == 0; call++ {
		var found []*Object
		cursor, found = db.Scan(cursor, 7)
		for _, o := range found {
			seen[o.Key()]++
		}
		for i := range passing {
			if key := fmt.Append(nil, "{t}passes", i); !db.Delete(key) {
				db.SetString(key, nil, 0)
			}
		}
		sizes[db.Places()] = true
	}
	for i := range staying {
		if key := fmt.Sprint("{t}stays", i); seen[key] != 1 {
			t.Errorf("%s was found %d times", key, seen[key])
		}
	}
	if len(sizes) < 2 {
		t.Errorf("the table never shrank: sizes %v", sizes)
	}
}

// A write during a snapshot replaces a value by its copy. A scan that has begun must not miss members because of that.
func TestScanContinuesInACopy(t *testing.T) {
	const members = 1000
	db, key := New(), []byte("z")
	db.Put(key, db.NewSortedSet(members, 1), 0)
	for i := range members {
		db.Held("z").ZSet().Set(fmt.Append(nil, i), float64(-i))
	}
	seen := map[string]bool{}
	note := func(e Element) { seen[e.Name] = true }
	cursor := db.Held("z").ScanElements(0, members/2, note)
	defer db.Snapshot().Close()
	db.Change(key)
	if db.Held("z").ScanElements(cursor, members, note); len(seen) != members {
		t.Errorf("found %d of %d members", len(seen), members)
	}
}

package main

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func TestOnlyRemovedCasesAreDropped(t *testing.T) {
	const text = casetest.RedirectHeader + "recorded: redis 8.6.3\n\nnode a\n----\nok\n"
	kept := casetest.Parse(t, "keys/same_key_twice.case", text)
	removed := casetest.Parse(t, "keys/no_such_case.case", text)
	set := witness.New("valkey 9.1.2")
	set.Put(kept, nil, "")
	set.Put(removed, nil, "")
	dir := t.TempDir()
	if err := set.Save(dir); err != nil {
		t.Fatal(err)
	}
	if err := dropRemovedCases(dir); err != nil {
		t.Fatal(err)
	}
	set, err := witness.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if !set.Has(kept) || set.Has(removed) {
		t.Errorf("has the existing case: %t, has the removed one: %t", set.Has(kept), set.Has(removed))
	}
}

package faults

import (
	"slices"
	"strings"
	"testing"
)

func TestEntryOf(t *testing.T) {
	const text = `package p
func f(n int) {
	first()
	if n > 0 {
		inner()
	} else if n < -5 {
		other()
	}
	switch n {
	case 7:
		seven()
	case 8:
	}
}`
	c := newCombiner(&sources{texts: map[string]string{"p.go": text}})
	if _, err := c.parse("p.go"); err != nil {
		t.Fatal(err)
	}
	for old, want := range map[string]string{
		"inner": "inner()", "n < -5": "if n > 0", "other()\n\t}": "if n > 0", "case 7": "switch", "seven": "seven()", "seven()\n\tcase 8": "switch",
	} {
		at := strings.Index(text, old)
		ch := change{"p.go", at, at + len(old), ""}
		if got := text[c.entryOf(c.unitAt(ch.file, ch.start, ch.end), ch):]; !strings.HasPrefix(got, want) {
			t.Errorf("%q is entered at %.12q, want %q", old, got, want)
		}
	}
}

func TestTraceTrustsTapesOnlyInTheCore(t *testing.T) {
	core := Edit{"node/cluster/vote.go", "sender.isMaster() && sender.numSlots > 0", "true"}
	server := Edit{"node/server/effects.go", "s.saveErr = err", ""}
	_, inCore, err := Trace(root, []Fault{{Edits: []Edit{core}}, {Edits: []Edit{server}}, {Edits: []Edit{core, server}}})
	if want := []bool{true, false, false}; err != nil || !slices.Equal(inCore, want) {
		t.Errorf("got %v, %v; want %v", inCore, err, want)
	}
}

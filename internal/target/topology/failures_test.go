package topology

import (
	"strings"
	"testing"
)

func TestFailuresGiveUpOnlyOnWhatNeverWorked(t *testing.T) {
	const cause = "they do not meet"
	one, two, other := Topology{{Name: "a"}}, Topology{{Name: "a"}, {Name: "b"}}, Topology{{Name: "a"}, {Name: "p"}}
	var f Failures
	f.built(one)
	for range enoughTimeouts {
		if f.hopeless(cause, two) {
			t.Fatal("it gives up too soon")
		}
		f.failed(cause, two)
	}
	if !f.hopeless(cause, other) || f.hopeless(cause, one) || f.hopeless("another cause", two) {
		t.Error("want it to give up on all pairs that fail in this way, and on nothing else")
	}
	f.built(other)
	if f.hopeless(cause, other) || !f.hopeless(cause, two) {
		t.Error("once a pair was built, want it to give up only on the one that has failed")
	}
}

func TestUnreadableNamesTheColumn(t *testing.T) {
	for line, want := range map[string]string{
		"id h:1@2 master - 0 0 3 connected 0-5 [7->-x]": "",
		"id h:1@2 master - 0 0 3":                       "column 8, the link state, is missing",
		"id h:1@2 master - 0 0 3 0-5":                   "column 8, the link state, is missing",
		"id h:1@2 master - 0 3 connected 0-5":           "column 7 is not the config epoch",
		"id master - 0 0 3 connected":                   "column 2 is not the address",
		"id h:1@2 master - 0 0 3 connected 0,5":         "are not slots",
	} {
		if got := Unreadable(line); !strings.HasSuffix(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}

package topology

import "testing"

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

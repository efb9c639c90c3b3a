package baseline

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
)

// A fix of the reference ends what the node may differ by for that bug, and begins what it may lack.
func TestDifferencesOfTheNodeFollowTheReference(t *testing.T) {
	for _, tc := range []struct {
		reference, bug string
		want           bool
	}{
		{"redis 8.6.3", "consumer-named-streams", true},
		{"redis 8.6", "consumer-named-streams", true}, // the recording
		{"redis 8.6.10", "consumer-named-streams", false},
		{"redis 8.6.3", "shared-replies-are-not-counted", false},
		{"redis 8.6.10", "shared-replies-are-not-counted", true},
	} {
		entries := differencesOfNode(oracle.ParseShort(tc.reference)).Entries
		if got := slices.ContainsFunc(entries, func(e Difference) bool { return strings.HasPrefix(e.Reason, tc.bug+":") }); got != tc.want {
			t.Errorf("against %s, %s has an entry: %t", tc.reference, tc.bug, got)
		}
	}
}

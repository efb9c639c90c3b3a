package answers

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// A reworded error must not also accept that error in the place of a value.
func TestEntriesAcceptOnlyTheirChange(t *testing.T) {
	for _, tc := range []struct{ got, want, entry string }{
		{"-ERR new", "-ERR old", "divergence *: -ERR new, not -ERR old"},
		{"-ERR new", "bulk", "divergence GETRANGE: -ERR new, not *"},
		{"bulk", "-ERR old", "divergence GETRANGE: *, not -ERR old"},
		{"null", "bulk", "divergence GETRANGE: null, not bulk"},
	} {
		d := Difference{Symptom: causekey.Key{Kind: causekey.Divergence, Subject: "GETRANGE", Got: tc.got, Want: tc.want}}
		if got := d.Entries(); !slices.Equal(got, []string{tc.entry}) {
			t.Errorf("%s, not %s: %q, want %q", tc.got, tc.want, got, tc.entry)
		}
	}
}

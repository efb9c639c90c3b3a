package cmdgen

import (
	"bytes"
	"slices"
	"testing"
)

// An option is left out only if it is to blame. If none is, the command is skipped.
func TestLearn(t *testing.T) {
	set := LoadCatalog().ByName["set"]
	for _, tt := range []struct {
		name      string
		wrong, ok []string
		forbidden []string
		skipped   bool
	}{
		{name: "nothing went wrong", ok: []string{"SET k v", "SET k v GET"}},
		{
			name:  "two options",
			wrong: []string{"SET k v IFDEQ x GET", "SET k v IFDNE x", "SET k v GET IFDEQ x"}, ok: []string{
				"SET k v",
				"SET k v GET", "SET k v NX GET",
			},
			forbidden: []string{"IFDEQ", "IFDNE"},
		},
		{name: "the command itself", wrong: []string{"SET k v", "SET k v GET", "SET k v NX"}, skipped: true},
		{name: "a value", wrong: []string{"SET k v GET", "SET k v"}, ok: []string{"SET k w GET", "SET k w GET NX", "SET k w"}, skipped: true},
	} {
		var calls []Call
		for i, text := range slices.Concat(tt.wrong, tt.ok) {
			calls = append(calls, Call{bytes.Fields([]byte(text)), i < len(tt.wrong)})
		}
		k := NewSupport()
		k.Learn(set, calls)
		if !slices.Equal(k.Forbidden[set.ID], tt.forbidden) || k.Skipped[set.ID] != tt.skipped {
			t.Errorf("%s: without %q, refused %v; want %q, %v", tt.name, k.Forbidden[set.ID], k.Skipped[set.ID], tt.forbidden, tt.skipped)
		}
	}
}

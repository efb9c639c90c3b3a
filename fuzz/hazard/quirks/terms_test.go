package quirks

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// The documentation of terms has an example of each form that parses, and every number of the header.
func TestDocs(t *testing.T) {
	for _, d := range Docs() {
		if _, err := parseTerm(d.Example); err != nil {
			t.Errorf("%s: %v", d.Example, err)
		}
		if key, _, _ := strings.Cut(d.Form, "="); key == "FIELD" {
			for _, name := range slices.Sorted(maps.Keys(numbers)) {
				if !strings.Contains(d.Holds, "`"+name+"`") {
					t.Errorf("%s is not documented", name)
				}
			}
		}
	}
	// What real lists use is documented.
	list, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	for _, q := range list.All() {
		for term := range strings.SplitSeq(q.When, " & ") {
			key := term[:len(term)-len(strings.TrimLeft(term, "abcdefghijklmnopqrstuvwxyzE"))]
			if !slices.ContainsFunc(Docs(), func(d Doc) bool {
				return strings.HasPrefix(d.Form, key) || strings.Contains(d.Holds, "`"+key+"`")
			}) {
				t.Errorf("%s: %s is not documented", q.Name, term)
			}
		}
	}
}

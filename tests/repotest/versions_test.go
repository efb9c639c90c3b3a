package repotest

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/harness/baseline"
)

// The built-in lists accept nothing that a recording can say, and every entry has a reason.
func TestKnownDifferencesAreReviewed(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(root, "fixtures", "versions", "*.txt"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		name := "fixtures/versions/" + filepath.Base(file)
		d, err := baseline.ParseDifferences(name, []byte(read(t, name)))
		if err != nil {
			t.Error(err)
			continue
		}
		for _, e := range d.Entries {
			mixed := e.Skips && strings.Contains(e.Case, "@") ||
				e.Listing != nil && !slices.ContainsFunc(e.Listing.Cases, func(l baseline.Listed) bool { return !strings.Contains(l.Case, "@") })
			if e.Case != baseline.Fuzzing && !baseline.OfServer(e.Cause) && !mixed {
				t.Errorf("%s:%d: %s applies to cases that have recorded answers; limit it with case=fuzz", name, e.Line, e.Cause)
			}
			if !e.Reviewed {
				t.Errorf("%s:%d: %s is not reviewed: read the finding, write down the reason, and make the entry ok", name, e.Line, e.Cause)
			}
		}
		for _, h := range d.Holds {
			if _, err := (*quirks.List)(nil).With([]string{h.When}); err != nil {
				t.Errorf("%s:%d: %v", name, h.Line, err)
			}
		}
	}
}

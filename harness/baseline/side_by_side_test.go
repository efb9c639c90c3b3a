package baseline_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// Each run adds a cause of its own and two that all have seen. Half of the runs name the file through a link in another directory.
func TestUpdatesSideBySideWriteEachEntryOnce(t *testing.T) {
	const runs = 12
	names := []string{filepath.Join(t.TempDir(), "b.txt"), filepath.Join(t.TempDir(), "link.txt")}
	if err := os.Symlink(names[0], names[1]); err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	for i := range runs {
		own := fmt.Sprintf("divergence C%d: nil, not bulk", i)
		sections := []baseline.Section{
			section(causekey.Data, own, "a/own "+own), section(causekey.Missing, noLCS, "a/lcs "+noLCS),
			{Severity: causekey.Missing, Entries: []baseline.Difference{{Cause: noCopy, Case: baseline.Fuzzing, Reason: own}}},
		}
		all.Go(func() {
			if err := baseline.Add(names[i%2], "", sections, time.Time{}); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if _, d := add(t, names[0]); len(d.Entries) != runs+2 {
		t.Errorf("want %d entries:\n%s", runs+2, setuptest.Read(t, names[0]))
	}
}

// Two runs read one file. Before they prune it, a third adds an entry for a case that they run, and the user reviews the others.
func TestPruningKeepsWhatOthersHaveWritten(t *testing.T) {
	const get, del = "divergence GET: nil, not bulk", "divergence DEL: nil, not integer"
	file := filepath.Join(t.TempDir(), "b.txt")
	first, ofFirst := add(t, file, section(causekey.Data, get, "a/one "+get, "a/two "+get),
		section(causekey.Missing, noLCS, "a/one "+noLCS, "a/not_run "+noLCS))
	second, ofSecond := add(t, file)
	first.Ran("a/one", true)
	second.Ran("a/two", true)
	setuptest.Write(t, file, strings.ReplaceAll(string(setuptest.Read(t, file)), "new cases=", "ok cases="))
	add(t, file, section(causekey.Data, del, "a/one "+del))

	if removed, narrowed, err := first.Prune(ofFirst, false); removed != 0 || narrowed != 2 || err != nil {
		t.Errorf("the first run: %d removed, %d narrowed, %v", removed, narrowed, err)
	}
	if removed, narrowed, err := second.Prune(ofSecond, false); removed != 1 || narrowed != 0 || err != nil {
		t.Errorf("the second run: %d removed, %d narrowed, %v", removed, narrowed, err)
	}
	wantText(t, file, `# head

format 9

## Wrong data
new cases=ID | divergence DEL: nil, not integer | why

## Missing features, commands and options
ok cases=ID | divergence LCS: -ERR unknown command | why

## Fingerprints: the cases, steps and values that each entry accepts. Nothing below needs a review.

cases ID
  in a/not_run ID

cases ID
  in a/one ID
`)
}

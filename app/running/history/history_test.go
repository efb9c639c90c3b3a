package history

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// ran returns a case that got to a line, with a difference there unless cause is empty.
func ran(line int, cause string) evidence.CaseEntry {
	c := evidence.CaseEntry{Case: "c", LastLine: line}
	if cause != "" {
		c.Causes, c.Differences = []string{cause}, []verdict.Cause{{Key: cause, Line: line}}
	}
	return c
}

func TestTrends(t *testing.T) {
	edited := ran(9, "")
	edited.InputDigest = "other"
	for _, tc := range []struct {
		want      string
		last, now evidence.CaseEntry
	}{
		{"x newly right", ran(5, "x"), ran(9, "")},
		{"x newly wrong", ran(9, ""), ran(5, "x")},
		{"x still wrong", ran(5, "x"), ran(5, "x")},
		{"y wrong in another way", ran(5, "x"), ran(5, "y")},
		{"y newly reached and wrong, x newly right", ran(5, "x"), ran(7, "y")},
		{"y newly wrong, x no longer reached", ran(5, "x"), ran(3, "y")},
		{"lacks ACL newly right", ran(0, "lacks ACL"), ran(9, "")},
		{"lacks ACL no longer reached", ran(0, "lacks ACL"), ran(0, "")},
		{"", ran(5, "x"), edited},
	} {
		var got []string
		for _, c := range Of(tc.last).Compare([]evidence.CaseEntry{tc.now}, false).Changes {
			got = append(got, c.Title+" "+string(c.Trend))
		}
		if strings.Join(got, ", ") != tc.want {
			t.Errorf("got %q, want %q", got, tc.want)
		}
	}
}

func TestADamagedFileStartsOver(t *testing.T) {
	file := File(t.TempDir(), "a server")
	if err := os.WriteFile(file, []byte(`{"version":1,"res`), 0o644); err != nil {
		t.Fatal(err)
	}
	if h, err := Read(file); err == nil || !strings.Contains(err.Error(), file) || len(h.Results) != 0 {
		t.Errorf("got %v, %v", h, err)
	}
}

func TestOtherCountingIsNoLoss(t *testing.T) {
	file := filepath.Join(t.TempDir(), "history")
	released := `{"version":1,"results":{"strict a":{"case":"a","seed":0,"input_digest":"","reached":1,"answers":{"GET":{"same":9}}}}}`
	if err := os.WriteFile(file, []byte(released), 0o600); err != nil {
		t.Fatal(err)
	}
	h, err := Read(file)
	now := []evidence.CaseEntry{{Case: "a", Mode: "strict", Answers: outcome.Answers{"GET": {Same: 2}}}}
	if p := h.Compare(now, false); err != nil || p.Cases != 1 || p.SameBefore != 2 {
		t.Errorf("got %+v, %v", p, err)
	}
}

func TestRunsSideBySideLoseNoResult(t *testing.T) {
	const runs = 16
	file := File(t.TempDir(), "target")
	var all sync.WaitGroup
	for i := range runs {
		all.Go(func() {
			if err := Append(file, []evidence.CaseEntry{{Case: strconv.Itoa(i)}}); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if h, err := Read(file); err != nil || len(h.Cases()) != runs {
		t.Errorf("the history has %v, want %d cases; %v", h.Cases(), runs, err)
	}
}

package baseline_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

const listed = `ok cases=below | divergence any redirect: port | ours
  in a/pinned 111111=aaaaaaaa 222222
  # a comment
  in a/whole

ok | divergence GET: in array bulk of another value | written by an earlier release
`

func setOf(t *testing.T, text string) (*baseline.Set, *baseline.Differences) {
	t.Helper()
	d := read(t, text)
	return baseline.NewSet([]*baseline.Differences{d}, "mine", "1", "strict", time.Time{}), d
}

func TestListingAcceptsOnlyItsEvidence(t *testing.T) {
	const port = "divergence any redirect: port"
	s, d := setOf(t, listed)
	for hit, want := range map[baseline.Hit]bool{
		{Cause: port, Case: "a/pinned", Step: "111111", Value: "aaaaaaaa"}:                            true,
		{Cause: port, Case: "a/pinned", Step: "111111", Value: "bbbbbbbb"}:                            false,
		{Cause: port, Case: "a/pinned", Step: "333333", Value: "aaaaaaaa"}:                            false,
		{Cause: port, Case: "a/other", Step: "111111", Value: "aaaaaaaa"}:                             false,
		{Cause: port, Case: baseline.Fuzzing}:                                                         false,
		{Cause: "divergence any redirect: slot", General: port, Case: "a/whole"}:                      false,
		{Cause: "divergence GET: field a", General: "divergence GET: in array bulk of another value"}: true,
	} {
		if reason, _ := s.AcceptHit(hit); (reason != "") != want {
			t.Errorf("%+v: reason %q, want accepted=%v", hit, reason, want)
		}
	}
	if stale := s.Stale(d, false); stale != nil {
		t.Errorf("no case is complete, but stale: %q", stale)
	}
	s.Ran("a/pinned", false)
	s.Ran("a/whole", false)
	if stale := s.Stale(d, true); stale != nil {
		t.Errorf("both cases were skipped, but stale: %q", stale)
	}
	s.Ran("a/pinned", true)
	s.Ran("a/whole", true)
	want := []string{
		"mine.txt:1: " + port + ": unused in 1 of 2 steps of a/pinned and 1 more, and still needed elsewhere",
	}
	if stale := s.Stale(d, false); !slices.Equal(stale, want) {
		t.Errorf("stale: %q, want %q", stale, want)
	}
	if wide := s.Wide(d); !slices.Equal(wide, []int{6}) {
		t.Errorf("wide entries on lines %v", wide)
	}
}

// An edit that leaves a listing half deleted must not widen anything.
func TestBrokenListings(t *testing.T) {
	for text, want := range map[string]string{
		listed + "  in a/b\n":                           "b.txt:7: a line that begins with in must follow",
		"ok cases=below | c | r\n\n  in a/b\n":          "b.txt:3: a line that begins with in must follow",
		"ok cases=below | c | r\n  in a/b 12\n":         `b.txt:2: "12": want STEP or STEP=VALUE`,
		"ok cases=below | c | r\n  in \"a/b\n":          "b.txt:2: want in CASE",
		"ok cases=a/b | c | r\n":                        "want cases=below",
		strings.Repeat("#\n", baseline.MaxSize/2) + "#": "limit of 16 MiB",
	} {
		if _, err := baseline.Read("b.txt", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: %v, want %s", text, err, want)
		}
	}
	s, _ := setOf(t, "ok cases=below | divergence GET: nil | r\n")
	if reason, _ := s.AcceptHit(baseline.Hit{Cause: "divergence GET: nil", Case: "a/b"}); reason != "" {
		t.Error("an entry without cases accepts one")
	}
}

func TestAnyCaseNameSurvivesAnUpdate(t *testing.T) {
	for _, name := range []string{"my cases/a  b.case", `[x]*?\.case`, `"q" | #.case`, "new\nline\xff\u00a0é.case", "##[error].case", "a b c 2027-01-31 d e f"} {
		file := filepath.Join(t.TempDir(), "b.txt")
		err := baseline.Update(file, "", []baseline.Difference{
			{Cause: "c", Reason: "\x1b[2J | \n", Listing: &baseline.Listing{Cases: []baseline.Listed{{Case: name}}}},
			{Skips: true, Case: baseline.Pattern(name), Reason: "r"},
		}, time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		text := setuptest.Read(t, file)
		s, _ := setOf(t, string(text))
		if reason, _ := s.AcceptHit(baseline.Hit{Cause: "c", Case: name}); reason == "" || s.Skip(name) == "" || strings.Contains(string(text), "\x1b") ||
			strings.Contains(string(text), "##[") {
			t.Errorf("%q does not match, or is not escaped, in\n%s", name, text)
		}
	}
}

// Reading once compared every entry with all before it. Allocations show that without a clock.
func TestReadingIsLinear(t *testing.T) {
	allocations := func(entries int) float64 {
		var text []byte
		for i := range entries {
			text = fmt.Appendf(text, "ok case=a/c%d | divergence GET: bulk of another value | r\n", i)
		}
		return testing.AllocsPerRun(1, func() { setOf(t, string(text)) })
	}
	if few, many := allocations(200), allocations(2000); many > 12*few {
		t.Errorf("%v allocations for 200 entries, %v for 2000", few, many)
	}
}

package baseline_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

const (
	noLCS  = "divergence LCS: -ERR unknown command"
	noCopy = "divergence COPY: -ERR unknown command"
)

// section is one entry for a cause, with one step in each case. hits are "CASE KEY".
func section(s causekey.Severity, cause string, hits ...string) baseline.Section {
	listing := new(baseline.Listing)
	for _, h := range hits {
		name, key, _ := strings.Cut(h, " ")
		listing.Cases = append(listing.Cases, baseline.Listed{Case: name, Steps: []baseline.Step{{ID: baseline.StepID(cause, key, "111111")}}})
	}
	return baseline.Section{Severity: s, Entries: []baseline.Difference{{Cause: cause, Reason: "why", Listing: listing}}}
}

func add(t *testing.T, file string, sections ...baseline.Section) (*baseline.Set, *baseline.Differences) {
	t.Helper()
	if err := baseline.Add(file, "# head\n", sections, time.Time{}); err != nil {
		t.Fatal(err)
	}
	d, err := baseline.Read(file, setuptest.Read(t, file))
	if err != nil {
		t.Fatal(err)
	}
	return baseline.NewSet([]*baseline.Differences{d}, "mine", "1", "strict", time.Time{}), d
}

// wantText compares a file with a text in which ID stands for each fingerprint.
func wantText(t *testing.T, file, want string) {
	t.Helper()
	if got := regexp.MustCompile(`\b[0-9a-f]{6}\b`).ReplaceAllString(string(setuptest.Read(t, file)), "ID"); got != want {
		t.Errorf("the file is\n%s\nwant\n%s", got, want)
	}
}

func accepts(s *baseline.Set, h baseline.Hit) bool {
	reason, _ := s.AcceptHit(h)
	return reason != ""
}

// A file of the format before keeps its entries, and gets sections, in their order whatever the order of the updates.
func TestAddToAnOldFile(t *testing.T) {
	const old = "# mine\n\nok cases=below | divergence GET: nil, not bulk | old\n  in a/old 111111\n"
	file := setuptest.Write(t, filepath.Join(t.TempDir(), "b.txt"), old)
	add(t, file, section(causekey.Missing, "missing commands: COPY, LCS", "a/copy "+noCopy, "a/lcs "+noLCS))
	s, d := add(t, file, section(causekey.Routing, "divergence any redirect: port", "a/port divergence any redirect: port"))
	wantText(t, file, `# mine

format 9

ok cases=below | divergence GET: nil, not bulk | old
  in a/old ID

## Wrong routing
new cases=ID | divergence any redirect: port | why

## Missing features, commands and options
new cases=ID | missing commands: COPY, LCS | why

## Fingerprints: the cases, steps and values that each entry accepts. Nothing below needs a review.

cases ID
  in a/copy ID
  in a/lcs ID

cases ID
  in a/port ID
`)
	for h, want := range map[baseline.Hit]bool{
		{Cause: "divergence GET: nil, not bulk", Case: "a/old", Step: "111111"}:     true,
		{Cause: noLCS, Case: "a/lcs", Step: "111111"}:                               true,
		{Cause: noLCS, Case: "a/lcs", Step: "222222"}:                               false,
		{Cause: noLCS, Case: "a/copy", Step: "111111"}:                              false, // as narrow as an entry for each command
		{Cause: noLCS, Exact: "divergence LCS: nil", Case: "a/lcs", Step: "111111"}: false,
	} {
		if accepts(s, h) != want || d.Format != baseline.Format {
			t.Errorf("%+v: want accepted=%v", h, want)
		}
	}
}

func TestPrune(t *testing.T) {
	file := filepath.Join(t.TempDir(), "b.txt")
	s, d := add(t, file, section(causekey.Data, "divergence GET: nil, not bulk", "a/fixed divergence GET: nil, not bulk"),
		section(causekey.Data, "divergence DEL: nil, not integer", "a/not_run divergence DEL: nil, not integer"),
		section(causekey.Missing, "missing commands: COPY, LCS", "a/fixed "+noCopy, "a/lcs "+noLCS))
	accepts(s, baseline.Hit{Cause: noLCS, Case: "a/lcs", Step: "111111"})
	s.Ran("a/fixed", true)
	s.Ran("a/lcs", true)
	if removed, narrowed, err := s.Prune(d, false); removed != 1 || narrowed != 1 || err != nil {
		t.Errorf("%d removed, %d narrowed, %v", removed, narrowed, err)
	}
	const want = `# head

format 9

## Wrong data
new cases=ID | divergence DEL: nil, not integer | why

## Missing features, commands and options
new cases=ID | missing commands: LCS | why

## Fingerprints: the cases, steps and values that each entry accepts. Nothing below needs a review.

cases ID
  in a/not_run ID

cases ID
  in a/lcs ID
`
	wantText(t, file, want)
	if removed, narrowed, err := s.Prune(d, false); removed != 0 || narrowed != 0 || err != nil {
		t.Errorf("pruning by an older text: %d removed, %d narrowed, %v", removed, narrowed, err)
	}
	wantText(t, file, want)
}

func TestEntriesForJoinedCauses(t *testing.T) {
	reworded := baseline.Hit{Cause: causekey.Reworded("-CROSSSLOT"), Exact: "divergence MGET: -CROSSSLOT of another value", Case: "a/b"}
	follows := baseline.Hit{Cause: noLCS, Exact: "divergence GET: nil, not bulk", Follows: true, Case: "a/b"}
	for _, tc := range []struct {
		entry string
		hit   baseline.Hit
		want  bool
	}{
		{"wording", reworded, true},
		{"wording: CROSSSLOT", reworded, true},
		{"wording: ERR", reworded, false},
		{"wording", baseline.Hit{Cause: "divergence any redirect: slot"}, false},
		{"wording", baseline.Hit{Cause: "divergence MGET: -ERR keys differ, not -CROSSSLOT"}, false},
		{reworded.Exact, reworded, true}, // as earlier releases wrote it
		{follows.Exact, follows, true},
		{noLCS, follows, false}, // it accepts no more than it did then
		{"missing commands: LCS", follows, true},
	} {
		if s, _ := setOf(t, "ok | "+tc.entry+" | why\n"); accepts(s, tc.hit) != tc.want {
			t.Errorf("%s, for %+v: want accepted=%v", tc.entry, tc.hit, tc.want)
		}
	}
}

func TestCaseIsTheSameByAnyPath(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.Symlink(".", "link"); err != nil {
		t.Fatal(err)
	}
	d, err := baseline.Read("ci/b.txt", []byte("ok cases=below | "+noLCS+" | why\n  in ../bug.case\nskip | typed.case | why\n"))
	if err != nil || baseline.NameIn(d.File, filepath.Join(dir, "bug.case")) != "../bug.case" {
		t.Fatal(baseline.NameIn(d.File, "bug.case"), err)
	}
	s := baseline.NewSet([]*baseline.Differences{d}, "mine", "1", "strict", time.Time{})
	for _, prefix := range []string{"", "./", dir + "/", "ci/../", "link/", "other/"} {
		want := prefix != "other/"
		if accepts(s, baseline.Hit{Cause: noLCS, Case: prefix + "bug.case"}) != want || (s.Skip(prefix+"typed.case") != "") != want {
			t.Errorf("in %q: want the entries to apply: %v", prefix, want)
		}
	}
}

func TestServerThatWasCalledRedis(t *testing.T) {
	s, _ := setOf(t, "ok for=redis-4.0 | "+noLCS+" | why\n")
	before := accepts(s, baseline.Hit{Cause: noLCS})
	s.OnceRedis("4.0.0")
	if before || !accepts(s, baseline.Hit{Cause: noLCS}) {
		t.Errorf("accepted under its own name: %v", before)
	}
}

func TestBrokenFormat(t *testing.T) {
	for text, want := range map[string]string{
		"format 99\n":                    "b.txt:1: the file has format 99",
		"format two\n":                   "b.txt:1: want format 9",
		"cases 12\n  in a/b\n":           "b.txt:1: want cases ID",
		"cases abcdef\n\ncases abcdef\n": "b.txt:3: cases abcdef is already on line 1",
	} {
		if _, err := baseline.Read("b.txt", []byte(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
	if s, _ := setOf(t, "ok cases=abcdef | "+noLCS+" | its block is gone\n"); accepts(s, baseline.Hit{Cause: noLCS, Case: "a/b"}) {
		t.Error("an entry without its block accepts something")
	}
}

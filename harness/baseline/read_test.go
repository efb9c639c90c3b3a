package baseline_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

func day(s string) time.Time {
	t, err := time.Parse(time.DateOnly, s)
	if err != nil {
		panic(err)
	}
	return t
}

func read(t *testing.T, text string) *baseline.Differences {
	t.Helper()
	d, err := baseline.Read("mine.txt", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

const everyEntry = `# a comment

ok | divergence GET: -MOVED, not nil | a reason
new expires=2027-01-31 for=valkey-9.1 | divergence *: -A | of a hit
end case=mixed/* | invariant x | what follows is a consequence
skip | startup/* | it crashes
omit | flags=0x1800 | in every packet
ok case=redirect/* | * | whatever differs
`

func TestRead(t *testing.T) {
	d := read(t, everyEntry)
	want := []baseline.Difference{
		{Line: 3, Reviewed: true, Cause: "divergence GET: -MOVED, not nil", Reason: "a reason"},
		{Line: 4, Cause: "divergence *: -A", Reason: "of a hit", Product: "valkey", Version: "9.1", Expires: day("2027-01-31")},
		{Line: 5, Reviewed: true, Ends: true, Case: "mixed/*", Cause: "invariant x", Reason: "what follows is a consequence"},
		{Line: 6, Reviewed: true, Skips: true, Case: "startup/*", Reason: "it crashes"},
		{Line: 8, Reviewed: true, Case: "redirect/*", Cause: "*", Reason: "whatever differs"},
	}
	if diff := cmp.Diff(want, d.Entries); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	// As it is written it is read.
	lines := strings.Split(everyEntry, "\n")
	for _, e := range d.Entries {
		if e.String() != lines[e.Line-1] {
			t.Errorf("%q, want %q", e, lines[e.Line-1])
		}
	}
	bar := baseline.Difference{Cause: "divergence X: -ERR a | b", Reason: "two\nlines"}
	if again, err := baseline.Read("x", []byte(bar.String())); err != nil || len(again.Entries) != 1 ||
		again.Entries[0].Cause != bar.Cause || again.Entries[0].Reason != "two lines" {
		t.Errorf("%+v, %v", again, err)
	}
	if e := read(t, "ok | invariant cluster placement: a node keeps a key of a slot that it does not own | x\n").Entries[0]; !strings.HasSuffix(e.Cause, ": a node has a key outside its slots") {
		t.Errorf("a former name is read as %q", e.Cause)
	}
}

// A list is read however an editor saves it.
func TestReadAsPeopleSave(t *testing.T) {
	want := read(t, everyEntry)
	for what, text := range map[string]string{
		"CRLF":            strings.ReplaceAll(everyEntry, "\n", "\r\n"),
		"a mark":          "\ufeff" + everyEntry,
		"tabs":            strings.ReplaceAll(everyEntry, " | ", "\t|\t"),
		"blanks":          strings.ReplaceAll(everyEntry, " | ", "  |   "),
		"indented":        "  " + strings.ReplaceAll(everyEntry, "\n", "  \n  "),
		"no end of line":  strings.TrimSuffix(everyEntry, "\n"),
		"UTF-16 and CRLF": string(textfile.Form{Mark: textfile.UTF16LE, LineEnd: "\r\n"}.Encode([]byte(everyEntry))),
	} {
		if diff := cmp.Diff(want, read(t, text), exported); diff != "" {
			t.Errorf("%s: -want +got:\n%s", what, diff)
		}
	}
}

func TestReadErrors(t *testing.T) {
	for text, want := range map[string]string{
		"\n\nmaybe | x | y":                            `mine.txt:3: status "maybe": want ok, new, end, skip, omit, hold`,
		"ok | divergence GET: nil":                     `mine.txt:1: want STATUS | CAUSE | REASON, got "ok | divergence GET: nil"`,
		"ok expires=tomorrow | d x | y":                "mine.txt:1: d x: expires=tomorrow: want a date such as expires=2027-01-31",
		"ok until=2027-01-31 | d x | y":                `mine.txt:1: d x: "until=2027-01-31": want expires=DATE, for=PRODUCT-VERSION, case=PATTERN, cases=below, mode=MODE, once=COMMIT or with=WORDS`,
		"ok case=[ | d x | y":                          "mine.txt:1: d x: case=[: syntax error",
		"skip | [ | y":                                 `mine.txt:1: "[": want a pattern of cases`,
		"ok | * | y":                                   "mine.txt:1: * accepts any difference, so it must name its cases",
		"ok | x | y\n<<<<<<< HEAD\n":                   "mine.txt:2: want STATUS | CAUSE | REASON",
		"redirect/* slotnode * lenient 2027-01-31 l r": `mine.txt:1: mode "lenient"`,
	} {
		if _, err := baseline.Read("mine.txt", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// The files of the first formats, as they were: testdata/v1 must never change.
func TestReadFirstFormat(t *testing.T) {
	v1 := func(name string) *baseline.Differences {
		return read(t, string(setuptest.Read(t, filepath.Join("testdata", "v1", name))))
	}
	if d := v1("valkey-9.1.txt"); len(d.Entries) != 4 || len(d.Omits) != 2 || len(d.Holds) != 1 ||
		d.Find(baseline.Hit{Cause: "divergence GET: +QUEUED, not -ASK"}) == nil {
		t.Errorf("%+v", d)
	}
	d := v1("divergences.txt")
	hit := baseline.Hit{Cause: "divergence GET: nil, not bulk", Case: "redirect/moved", Product: "slotnode", Version: "0.1", Mode: "strict", At: day("2026-12-01")}
	if e := d.Find(hit); e == nil || e.Reason != "the node does not speak TLS (docs/x.md)" {
		t.Errorf("%+v", e)
	}
	for what, change := range map[string]func(h *baseline.Hit){
		"of another case":    func(h *baseline.Hit) { h.Case = "bus/x" },
		"of another server":  func(h *baseline.Hit) { h.Product = "redis" },
		"in another mode":    func(h *baseline.Hit) { h.Mode = "hardened" },
		"when it is expired": func(h *baseline.Hit) { h.At = day("2027-02-01") },
		"of a crash":         func(h *baseline.Hit) { h.Cause = "target-crash signal N" },
	} {
		other := hit
		change(&other)
		if e := d.Find(other); e != nil {
			t.Errorf("%s: accepted by %+v", what, e)
		}
	}
	if e := d.Find(baseline.Hit{Cause: "invariant x", Case: "bus/ver", Product: "redis", Version: "7.0.15"}); e == nil {
		t.Error("an entry for a version accepts nothing")
	}
}

// exported compares what a list says, and not how it was read.
var exported = cmpopts.IgnoreUnexported(baseline.Differences{}, baseline.Listing{}, baseline.Listed{})

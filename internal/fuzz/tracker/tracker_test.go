package tracker

import (
	"bytes"
	"context"
	"errors"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/base/setuptest"
	"github.com/slotdiff/slotdiff/internal/harness/bugpage"
)

// bench is a server that crashes on a trace with one of some words. The trigger of a bug is its last word.
type bench []string

func (bench) Takes(b *Bug) bool                         { return b.Kind == Trace }
func (bench) Check(context.Context, string, *Bug) error { return nil }
func (bench) Shrink(context.Context, *Bug) *Bug         { return nil }

func (x bench) Show(_ context.Context, b *Bug, without ...string) (*Bug, bool) {
	for word := range strings.FieldsSeq(string(b.Text)) {
		if slices.Contains(x, word) && !slices.Contains(without, word) {
			shown := *b
			shown.Page = new(bugpage.Page)
			return &shown, true
		}
	}
	return nil, true
}

func (bench) Needs(known, found *Bug) ([]string, bool) {
	words := strings.Fields(string(known.Text))
	return words[len(words)-1:], known.IsSmall() && bytes.Contains(found.Text, []byte(words[len(words)-1]))
}

func crashOn(steps ...string) *Bug {
	b := OfText([]byte("swarm 1\nnodes master\n" + strings.Join(steps, "\n") + "\n"))
	b.Title, b.Status, b.Signature, b.Hits, b.Runs, b.Page = strings.Join(steps, " "), New, "crash in f", 3, 3, new(bugpage.Page)
	return b
}

func load(t *testing.T, dir, build string) *Collection {
	t.Helper()
	c, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	c.Tests(build)
	return c
}

// campaign replays a collection and files some failures, and returns its headline.
func campaign(t *testing.T, dir, build string, x bench, found ...*Bug) string {
	t.Helper()
	c := load(t, dir, build)
	err := c.Review(t.Context(), x)
	for _, b := range found {
		c.File(t.Context(), x, b)
	}
	headline := c.News().Headline()
	if err = errors.Join(err, c.Reported()); err != nil {
		t.Fatal(err)
	}
	return headline
}

func TestKilledCampaignLeavesItsBugsNew(t *testing.T) {
	dir := t.TempDir()
	load(t, dir, "1").File(t.Context(), nil, crashOn("GET"))
	setuptest.Write(t, filepath.Join(dir, "half-written", Trace.File()), "swa")
	for _, want := range []string{"1 new, 0 fixed, 0 open", "0 new, 0 fixed, 1 open"} {
		if got := campaign(t, dir, "2", bench{"GET"}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestEditsAreKept(t *testing.T) {
	dir := t.TempDir()
	campaign(t, dir, "1", nil, crashOn("GET"))
	running, file := load(t, dir, "2"), filepath.Join(Folders(dir)[0], RecordFile)
	edited := strings.Replace(string(setuptest.Read(t, file)), "note:", "# ask again\nNote : see #12: soon", 1)
	setuptest.Write(t, file, "\ufeff"+strings.ReplaceAll(edited, "\n", " \r\n"))
	if err := running.Review(t.Context(), bench{}); err != nil {
		t.Fatal(err)
	}
	b, err := readFolder(Folders(dir)[0])
	if err != nil || b.Note != "see #12: soon" || b.First+b.Last+b.FixedIn != "112" || !bytes.Contains(setuptest.Read(t, file), []byte("# ask again")) {
		t.Errorf("%+v, %v", b, err)
	}
}

func TestBadRecordNamesItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"":                        "the record is empty",
		"bug 2":                   "bug.txt:1: ",
		"bug 1\nstatus: closed":   `bug.txt:2: "status: closed": want one of`,
		"bug 1\n\nrate: 4 of 3":   "bug.txt:3: ",
		"bug 1\n<<<<<<< HEAD":     "no such field",
		"bug 1\nnote: a\nnote: b": "given twice",
	} {
		dir := t.TempDir()
		setuptest.Write(t, filepath.Join(dir, "b", RecordFile), text)
		if _, err := Load(dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestReplaysSufficeForTheRate(t *testing.T) {
	for _, r := range []Reproducer{{Hits: 3, Runs: 3}, {Hits: 1, Runs: 3}, {Hits: 6, Runs: 60}} {
		if n, enough := r.Replays(); !enough || math.Pow(1-float64(r.Hits)/float64(r.Runs), float64(n)) > missChance {
			t.Errorf("%d of %d gets %d replays", r.Hits, r.Runs, n)
		}
	}
	dir, rare := t.TempDir(), crashOn("GET")
	rare.Hits, rare.Runs = 1, 60
	if campaign(t, dir, "1", nil, rare); campaign(t, dir, "2", bench{}) != "0 new, 0 fixed, 1 open" {
		t.Error("a bug that is too rare to replay counts as fixed")
	}
}

// This is what the rule for crashes without a known trigger misses: a second bug with the same stack, until one of them is reduced.
func TestLongCrashesWithOneStackShareAFolder(t *testing.T) {
	dir, x := t.TempDir(), bench{"GET", "TTL"}
	long := func(last string) *Bug { return crashOn(append(slices.Repeat([]string{"PING"}, FewSteps), last)...) }
	if got := campaign(t, dir, "1", x, long("GET"), long("TTL")); got != "1 new, 0 fixed, 0 open" {
		t.Error(got)
	}
	if got := campaign(t, dir, "2", x, crashOn("TTL")); got != "1 new, 0 fixed, 1 open" {
		t.Error(got)
	}
}

func TestShardsAreMerged(t *testing.T) {
	all, a, b, x := t.TempDir(), t.TempDir(), t.TempDir(), bench{"GET", "TTL"}
	for _, dir := range []string{all, a, b} {
		campaign(t, dir, "2027-01-01, old", nil, crashOn("DEL"))
	}
	noted := crashOn("PING", "GET")
	noted.Note = "reported"
	campaign(t, a, "2027-01-02, next", x, noted, crashOn("TTL"))
	campaign(t, b, "2027-01-02, next", x, crashOn("GET"), crashOn("TTL"))
	if added, err := load(t, all, "").Merge(a, b); err != nil || added != 3 {
		t.Fatal(added, err)
	}
	if got := campaign(t, all, "2027-01-03, next", x); got != "0 new, 0 fixed, 2 open" || len(Folders(all)) != 3 {
		t.Errorf("%s in %v", got, Folders(all))
	}
	if !slices.ContainsFunc(load(t, all, "").Unfixed(Trace), func(b *Bug) bool { return b.Note == "reported" && b.Steps == 1 }) {
		t.Error("the note or the shorter reproducer is lost")
	}
}

func TestKindComesFromTheContent(t *testing.T) {
	for text, want := range map[string]Kind{
		"# a\n# ----\n\nswarm 1\nnodes master\n": Trace, "# a\ncluster seed=1\n": Schedule, "node a\n----\nok\n": Case, "RCmb\x00\n----\n": "",
	} {
		if got := KindOf([]byte(text)); got != want {
			t.Errorf("%q is a %q", text, got)
		}
	}
}

func TestOpenBugThatCrashesIsReportedAgain(t *testing.T) {
	dir, mild := t.TempDir(), crashOn("GET")
	mild.Signature = "invariant replicas differ"
	campaign(t, dir, "1", nil, mild)
	if got := campaign(t, dir, "2", bench{"GET"}, crashOn("PING", "GET")); got != "1 new, 0 fixed, 0 open" {
		t.Error(got)
	}
}

func TestRaceIsNotFixedInTheBuildThatHadIt(t *testing.T) {
	for build, want := range map[string]string{"a": "0 new, 0 fixed, 1 open", "b": "0 new, 1 fixed, 0 open"} {
		dir, race := t.TempDir(), crashOn("GET")
		race.Hits = 2
		campaign(t, dir, "2027-01-01, build a", nil, race)
		if got := campaign(t, dir, "2027-01-02, build "+build, bench{}); got != want {
			t.Errorf("build %s: %s", build, got)
		}
	}
}

package tracker

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// replayer is a server that crashes on a trace with one of some words, in a function of that name.
type replayer []string

func (replayer) Takes(b *Bug) bool                                      { return b.Kind == Trace }
func (replayer) Read(_ context.Context, _ string, b *Bug) (*Bug, error) { return b, nil }
func (replayer) Shrink(_ context.Context, b *Bug) *Bug {
	small := crashOn(b.Trigger...)
	small.Reduced = true
	return small
}

func (x replayer) Show(_ context.Context, b *Bug, _ int) ([]*Bug, bool) {
	for word := range strings.FieldsSeq(string(b.Text)) {
		if slices.Contains(x, word) {
			return []*Bug{crashOn(word)}, false
		}
	}
	return nil, true
}

func crashOn(steps ...string) *Bug {
	b := OfText([]byte("swarm 1\nnodes master\n" + strings.Join(steps, "\n") + "\n"))
	b.Title, b.Status, b.Hits, b.Runs, b.Page = strings.Join(steps, " "), New, 3, 3, new(bugpage.Page)
	b.Trigger = steps[len(steps)-1:]
	b.Signature = failure.Crash("in " + b.Trigger[0])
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
func campaign(t *testing.T, dir, build string, x Replayer, found ...*Bug) string {
	t.Helper()
	c := load(t, dir, build)
	c.Review(t.Context(), x)
	for _, b := range found {
		c.File(b)
	}
	headline := c.News().Headline()
	if err := c.Reported(); err != nil {
		t.Fatal(err)
	}
	return headline
}

func TestKilledCampaignLeavesItsBugsNew(t *testing.T) {
	dir := t.TempDir()
	load(t, dir, "1").File(crashOn("GET"))
	setuptest.Write(t, filepath.Join(dir, "half-written", Trace.File()), "swa")
	for _, want := range []string{"1 new, 0 fixed, 0 open", "0 new, 0 fixed, 1 open"} {
		if got := campaign(t, dir, "2", replayer{"GET"}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestEditsAreKept(t *testing.T) {
	dir := t.TempDir()
	campaign(t, dir, "1", replayer{}, crashOn("GET"))
	running, file := load(t, dir, "2"), filepath.Join(Folders(dir)[0], RecordFile)
	edited := strings.Replace(string(setuptest.Read(t, file)), "note:", "# ask again\nNote : see #12: soon", 1)
	setuptest.Write(t, file, "\ufeff"+strings.ReplaceAll(edited, "\n", " \r\n"))
	running.Review(t.Context(), replayer{})
	b, err := readFolder(Folders(dir)[0])
	if err != nil || b.Note != "see #12: soon" || b.First+b.Last+b.FixedIn != "112" || !bytes.Contains(setuptest.Read(t, file), []byte("# ask again")) {
		t.Errorf("%+v, %v", b, err)
	}
}

func TestBadRecordNamesItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"":                        "the record is empty",
		"bug 3":                   "bug.txt:1: ",
		"bug 1\nstatus: closed":   `bug.txt:2: "status: closed": want one of`,
		"bug 1\n\nrate: 4 of 3":   "bug.txt:3: ",
		"bug 1\n<<<<<<< HEAD":     "no such field",
		"bug 1\nnote: a\nnote: b": "given twice",
		"bug 2\nstatus: duplicate\nduplicate of: b": "in a circle",
		"bug 2\nstatus: duplicate\nduplicate of: c": "a missing folder",
	} {
		dir := t.TempDir()
		setuptest.Write(t, filepath.Join(dir, "b", RecordFile), text)
		if got := load(t, dir, "1").News().Problems; len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%q: got %v, want %q", text, got, want)
		}
	}
}

func TestReplaysSufficeForTheRate(t *testing.T) {
	for _, r := range []Reproducer{{Hits: 3, Runs: 3}, {Hits: 1, Runs: 3}, {Hits: 6, Runs: 60}} {
		if n := r.passesNeeded(); n > maxRuns || math.Pow(1-float64(r.Hits)/float64(r.Runs), float64(n)) > missChance {
			t.Errorf("%d of %d gets %d replays", r.Hits, r.Runs, n)
		}
	}
	dir, rare := t.TempDir(), crashOn("GET")
	rare.Hits, rare.Runs = 1, 60
	if campaign(t, dir, "1", replayer{}, rare); campaign(t, dir, "2", replayer{}) != "0 new, 0 fixed, 1 open" {
		t.Error("a bug that is too rare to replay counts as fixed")
	}
}

func TestShardsAreMerged(t *testing.T) {
	all, a, b, x := t.TempDir(), t.TempDir(), t.TempDir(), replayer{"GET", "TTL"}
	for _, dir := range []string{all, a, b} {
		campaign(t, dir, "2027-01-01, old", replayer{}, crashOn("DEL"))
	}
	noted := crashOn("PING", "GET")
	noted.Note = "reported"
	campaign(t, a, "2027-01-02, next", x, noted, crashOn("TTL"))
	campaign(t, b, "2027-01-02, next", x, crashOn("GET"), crashOn("TTL"))
	if added, err := load(t, all, "").Merge(a, b); err != nil || added != 3 {
		t.Fatal(added, err)
	}
	if got := campaign(t, all, "2027-01-03, next", x); got != "0 new, 0 fixed, 2 open" || len(Folders(all)) != 4 {
		t.Errorf("%s in %v", got, Folders(all))
	}
	// A shard that has not seen the join does not undo it, and one that has passes it on.
	for into, from := range map[string]string{all: a, b: all} {
		c := load(t, into, "")
		if _, err := c.Merge(from); err != nil || c.News().Headline() != "0 new, 0 fixed, 2 open" {
			t.Error(c.News().Headline(), err)
		}
	}
	if kept := load(t, b, "").Unfixed(Trace); len(kept) != 3 || !slices.ContainsFunc(kept, func(b *Bug) bool { return b.Note == "reported" }) {
		t.Error("the note or a reproducer is lost")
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
	campaign(t, dir, "1", replayer{}, mild)
	if got := campaign(t, dir, "2", replayer{"GET"}, crashOn("PING", "GET")); got != "1 new, 0 fixed, 1 open" {
		t.Error(got)
	}
}

func TestRaceIsNotFixedInTheBuildThatHadIt(t *testing.T) {
	for build, want := range map[string]string{"a": "0 new, 0 fixed, 1 open", "b": "0 new, 1 fixed, 0 open"} {
		dir, race := t.TempDir(), crashOn("GET")
		race.Hits = 2
		campaign(t, dir, "2027-01-01, build a", replayer{}, race)
		if got := campaign(t, dir, "2027-01-02, build "+build, replayer{}); got != "0 new, 0 fixed, 1 open" {
			t.Errorf("after one night on build %s: %s", build, got)
		}
		if got := campaign(t, dir, "2027-01-03, build "+build, replayer{}); got != want {
			t.Errorf("build %s: %s", build, got)
		}
	}
}

// racy has its bugs only in every nth run.
type racy struct {
	replayer
	n    int32
	runs atomic.Int32
}

func (x *racy) Show(ctx context.Context, b *Bug, attempt int) ([]*Bug, bool) {
	if x.runs.Add(1)%x.n != 0 {
		return nil, true
	}
	return x.replayer.Show(ctx, b, attempt)
}

func TestRaceThatIsRarerThanItsRateStaysOpen(t *testing.T) {
	for _, n := range []int32{10, 40} {
		dir, race, x := t.TempDir(), crashOn("GET"), &racy{replayer: replayer{"GET"}, n: n}
		race.Hits = 2
		campaign(t, dir, "0", x, race)
		for night := range 10 {
			if got := campaign(t, dir, fmt.Sprint("day, build ", night), x); got != "0 new, 0 fixed, 1 open" {
				t.Fatalf("one run in %d, night %d: %s", n, night, got)
			}
		}
	}
}

func TestAnotherCrashIsNoAnswer(t *testing.T) {
	if r := Replay(t.Context(), replayer{"TTL"}, crashOn("TTL", "GET"), Effort{}); r.Present != Unknown || r.Other == nil {
		t.Errorf("%+v", r)
	}
}

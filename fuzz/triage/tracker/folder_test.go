package tracker

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// filesIn returns the text of each file below a directory.
func filesIn(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files[name] = string(setuptest.Read(t, filepath.Join(dir, name)))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// stored returns a collection with the bug "get", whose record has some more lines.
func stored(t *testing.T, record string) string {
	t.Helper()
	dir := t.TempDir()
	if !strings.Contains(record, "status:") {
		record += "\nstatus: open"
	}
	setuptest.Write(t, filepath.Join(dir, "get", Trace.File()), string(crashOn("PING", "GET").Text))
	setuptest.Write(t, filepath.Join(dir, "get", PageFile), "my own page")
	setuptest.Write(t, filepath.Join(dir, "get", RecordFile), "bug 1\n"+record+"\nrate: 3 of 3\nsignature: crash in GET\ntrigger: GET\n")
	return dir
}

func TestUnchangedBugsLeaveTheirFiles(t *testing.T) {
	dir := t.TempDir()
	campaign(t, dir, "1", replayer{}, crashOn("GET"), crashOn("TTL"))
	campaign(t, dir, "2", replayer{"GET"})
	campaign(t, dir, "3", replayer{"GET"})
	before := filesIn(t, dir)
	campaign(t, dir, "4", replayer{"GET"}, crashOn("PING", "GET"))
	if after := filesIn(t, dir); !maps.Equal(before, after) {
		t.Errorf("%v\n%v", before, after)
	}
}

func TestFormat1IsUpgradedByItsFirstChange(t *testing.T) {
	const record = "title: GET\nstatus: fixed\nnote: mine\nrate: 3 of 3\nreduced: yes\ninherited: no\nfirst seen: 1\nlast seen: 1\nfuzzer: swarm\n" +
		"seed: 1\ncause: target-crash in GET\nsignature: crash in GET\nfixed in: 2\n"
	dir := stored(t, "")
	setuptest.Write(t, filepath.Join(dir, "get", RecordFile), "bug 1\n"+record)
	campaign(t, dir, "3", replayer{})
	if got := filesIn(t, dir)["get/"+RecordFile]; got != "bug 1\n"+record {
		t.Error(got)
	}
	campaign(t, dir, "4", replayer{"GET"})
	want := "bug 2\n" + strings.NewReplacer("status: fixed", "status: open", "last seen: 1", "last seen: 4").Replace(record) + "back in: 4\n"
	if files := filesIn(t, dir); files["get/"+RecordFile] != want || !strings.Contains(files[IndexFile], "## Back (1)") {
		t.Error(files)
	}
}

func TestNightLeavesWhatAPersonWrote(t *testing.T) {
	for record, want := range map[string]string{"status: intended": "0 new, 0 fixed, 0 open", "status: closed": "0 new, 0 fixed, 1 open"} {
		dir := stored(t, record)
		before := filesIn(t, filepath.Join(dir, "get"))
		campaign(t, dir, "1", replayer{})
		if got := campaign(t, dir, "2", replayer{"GET"}, crashOn("GET")); got != want || !maps.Equal(before, filesIn(t, filepath.Join(dir, "get"))) {
			t.Errorf("%s: %s, %v", record, got, filesIn(t, dir))
		}
	}
}

func TestEditDuringTheNightWins(t *testing.T) {
	dir := stored(t, "status: open")
	running := load(t, dir, "1")
	setuptest.Write(t, filepath.Join(dir, "get", RecordFile), "bug 1\nstatus: intended\n")
	running.Review(t.Context(), replayer{})
	if got := filesIn(t, dir)["get/"+RecordFile]; !strings.Contains(got, "status: intended") {
		t.Error(got)
	}
}

func TestDuplicateByHandKeepsItsBugOpen(t *testing.T) {
	dir, ttl := stored(t, "duplicate of: ttl"), crashOn("TTL")
	ttl.ID = "ttl"
	campaign(t, dir, "1", replayer{"GET"}, ttl)
	if got := campaign(t, dir, "2", replayer{"GET"}); got != "0 new, 0 fixed, 1 open" || len(Reproducers(filepath.Join(dir, "ttl"))) != 2 {
		t.Error(got)
	}
	if got := campaign(t, dir, "3", replayer{}); got != "0 new, 1 fixed, 0 open" {
		t.Error(got)
	}
}

func TestMergeKeepsEditsAndReductions(t *testing.T) {
	for _, intoEdited := range []bool{true, false} {
		into, from := stored(t, "title: mine\nlast seen: 2026-03-11"), stored(t, "title: mine\nstatus: fixed\nnote: issue 7\n# ask again")
		shard := load(t, into, "2026-03-12")
		shard.Review(t.Context(), replayer{"GET"})
		shard.Reduce(t.Context(), replayer{"GET"}, time.Hour)
		if intoEdited {
			into, from = from, into
		}
		if _, err := load(t, into, "").Merge(from); err != nil {
			t.Fatal(err)
		}
		b, err := readFolder(Folders(into)[0])
		if err != nil || b.Status != Fixed || b.Note != "issue 7" || b.Title != "mine" || b.Steps != 1 {
			t.Errorf("%+v, %v", b, err)
		}
		for _, text := range []string{"# ask again", "my own page", "PING\nGET"} {
			if setuptest.FilesWith(t, into, text) == nil {
				t.Errorf("%q is lost", text)
			}
		}
	}
}

func TestIndex(t *testing.T) {
	dir, wrong := t.TempDir(), crashOn("a|<b>")
	wrong.Signature = "invariant replicas differ"
	found := []*Bug{wrong, crashOn("TTL")}
	for _, row := range []string{"one", "two"} {
		packet := crashOn(row)
		packet.Kind, packet.Row = Case, row
		found = append(found, packet)
	}
	campaign(t, dir, "2027-01-01, commit abc, build 1", replayer{}, found...)
	index := filesIn(t, dir)[IndexFile]
	rest := index
	for _, want := range []string{"## New (4)", "[TTL](../ttl-", "| 2027-01-01, commit abc |", `[a\|\<b\>]`, "[one](../one), [two](../two)"} {
		var ok bool
		if _, rest, ok = strings.Cut(rest, want); !ok {
			t.Fatalf("%q is missing or out of order:\n%s", want, index)
		}
	}
}

func TestAliasCannotBeComputed(t *testing.T) {
	public := func(dir string) string {
		return load(t, dir, "1").News().Public(func(string) bool { return false }).Bugs[0].ID
	}
	ours, theirs := stored(t, ""), stored(t, "")
	if first := public(ours); first != public(ours) || first == public(theirs) {
		t.Error(first, public(ours), public(theirs))
	}
}

func TestIndexSaysHowLongAndWhichBuildFixedIt(t *testing.T) {
	dir := t.TempDir()
	campaign(t, dir, "2027-01-01, commit abc, build 1", replayer{}, crashOn("GET"), crashOn("TTL"))
	campaign(t, dir, "2027-01-04, commit def, build 2", replayer{"TTL"})
	campaign(t, dir, "2027-01-09, commit 123, build 3", replayer{"TTL"}, crashOn("DEL"))
	index := filesIn(t, dir)[IndexFile]
	for _, want := range []string{
		`latest campaign, on 2027-01-09\.`, `(?s)## New \(1\).*\[DEL\].*\| 0 days \|.*## Open`, `\[TTL\].*\| 8 days \|`,
		`\| fixed in \|.*\n.*\n\| \[GET\].*\| 2027-01-04, commit def \|`,
	} {
		if !regexp.MustCompile(want).MatchString(index) {
			t.Errorf("no %s in\n%s", want, index)
		}
	}
}

package tracker

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

const (
	ownMaster  = "own-master"
	hostname   = "hostname-blank"
	refusal    = failure.Signature("invariant it does not restart")
	segfault   = failure.Signature("crash signal 11 in clusterProcessPacket")
	packetCase = "node a\n----\nok\n\n# %s\n"
)

// packets is what each known bad packet does to a build. It survives the others.
type packets map[string]failure.Signature

// packetBug returns the failure of a packet that the search has made.
func packetBug(row string, s failure.Signature) *Bug {
	b := OfText(fmt.Appendf(nil, packetCase, row))
	b.Title, b.Row, b.Signature, b.Status, b.Hits, b.Runs, b.Page = row, row, s, New, 3, 3, new(bugpage.Page)
	b.Trigger = []string{"packet PING"}
	return b
}

// packetNight tries the case of each known bad packet as fuzz garbage does, and then files what the search has found.
func packetNight(t *testing.T, dir string, day int, build packets, found ...*Bug) *News {
	t.Helper()
	c := load(t, dir, fmt.Sprintf("2027-01-%02d, build %x", day, fmt.Sprint(build)))
	for _, known := range packetCases() {
		s, fails := build[known.Row]
		if c.TriedPacket(known.Row, !fails); fails {
			b := packetBug(known.Row, s)
			b.OfTable = true
			c.File(b)
		}
	}
	for _, b := range found {
		c.File(b)
	}
	news := c.News()
	if err := c.Reported(); err != nil {
		t.Fatal(err)
	}
	return news
}

func TestChecklistIsNewOnlyIfALineGetsWorse(t *testing.T) {
	dir := t.TempDir()
	for day, night := range []struct {
		build packets
		want  string
	}{
		{packets{}, "0 new, 0 fixed, 0 open"},
		{packets{ownMaster: failure.Hang, hostname: refusal}, "1 new, 0 fixed, 0 open"},
		{packets{ownMaster: failure.Hang, hostname: refusal}, "0 new, 0 fixed, 1 open"},
		{packets{hostname: refusal}, "0 new, 0 fixed, 1 open"},
		{packets{hostname: segfault}, "1 new, 0 fixed, 0 open"},
		{packets{hostname: refusal, ownMaster: failure.Hang}, "1 new, 0 fixed, 0 open"},
		{packets{}, "0 new, 1 fixed, 0 open"},
		{packets{hostname: refusal}, "1 new, 0 fixed, 0 open"},
	} {
		if got := packetNight(t, dir, day+1, night.build).Headline(); got != night.want {
			t.Fatalf("night %d: got %q, want %q", day+1, got, night.want)
		}
	}
	page := string(setuptest.Read(t, filepath.Join(dir, ChecklistID, PageFile)))
	if want := fmt.Sprintf("# this build has 1 of the %d known bad packets", len(packetCases())); !strings.HasPrefix(page, want) || len(Folders(dir)) != 1 {
		t.Errorf("%v\n%s", Folders(dir), page)
	}
}

func TestSearchFilesAPacketOnlyIfTheCaseOfItsRowPasses(t *testing.T) {
	dir := t.TempDir()
	packetNight(t, dir, 1, packets{hostname: refusal})
	news := packetNight(t, dir, 2, packets{hostname: refusal}, packetBug(hostname, segfault), packetBug(ownMaster, failure.Hang))
	if news.Headline() != "1 new, 0 fixed, 1 open" || news.Bugs[0].ID != ownMaster || len(Folders(dir)) != 2 {
		t.Errorf("%s in %v", news.Headline(), Folders(dir))
	}
}

// A release without the checklist filed the packets that fail alike under the first.
func TestOlderFoldersOfPacketsKeepTheirNotesAndAreNotAnnouncedAgain(t *testing.T) {
	dir := t.TempDir()
	record := "bug 2\nstatus: open\nnote: ours\nknown as: " + hostname + "\nsignature: " + string(refusal) + "\ntrigger: packet PING\n"
	setuptest.Write(t, filepath.Join(dir, hostname, RecordFile), record)
	setuptest.Write(t, filepath.Join(dir, hostname, Case.File()), fmt.Sprintf(packetCase, "old"))
	build := packets{hostname: refusal, "hostname-control": refusal}
	if got := packetNight(t, dir, 1, build).Headline(); got != "0 new, 0 fixed, 2 open" {
		t.Error(got)
	}
	if got := string(setuptest.Read(t, filepath.Join(dir, hostname, RecordFile))); got != record {
		t.Errorf("the record has changed:\n%s", got)
	}
	build["hostname-line-end"] = refusal
	if got := packetNight(t, dir, 2, build).Headline(); got != "1 new, 0 fixed, 1 open" {
		t.Errorf("a later packet that fails alike: %s", got)
	}
	build[hostname] = segfault
	if got := packetNight(t, dir, 3, build).Headline(); got != "1 new, 0 fixed, 1 open" {
		t.Errorf("the packet with the folder gets worse: %s", got)
	}
}

func TestChecklistsOfShardsAreMerged(t *testing.T) {
	all, shard := t.TempDir(), t.TempDir()
	packetNight(t, all, 1, packets{hostname: refusal})
	packetNight(t, shard, 2, packets{ownMaster: failure.Hang})
	if _, err := load(t, all, "").Merge(shard); err != nil {
		t.Fatal(err)
	}
	if got := load(t, all, "").FailingPackets(); !slices.Equal(got, []string{ownMaster}) {
		t.Errorf("after the merge: %v", got)
	}
}

func TestChecklistAsPeopleSaveIt(t *testing.T) {
	for text, wantProblem := range map[string]string{
		"\ufeffchecklist  1 \r\n\r\n Own-Master : Hang|then\r\n": "",
		"checklist 1\nown-master: hang\n<<<<<<< HEAD\n":          `checklist.txt:3: "<<<<<<< HEAD": want a packet's name`,
	} {
		dir := t.TempDir()
		packetNight(t, dir, 1, packets{hostname: refusal})
		file := setuptest.Write(t, filepath.Join(dir, ChecklistID, checklistFile), text)
		news := packetNight(t, dir, 2, packets{ownMaster: failure.Hang})
		if problems := strings.Join(news.Problems, ""); news.Headline() != "0 new, 0 fixed, 1 open" || !strings.Contains(problems, wantProblem) {
			t.Errorf("%q: %s, %s", text, news.Headline(), problems)
		}
		if wantProblem != "" && string(setuptest.Read(t, file)) != text {
			t.Errorf("a file that cannot be read was overwritten")
		}
	}
}

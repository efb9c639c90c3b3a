package tracker

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

func TestStatusAsPeopleTypeIt(t *testing.T) {
	for _, line := range []string{"status: Fixed", "STATUS:FIXED", "  Status :\tfixed \u00a0", `status: "fixed"`, "status: Fixed."} {
		for _, form := range []textfile.Form{{LineEnd: "\n"}, {Mark: textfile.UTF8, LineEnd: "\r\n"}, {Mark: textfile.UTF16LE, LineEnd: "\r\n"}} {
			dir := stored(t, "")
			setuptest.Write(t, filepath.Join(dir, "get", RecordFile), form.Encode([]byte("Bug 2 \n\n"+line+"\nreduced: Yes\nduplicate of: None")))
			if got := campaign(t, dir, "2", replayer{"GET"}); got != "0 new, 1 back, 0 fixed, 0 open" {
				t.Errorf("%q in %q: %s", line, form, got)
			}
		}
	}
}

// Each file of a fixed bug is deleted, and cut at every byte up to the step that fails. The bug's return is then reported, or the damage is.
func TestDamagedFolderHidesNoReturn(t *testing.T) {
	intact := t.TempDir()
	campaign(t, intact, "1", replayer{}, crashOn("GET"))
	campaign(t, intact, "2", replayer{})
	id := filepath.Base(Folders(intact)[0])
	files := filesIn(t, Folders(intact)[0])
	for name, cuts := range map[string]int{RecordFile: len(files[RecordFile]), Trace.File(): len("swarm 1\n"), PageFile: 1} {
		for cut := -1; cut < cuts; cut++ {
			dir := t.TempDir()
			for other, text := range files {
				if other != name {
					setuptest.Write(t, filepath.Join(dir, id, other), text)
				} else if cut >= 0 {
					setuptest.Write(t, filepath.Join(dir, id, other), text[:cut])
				}
			}
			c := load(t, dir, "3")
			c.Review(t.Context(), replayer{"GET"})
			if filed := c.File(crashOn("GET")); !filed.Status.Fails() && c.News().Unreadable == 0 {
				t.Errorf("%s, cut at %d: %s", name, cut, c.News().Headline())
			}
		}
	}
}

// The search may never meet a fixed bug again, so its reproducer must not pass for lack of its last steps.
func TestReproducerThatIsCutShortIsReported(t *testing.T) {
	dir, found := t.TempDir(), crashOn("PING", "GET")
	campaign(t, dir, "1", replayer{}, found)
	campaign(t, dir, "2", replayer{})
	folder := Folders(dir)[0]
	for cut := range len(found.Text) {
		setuptest.Write(t, filepath.Join(folder, Trace.File()), found.Text[:cut])
		if news := load(t, dir, "3").News(); news.Unreadable == 0 {
			t.Errorf("cut at %d: %s", cut, news.Headline())
		}
	}
	setuptest.Write(t, filepath.Join(earlierDir(folder, found.Text), Trace.File()), found.Text)
	setuptest.Write(t, filepath.Join(folder, Trace.File()), crashOn("GET").Text)
	if got := load(t, dir, "3").News().Problems; got != nil {
		t.Errorf("after a kill between a reduced reproducer and its record: %q", got)
	}
}

func TestDeletedBugIsNewAgain(t *testing.T) {
	dir := t.TempDir()
	campaign(t, dir, "1", replayer{}, crashOn("GET"))
	if err := os.RemoveAll(Folders(dir)[0]); err != nil {
		t.Fatal(err)
	}
	if got := campaign(t, dir, "1", replayer{}, crashOn("GET")); got != "1 new, 0 fixed, 0 open" {
		t.Error(got)
	}
}

func TestFoldersThatAreNoBugsAreLeftAlone(t *testing.T) {
	dir := stored(t, "")
	for _, file := range []string{".git/repro.trace", ".partial-get/bug.txt", "notes/plan.txt", "LICENSE", unclearDir + "/.DS_Store"} {
		setuptest.Write(t, filepath.Join(dir, file), "mine")
	}
	if news := load(t, dir, "1").News(); news.Problems != nil || len(news.Bugs) != 1 {
		t.Errorf("%+v", news)
	}
}

func TestMessageThatIsNotTextIsTheSameBugTheNextNight(t *testing.T) {
	for _, signature := range []failure.Signature{"crash panic bad key \xff\xfe", "invariant replies it logs \xe9t\xe9", "crash panic \x1b[1m ##[x] "} {
		dir, found := t.TempDir(), crashOn("GET")
		found.Signature = signature
		campaign(t, dir, "1", replayer{}, found)
		c := load(t, dir, "1")
		if again := c.File(found); again.Status != Open || !again.IsShownBy(found) || len(Folders(dir)) != 1 {
			t.Errorf("%q is filed as %+v", signature, again)
		}
	}
}

func TestCampaignsSideBySideLoseNoBug(t *testing.T) {
	const campaigns = 8
	dir := t.TempDir()
	var all []*Collection
	for range campaigns {
		all = append(all, load(t, dir, "1"))
	}
	var running sync.WaitGroup
	for i, c := range all {
		running.Go(func() {
			common, namesake := crashOn(fmt.Sprint("SET", i), "GET"), crashOn("TTL") // all namesakes ask for one id
			common.Title, namesake.Signature = fmt.Sprint("title ", i), failure.Crash(fmt.Sprint("in function", i))
			c.File(common)
			c.File(namesake)
			if err := c.Reported(); err != nil {
				t.Error(err)
			}
		})
	}
	running.Wait()
	if got := load(t, dir, "2").News(); got.Headline() != "0 new, 0 fixed, 9 open" || got.Problems != nil {
		t.Errorf("%s, %v", got.Headline(), got.Problems)
	}
	for _, folder := range Folders(dir) {
		if index := filesIn(t, dir)[IndexFile]; !strings.Contains(index, filepath.Base(folder)) {
			t.Errorf("the index lacks %s:\n%s", folder, index)
		}
	}
}

func TestCampaignLeavesAnotherOnesBugToIt(t *testing.T) {
	dir := t.TempDir()
	finished, killed := load(t, dir, "1"), load(t, dir, "1")
	killed.File(crashOn("GET"))
	finished.File(crashOn("TTL"))
	if err := finished.Reported(); err != nil {
		t.Fatal(err)
	}
	if got := load(t, dir, "1").News().Headline(); got != "1 new, 0 fixed, 1 open" {
		t.Error(got)
	}
}

func TestMergesSideBySideLoseNoReproducer(t *testing.T) {
	dir := t.TempDir()
	var running sync.WaitGroup
	for _, into := range []*Collection{load(t, dir, ""), load(t, dir, ""), load(t, dir, "")} {
		shard := stored(t, "")
		setuptest.Write(t, filepath.Join(shard, "get", Trace.File()), crashOn(filepath.Base(shard), "GET").Text)
		running.Go(func() {
			if _, err := into.Merge(shard); err != nil {
				t.Error(err)
			}
		})
	}
	running.Wait()
	if files := Reproducers(filepath.Join(dir, "get")); len(files) != 3 {
		t.Error(files)
	}
}

// badPacket is the failure of a packet's own case.
func badPacket(row string) *Bug {
	b := crashOn(row)
	b.Kind, b.Row, b.OfTable = Case, row, true
	return b
}

func TestCampaignsSideBySideLoseNoLineOfTheChecklist(t *testing.T) {
	dir := t.TempDir()
	one, other := load(t, dir, "1"), load(t, dir, "1")
	one.File(badPacket(hostname))
	other.TriedPacket(hostname, true)
	other.File(badPacket(ownMaster))
	if got := load(t, dir, "2").FailingPackets(); len(got) != 2 {
		t.Error(got)
	}
}

func TestMergeKeepsTheChecklistOfAKilledShardNew(t *testing.T) {
	for _, intoKilled := range []bool{true, false} {
		into, from := t.TempDir(), t.TempDir()
		campaign(t, into, "1", replayer{}, badPacket(hostname))
		load(t, from, "1").File(badPacket(ownMaster))
		if intoKilled {
			into, from = from, into
		}
		if _, err := load(t, into, "").Merge(from); err != nil {
			t.Fatal(err)
		}
		if got := load(t, into, "2").News().Headline(); got != "1 new, 0 fixed, 0 open" {
			t.Error(got)
		}
	}
}

func TestDamagedChecklistIsReported(t *testing.T) {
	for name, damage := range map[string]func(string) error{
		checklistFile: func(file string) error { return os.Truncate(file, 0) },
		RecordFile:    os.Remove,
	} {
		dir := t.TempDir()
		campaign(t, dir, "1", replayer{}, badPacket(hostname))
		if err := damage(filepath.Join(dir, ChecklistID, name)); err != nil {
			t.Fatal(err)
		}
		if got := load(t, dir, "2").News().Problems; len(got) != 1 || !strings.Contains(got[0], name) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

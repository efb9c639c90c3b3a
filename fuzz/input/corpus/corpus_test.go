package corpus_test

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/corpus"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func entry(t *testing.T, command string, tokens ...string) *corpus.Entry {
	t.Helper()
	c := casetest.Parse(t, "x.case", "# A case.\n\n"+casetest.RedirectHeader+`
node a
----

a `+command+`
----
`)
	e, err := corpus.New(c, tokens)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// Entries survive a round trip, and equal steps make one entry.
func TestWriteAndRead(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "corpus")
	if got, err := corpus.Read(dir); err != nil || len(got) != 0 {
		t.Fatalf("a folder that is not there: %v, %v", got, err)
	}
	many := []string{"a:1", "a:2", "a:3", "a:4", "a:5", "a:6", "b:7", "b:8"}
	for _, e := range []*corpus.Entry{entry(t, "GET k", many...), entry(t, "GET k", many...), entry(t, "PING", "c:1")} {
		if err := corpus.Write(dir, e); err != nil {
			t.Fatal(err)
		}
	}
	got, err := corpus.Read(dir)
	if err != nil || len(got) != 2 {
		t.Fatalf("%d entries, %v", len(got), err)
	}
	i := slices.IndexFunc(got, func(e *corpus.Entry) bool { return len(e.Tokens) > 1 })
	if i < 0 || !slices.Equal(got[i].Tokens, many) || got[i].Name != entry(t, "GET k").Name {
		t.Errorf("%+v", got)
	}
	setuptest.Write(t, filepath.Join(dir, "broken.case"), "no case")
	if _, err := corpus.Read(dir); err == nil {
		t.Error("a broken entry is read")
	}
}

// Merging adds only new entries. Minimizing keeps every token with few, small entries.
func TestMergeAndMinimize(t *testing.T) {
	one, two := t.TempDir(), t.TempDir()
	for dir, entries := range map[string][]*corpus.Entry{
		one: {entry(t, "GET k", "a", "b"), entry(t, "PING", "b")},
		two: {entry(t, "GET k", "a", "b"), entry(t, "SET k v", "b", "c"), entry(t, "SET longer value", "c", "b"), entry(t, "DBSIZE")},
	} {
		for _, e := range entries {
			if err := corpus.Write(dir, e); err != nil {
				t.Fatal(err)
			}
		}
	}
	if n, err := corpus.Merge(one, two); n != 3 || err != nil {
		t.Errorf("merged %d, %v", n, err)
	}
	if _, err := corpus.Merge(one, filepath.Join(two, "none")); err == nil {
		t.Error("a folder that is not there is merged")
	}
	kept, deleted, err := corpus.Minimize(one)
	if kept != 2 || deleted != 3 || err != nil {
		t.Errorf("kept %d, deleted %d, %v", kept, deleted, err)
	}
	left, err := corpus.Read(one)
	if err != nil {
		t.Fatal(err)
	}
	tokens := map[string]bool{}
	for _, e := range left {
		for _, token := range e.Tokens {
			tokens[token] = true
		}
	}
	if len(tokens) != 3 || len(left) != 2 {
		t.Errorf("%d tokens in %d entries", len(tokens), len(left))
	}
}

// Minimizing deletes no case that the user has written, renamed, edited or linked, although none of them adds a token.
func TestMinimizeKeepsTheUsersCases(t *testing.T) {
	dir, elsewhere := filepath.Join(t.TempDir(), "corpus[1]"), t.TempDir()
	text := func(e *corpus.Entry) string { return string(scenario.Format(e.Case)) }
	best, redundant := entry(t, "PING", "a", "b"), entry(t, "GET redundant", "a")
	edited, noted, linked := entry(t, "GET edited", "a"), entry(t, "GET noted", "a"), entry(t, "GET linked", "a")
	for _, e := range []*corpus.Entry{best, redundant} {
		if err := corpus.Write(dir, e); err != nil {
			t.Fatal(err)
		}
	}
	for name, content := range map[string]string{
		"mine":      "node a\n----\nok\n",
		"renamed":   text(redundant),
		edited.Name: text(edited) + "\na PING\n----\n",
		noted.Name:  "# It shows my bug.\n" + text(noted),
	} {
		setuptest.Write(t, filepath.Join(dir, name+".case"), content)
	}
	if err := os.Symlink(setuptest.Write(t, filepath.Join(elsewhere, "x"), text(linked)), filepath.Join(dir, linked.Name+".case")); err != nil {
		t.Fatal(err)
	}
	if kept, deleted, err := corpus.Minimize(dir); kept != 6 || deleted != 1 || err != nil {
		t.Errorf("kept %d, deleted %d, %v", kept, deleted, err)
	}
	if _, err := os.Stat(filepath.Join(dir, redundant.Name+".case")); err == nil {
		t.Error("the redundant entry is left")
	}
}

func TestCampaignsSideBySideLoseNoInheritedFailure(t *testing.T) {
	const campaigns = 16
	dir := filepath.Join(t.TempDir(), "corpus")
	var all sync.WaitGroup
	for i := range campaigns {
		all.Go(func() {
			if err := corpus.AddInherited(dir, map[string]bool{strconv.Itoa(i): true}); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if got, err := corpus.ReadInherited(dir); err != nil || len(got) != campaigns {
		t.Errorf("the corpus has %v, want %d records; %v", got, campaigns, err)
	}
}

package tracker

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// The folder in testdata/without-frames was written before an assertion's signature had frames.
const (
	oldFolder = "client-kill-in-a-transaction"
	assertion = "assertion pubsub.c de != NULL"
	ownStack  = assertion + " (in pubsubUnsubscribeChannel < pubsubUnsubscribeAllChannelsInternal)"
	newStack  = assertion + " (in strlenCommand < call)"
)

// asserting is a server that fails with its place on every input. With none, no run gets anywhere.
type asserting struct {
	replayer
	place string
}

func assertionIn(place string) *Bug {
	b := crashOn("STRLEN")
	b.Signature = failure.Crash(place)
	return b
}

func (x asserting) Show(context.Context, *Bug, int) ([]*Bug, bool) {
	if x.place == "" {
		return nil, false
	}
	return []*Bug{assertionIn(x.place)}, false
}

func TestRecordWithoutFrames(t *testing.T) {
	const renamed = assertion + " (in unsubscribe < freeClient)"
	for name, row := range map[string]struct {
		withoutPage             bool
		replayed, found, stored string
		isNew                   bool
	}{
		"its own crash":                   {replayed: ownStack, found: ownStack, stored: ownStack},
		"its own crash, before a replay":  {found: ownStack, stored: assertion},
		"its own crash, renamed since":    {replayed: renamed, found: renamed, stored: renamed},
		"a report without a stack":        {replayed: ownStack, found: assertion, stored: ownStack},
		"another stack":                   {replayed: ownStack, found: newStack, stored: ownStack, isNew: true},
		"another stack, before a replay":  {found: newStack, stored: assertion, isNew: true},
		"another stack, without the page": {withoutPage: true, replayed: ownStack, found: newStack, stored: ownStack, isNew: true},
		"neither a page nor a replay":     {withoutPage: true, found: newStack, stored: assertion}, // nothing says which stack it had
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			err := os.CopyFS(dir, os.DirFS("testdata/without-frames"))
			if err == nil && row.withoutPage {
				err = os.Remove(filepath.Join(dir, oldFolder, PageFile))
			}
			if err != nil {
				t.Fatal(err)
			}
			want := map[bool]string{false: "0 new, 0 fixed, 1 open", true: "1 new, 0 fixed, 1 open"}[row.isNew]
			if got := campaign(t, dir, "1", asserting{place: row.replayed}, assertionIn(row.found)); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
			if record := string(setuptest.Read(t, filepath.Join(dir, oldFolder, RecordFile))); !strings.Contains(record, "signature: crash "+row.stored+"\n") {
				t.Errorf("want the signature %q:\n%s", row.stored, record)
			}
		})
	}
}

// The rows of the table are for several builds, so they have no frames.
func TestTableMatchesAnAssertionWithFrames(t *testing.T) {
	at := slices.IndexFunc(Table(), func(b *Bug) bool { return b.Row == oldFolder })
	if row := Table()[at]; !row.IsShownBy(assertionIn(ownStack)) || row.IsShownBy(assertionIn("assertion db.c de != NULL (in a < b)")) {
		t.Errorf("%q must match its own assertion, and no other", row.Signature)
	}
}

func TestPanicIsOneBugUnderEitherNameOfTheServer(t *testing.T) {
	const known = "panic db.c Valkey built-in command declared keys (in getKeys < call)"
	for found, want := range map[string]bool{
		"panic db.c Redis built-in command declared keys (in getKeys < call)":   true,
		"panic db.c Redis built-in command declared keys (in getFlags < call)":  false,
		"panic db.c Redis built-in command declared flags (in getKeys < call)":  false,
		"panic db.c Modules built-in command declared keys (in getKeys < call)": false,
	} {
		a, b := assertionIn(known), assertionIn(found)
		if Same(a, b) != want || Same(b, a) != want || a.IsShownBy(b) != want {
			t.Errorf("%s: want %v", found, want)
		}
	}
}

package tracker

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// hangsOnCase is a build that hangs on the cases that have some text.
type hangsOnCase struct {
	replayer
	text string
}

func (hangsOnCase) Takes(b *Bug) bool { return b.Kind == Case }

func (x hangsOnCase) Show(_ context.Context, b *Bug, _ int) ([]*Bug, bool) {
	if !strings.Contains(string(b.Text), x.text) {
		return nil, true
	}
	shown := packetBug("", failure.Hang)
	shown.Text = b.Text
	return []*Bug{shown}, false
}

func TestBugIsNotFixedWhileTheCaseOfItsRowFails(t *testing.T) {
	dir := t.TempDir()
	packetNight(t, dir, 1, packets{}, packetBug(ownMaster, failure.Hang))
	if got := campaign(t, dir, "2", hangsOnCase{text: "replicaof=$p.id"}); got != "0 new, 0 fixed, 1 open" {
		t.Errorf("while only its own reproducer passes: %s", got)
	}
	if files := Reproducers(filepath.Join(dir, ownMaster)); len(files) != 2 {
		t.Errorf("the case that still fails is not kept: %v", files)
	}
	if got := campaign(t, dir, "3", hangsOnCase{text: "no such text"}); got != "0 new, 1 fixed, 0 open" {
		t.Errorf("once both pass: %s", got)
	}
}

func TestPageHasTheCauseTheLinkAndTheTimeline(t *testing.T) {
	dir, b := t.TempDir(), inRow("client-kill-in-a-transaction", crashOn("EXEC"))
	b.Timeline = func() []byte { return []byte("chart") }
	campaign(t, dir, "1", replayer{}, b)
	page := string(setuptest.Read(t, filepath.Join(dir, b.Row, PageFile)))
	for _, want := range []string{"**Known cause:** Assertion failure in pubsub", "https://github.com/redis/redis/issues/15085", timelineFile} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
	if got := string(setuptest.Read(t, filepath.Join(dir, b.Row, timelineFile))); got != "chart" {
		t.Errorf("the timeline is %q", got)
	}
}

package triage

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
)

func TestPageOfACaseWithoutAnswersNamesTheReference(t *testing.T) {
	for answer, want := range map[string]string{"+PONG\n": "--oracle recorded", "": "--oracle cmd:./old"} {
		b := tracker.OfText([]byte("node a\n----\nok\n\na PING\n----\n" + answer))
		b.Cause, b.Page = "divergence PING", new(bugpage.Page)
		(&Triage{opts: Options{OracleFlag: "cmd:./old"}}).addCommand(b)
		if !strings.Contains(b.Page.Replay, want) {
			t.Errorf("with the answer %q: %s, want %s", answer, b.Page.Replay, want)
		}
	}
}

package commands

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/loopback"
)

// No stream has a command for which a server could leave loopback, and none has to be held back for it.
func TestStreamsStayOnLoopback(t *testing.T) {
	dialing := 0
	held := eachCommand(40, 20, func(_ *generator, w *window, i int) {
		argv := w.argv(i)
		if !staysLocal(argv) {
			t.Fatalf("a stream has %q", argv)
		}
		if hasOption(argv[:1], "migrate", "replicaof") {
			dialing++
		}
	})
	if n := held[loopback.Held]; n > 0 || dialing == 0 {
		t.Errorf("%d commands could dial, and %d were held back", dialing, n)
	}
	w := &window{}
	w.add(noCommand, texts("Migrate", "10.0.0.1", "7000", "k", "0", "1")...)
	if w.len() != 0 || w.nonLoopback != 1 {
		t.Errorf("a window takes a command that dials beyond loopback")
	}
}

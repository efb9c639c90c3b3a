package virtual

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

func TestSavedInputKeepsItsName(t *testing.T) {
	loop, wait := &StallError{Node: new(Node), Loops: true}, &StallError{Node: new(Node)}
	if !Halted(loop, "").Fatal() || Halted(wait, "").Fatal() || Halted(loop, failure.Stall).Fatal() || !Halted(wait, failure.Hang).Fatal() {
		t.Error("want a loop to be a hang and a wait a stall, unless the other is sought")
	}
}

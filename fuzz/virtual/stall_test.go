package virtual

import (
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

func TestLoadDoesNotChangeTheRulingOnATurn(t *testing.T) {
	const limit = 5 * time.Second
	for name, row := range map[string]struct {
		// share is how much of each slice the process gets.
		share              time.Duration
		heldUp, readsClock bool
		after              time.Duration
		loops              bool
	}{
		"a loop":                          {realSlice, true, false, limit, true},
		"a loop on a busy machine":        {realSlice / 10, true, false, 5*limit + realSlice, true},
		"a loop on an overloaded machine": {realSlice / 50, true, false, 25*limit + realSlice, true},
		"a wait for the clock":            {realSlice, true, true, limit, false},
		"a wait that the library lacks":   {0, false, false, limit, false},
		"a machine that gives it no time": {0, true, false, busyFactor * limit, false},
	} {
		turn, u := slowTurn{limit: limit}, usage{used: time.Hour, heldUp: row.heldUp}
		var stalls, loops bool
		for !stalls {
			if u.used += row.share; row.readsClock {
				turn.readClock = turn.last
			}
			turn.note(u)
			stalls, loops = turn.ruling()
		}
		if turn.took != row.after || loops != row.loops {
			t.Errorf("%s: given up after %v, as a loop: %t", name, turn.took, loops)
		}
	}
}

func TestSavedInputKeepsItsName(t *testing.T) {
	loop, wait := &StallError{Node: new(Node), Loops: true}, &StallError{Node: new(Node)}
	if !Halted(loop, "").Fatal() || Halted(wait, "").Fatal() || Halted(loop, failure.Stall).Fatal() || !Halted(wait, failure.Hang).Fatal() {
		t.Error("want a loop to be a hang and a wait a stall, unless the other is sought")
	}
}

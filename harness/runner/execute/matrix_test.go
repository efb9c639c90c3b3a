package execute

import (
	"testing"
	"time"
)

func TestBystanderWait(t *testing.T) {
	// Kvrocks 2.10.1 loses its blocked client in the four cells of LPUSHX and RPUSHX.
	if got := bystanderWait(replyTimeout, 4); got < time.Second {
		t.Errorf("after four lost clients, the others get %v", got)
	}
	var total time.Duration
	for unserved := range 1000 {
		total += bystanderWait(replyTimeout, unserved)
	}
	if halfOfDeadline := 90 * time.Second; total > halfOfDeadline {
		t.Errorf("a server that serves none is waited for %v", total)
	}
}

//go:build slow

package live

import (
	"net"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/harness/workload/record"
)

// The polls of a node take turns. If the monitor counted only its own, the wait for convergence would end first, and report a hang as a mere race.
func TestPollsOfOtherChecksDoNotDelayAHang(t *testing.T) {
	ctx, c := scripted(t.Context(), t, "", nil)
	m, polls := c.members[0], 0
	timeOutNextPoll := func() {
		socket, _ := net.Pipe()
		m.idle <- connection{client.New(socket, time.Millisecond), socket}
		polls++
	}
	atEachPause(c, func() {
		if ctx.Err() == nil {
			timeOutNextPoll()
			_, _ = c.observer.pollAll(ctx)
			timeOutNextPoll()
		}
	})
	c.observer.monitor(ctx, m)
	if err := c.close(t.Context()); err != nil {
		t.Fatal(err)
	}
	silence := time.Duration(polls) * replyTimeout
	if !c.run.Fails(record.Hang) || silence <= hangLimit || silence > hangLimit+2*replyTimeout {
		t.Errorf("after %d polls: %v", polls, c.run.Violations)
	}
}

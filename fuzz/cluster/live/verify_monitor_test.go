//go:build slow

package live

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/peer/client"
)

// The polls of a node take turns. If the monitor counted only its own, the wait for convergence would end first, and report a hang as a mere race.
func TestPollsOfOtherChecksDoNotDelayAHang(t *testing.T) {
	ctx, c := scripted(t.Context(), t, "", nil)
	m, polls := c.members[0], 0
	timeOut := func() {
		timeOutNextPoll(m, func() {})
		polls++
	}
	atEachPause(c, func() {
		if ctx.Err() == nil {
			timeOut()
			_, _ = c.observer.pollAll(ctx)
			timeOut()
		}
	})
	c.observer.monitor(ctx, m)
	if err := c.close(t.Context()); err != nil {
		t.Fatal(err)
	}
	silence := time.Duration(polls) * replyTimeout
	if c.run.Of(record.Hang) == nil || silence <= hangLimit || silence > hangLimit+2*replyTimeout {
		t.Errorf("after %d polls: %v", polls, c.run.Violations)
	}
}

// A poll that is under way when a fault stops its node times out, but the server is not to blame. Any other timeout counts.
func TestOnlyARunningNodeHangs(t *testing.T) {
	for name, tc := range map[string]struct {
		fault func(*member)
		hangs bool
	}{
		"running":   {func(*member) {}, true},
		"paused":    {func(m *member) { m.paused = true }, false},
		"restarted": {func(m *member) { m.life++ }, false},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, c := scripted(t.Context(), t, "", nil)
			m := c.members[0]
			for range hangLimit / replyTimeout {
				timeOutNextPoll(m, func() { c.locked(func() { tc.fault(m) }) })
				_, _ = c.observer.poll(ctx, m)
				c.locked(func() { m.paused = false })
			}
			ctx, stop := context.WithCancel(ctx)
			defer stop()
			timeOutNextPoll(m, func() {})
			pauses := 0
			atEachPause(c, func() {
				if pauses++; pauses > 1 {
					stop()
				}
			})
			c.observer.monitor(ctx, m)
			if err := c.close(t.Context()); err != nil {
				t.Fatal(err)
			}
			if (c.run.Of(record.Hang) != nil) != tc.hangs {
				t.Errorf("want a hang: %t, got %v", tc.hangs, c.run.Violations)
			}
		})
	}
}

// timeOutNextPoll gives a node a connection that nobody answers. meanwhile runs once the poll has begun.
func timeOutNextPoll(m *member, meanwhile func()) {
	socket, _ := net.Pipe()
	m.idle <- connection{client.New(beforeWrite{socket, meanwhile}, time.Millisecond), socket}
}

type beforeWrite struct {
	net.Conn
	run func()
}

func (c beforeWrite) Write(p []byte) (int, error) {
	c.run()
	return c.Conn.Write(p)
}

package server

import (
	"context"
	"io"
	"time"

	"github.com/slotdiff/slotdiff/node/command/config"
)

// catchUpSpeed is how many times faster than real time the clock of RunAged runs at first.
const catchUpSpeed = 10

// RunAged is like Run, but the node's clock starts age in the past and runs ten times faster than real time until it has caught up. RunAged
// then calls caughtUp. This shortens the seconds that a new master waits before it serves, and the node never reports a time in the future.
// Nodes of one cluster must use the same age, and timeouts that are long enough at the higher speed.
func RunAged(ctx context.Context, cfg *config.Config, file string, stdout io.Writer, age time.Duration, caughtUp func()) error {
	now := time.Now().UnixMicro()
	c := newClock(rate{times: catchUpSpeed, at: now, shows: now - age.Microseconds()})
	young := time.AfterFunc(age/(catchUpSpeed-1), func() {
		c.set(realTimeRate)
		caughtUp()
	})
	defer young.Stop()
	return run(ctx, cfg, file, stdout, c, false)
}

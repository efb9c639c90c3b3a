package register

import (
	"context"
	"errors"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/runenv"
	"github.com/slotdiff/slotdiff/oracle"
)

// A probe takes silence for a missing feature, and no engine looks at its servers. So the driver checks each of them for a hang before it stops.

// Health is [client.Health] for the node of a probe. If the node stays silent, Health records the hang and kills the node, so that the probe can go
// on as after a crash.
func Health(ctx context.Context, n oracle.Node) error {
	err := client.Health(ctx, n)
	watched, isWatched := n.(*node)
	if !isWatched || !errors.Is(err, client.ErrHangs) {
		return err
	}
	if late := client.Ping(ctx, n.Addr(), client.LateAnswer); client.IsTimeout(late) && ctx.Err() == nil {
		watched.record(failure.Hang, n.Log)
		_ = n.Kill() // Stop reports a server that does not exit
	}
	return err
}

// checkAtStop returns what [node.Stop] does first with a server that has started in ctx.
func (n *node) checkAtStop(ctx context.Context) func() {
	return func() {
		isInRealTime := runenv.Of(ctx).Scheduler == nil
		if !n.run.Load().input.Probe || !isInRealTime || client.Ended(n) != nil {
			return
		}
		if client.Ping(ctx, n.Addr(), client.Pulse) != nil {
			_ = Health(ctx, n) // it records a hang, and waits for a server that is crashing
		}
	}
}

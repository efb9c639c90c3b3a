package embedded

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// A short node timeout would make failovers fast, but also fail nodes that are merely slow on a busy machine. The nodes therefore keep the
// long default, and the cluster, which knows which of them have ended, reports that to the others.
const (
	// stopGrace is the time before the first report, so that a master that is restarted at once is not replaced.
	stopGrace = 500 * time.Millisecond
	// reportAgain is the time between reports. It is Redis's shortest pause between two elections.
	reportAgain = 4 * time.Second
)

// reportStops reports the nodes that have ended to the others, as long as there are any, until ctx ends.
func (c *Cluster) reportStops(ctx context.Context) {
	var due <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.exits:
			due = time.After(stopGrace)
		case <-due:
			if !c.mu.TryLock() { // nodes are being stopped or started
				due = time.After(stopGrace)
				continue
			}
			if c.reportStopped() {
				due = time.After(reportAgain)
			}
			c.mu.Unlock()
		}
	}
}

// reportStopped sends one report, and returns whether any node has ended.
func (c *Cluster) reportStopped() bool {
	var stopped cluster.Stopped
	for _, n := range c.nodes {
		if n.ended() {
			stopped.Nodes = append(stopped.Nodes, n.id.String())
		}
	}
	if stopped.Nodes == nil {
		return false
	}
	for _, n := range c.nodes {
		n.request(stopped)
	}
	return true
}

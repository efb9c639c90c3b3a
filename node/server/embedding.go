package server

import (
	"context"
	"io"
	"time"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/config"
)

// Embedding is how a program that runs all nodes of a cluster spares them their waits. The node's files must not be
// needed after the program has ended: nodes.conf is not synced.
type Embedding struct {
	// Age is how far in the past the node's clock starts, or zero. The clock runs ten times faster than real time until it has caught up.
	// This shortens the seconds that a new master waits before it serves, and the node never reports a time in the future. Nodes of one
	// cluster must use the same age, and timeouts that are long enough at the higher speed.
	Age time.Duration
	// CaughtUp is called when the clock of a node with an Age has caught up.
	CaughtUp func()
	// Requests go to the node's core. Their answers are dropped.
	Requests <-chan cluster.Request
}

// catchUpSpeed is how many times faster than real time the clock of a node with an [Embedding.Age] runs at first.
const catchUpSpeed = 10

// Run is like the function [Run], for a node without a configuration file.
func (e Embedding) Run(ctx context.Context, cfg *config.Config, stdout io.Writer) error {
	c := newClock(realTimeRate)
	if e.Age > 0 {
		now := time.Now().UnixMicro()
		c = newClock(rate{times: catchUpSpeed, at: now, shows: now - e.Age.Microseconds()})
		young := time.AfterFunc(e.Age/(catchUpSpeed-1), func() {
			c.set(realTimeRate)
			e.CaughtUp()
		})
		defer young.Stop()
	}
	return run(ctx, cfg, "", stdout, c, false, &e)
}

// forward passes requests to the event loop until the node stops.
func (s *server) forward(requests <-chan cluster.Request) {
	for {
		select {
		case r := <-requests:
			s.send(func() {
				s.reportOffset(s.now)
				s.step(cluster.Admin{Request: r})
			})
		case <-s.stopped:
			return
		}
	}
}

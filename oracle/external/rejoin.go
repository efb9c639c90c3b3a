package external

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// A master that has just started serves its slots after two seconds (cluster_legacy.c: CLUSTER_WRITABLE_DELAY). A running one that was
// reset considers itself in a minority until it has slots, and then waits for its node timeout: at most five seconds, and at least
// minRejoin.
const (
	writableDelay = 2 * time.Second
	minRejoin     = 500 * time.Millisecond
)

// rejoin makes a reset server re-evaluate the cluster state when a new server of the same age would. It does so with the shortest possible
// node timeout; no cron runs in between, so nothing else sees that value. If the server rejects any of this, the case is only slower.
func (c *control) rejoin(stop <-chan struct{}) {
	select {
	case <-time.After(writableDelay):
	case <-stop:
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), writableDelay)
	defer cancel()
	info, err := c.conn.ClusterInfo(ctx).Result()
	if err != nil || !strings.Contains(info, "cluster_state:fail") {
		return
	}
	nodes, err := c.conn.ClusterNodes(ctx).Result()
	if err != nil {
		return
	}
	const directive = "cluster-node-timeout"
	timeout := c.conn.ConfigGet(ctx, directive).Val()[directive]
	if timeout == "" {
		return
	}
	_, _ = c.conn.Pipelined(ctx, func(p redis.Pipeliner) error {
		p.ConfigSet(ctx, directive, fmt.Sprint(minRejoin.Milliseconds()))
		p.Do(ctx, "CLUSTER", "SETSLOT", closedSlot(nodes), "STABLE") // changes nothing, but triggers a state update
		return nil
	})
	c.conn.ConfigSet(ctx, directive, timeout)
}

// closedSlot returns a slot that CLUSTER NODES shows as neither migrating nor importing.
func closedSlot(nodes string) int {
	slot := 0
	for strings.Contains(nodes, fmt.Sprintf("[%d-", slot)) {
		slot++
	}
	return slot
}

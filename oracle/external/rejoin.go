package external

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// A master that has just started serves its slots two seconds later (cluster_legacy.c: CLUSTER_WRITABLE_DELAY).
// One that runs, and was reset, takes itself for a member of a minority until it has slots, and then waits for
// its node timeout, five seconds at most, but at least minRejoin.
const (
	writableDelay = 2 * time.Second
	minRejoin     = 500 * time.Millisecond
)

// rejoin has the server look at the cluster's state as a new one would, when it is as old. It looks with the
// shortest node timeout there is; no cron of the server runs meanwhile, so that nothing else sees that.
// What a server refuses of this only makes the case slower.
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
		p.Do(ctx, "CLUSTER", "SETSLOT", closedSlot(nodes), "STABLE") // changes nothing, and has the state looked at
		return nil
	})
	c.conn.ConfigSet(ctx, directive, timeout)
}

// closedSlot is a slot that is neither migrating nor importing, by the text of CLUSTER NODES.
func closedSlot(nodes string) int {
	slot := 0
	for strings.Contains(nodes, fmt.Sprintf("[%d-", slot)) {
		slot++
	}
	return slot
}

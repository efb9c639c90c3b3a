package embedded

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// awaitOnline waits until every node reports the cluster as up and all nodes as online.
//
// As in Redis, CLUSTER SLOTS lists a replica only once it has announced a replication offset above zero. In an idle cluster, that takes a
// PING from its master and then a bus packet to each node. Both are sent more often during the wait, so that no key has to be written.
func (c *Cluster) awaitOnline(ctx context.Context) (err error) {
	restore := map[*node][]string{}
	defer func() {
		for n, command := range restore {
			_, failed := n.ask(command...)
			err = errors.Join(err, failed)
		}
	}()
	for _, n := range c.nodes {
		before, err := n.ask("CONFIG", "GET", "repl-ping-replica-period", "cluster-ping-interval")
		if err != nil {
			return err
		}
		restore[n] = strings.Fields("CONFIG SET " + before)
		if _, err := n.ask("CONFIG", "SET", "repl-ping-replica-period", "1", "cluster-ping-interval", "100"); err != nil {
			return err
		}
	}
	look := time.NewTicker(20 * time.Millisecond)
	defer look.Stop()
	for {
		reason := c.checkOnline()
		if reason == nil || isRefusal(errors.Unwrap(reason)) {
			return reason
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the cluster is not ready after %v: %w", readyTime, reason)
		case <-look.C:
		}
	}
}

// checkOnline returns the first reason why the cluster is not ready, or nil.
func (c *Cluster) checkOnline() error {
	for _, check := range []struct{ command, unwanted string }{
		{"CLUSTER INFO", "cluster_state:fail"},
		{"INFO replication", "master_link_status:down"},
		{"CLUSTER SHARDS", "health fail"},
		{"CLUSTER SHARDS", "health loading"},
	} {
		for _, n := range c.nodes {
			reply, err := n.ask(strings.Fields(check.command)...)
			if err != nil {
				return fmt.Errorf("%s on node %s: %w", check.command, n.addr(), err)
			}
			if strings.Contains(reply, check.unwanted) {
				return fmt.Errorf("%s on node %s shows %q", check.command, n.addr(), check.unwanted)
			}
		}
	}
	return nil
}

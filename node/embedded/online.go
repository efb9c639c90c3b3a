package embedded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/node/cluster"
)

// awaitOnline waits until every node reports the cluster as up and all nodes as online.
//
// As in Redis, CLUSTER SLOTS lists a replica only once it has announced a replication offset above zero. In an idle cluster, that takes a
// PING from its master, which is sent more often during the wait so that no key has to be written, and then a bus packet to each node.
func (c *Cluster) awaitOnline(ctx context.Context) (err error) {
	restore := map[*node][]string{}
	defer func() {
		for n, command := range restore {
			_, failed := n.ask(command...)
			err = errors.Join(err, failed)
		}
	}()
	for _, n := range c.nodes {
		before, err := n.ask("CONFIG", "GET", "repl-ping-replica-period")
		if err != nil {
			return err
		}
		restore[n] = strings.Fields("CONFIG SET " + before)
		if _, err := n.ask("CONFIG", "SET", "repl-ping-replica-period", "1"); err != nil {
			return err
		}
	}
	for {
		began := time.Now()
		reason := c.announceReplicas()
		if reason == nil {
			reason = c.checkOnline()
		}
		if reason == nil || isRefusal(errors.Unwrap(reason)) {
			return reason
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the cluster is not ready after %v: %w", readyTime, reason)
		case <-time.After(max(20*time.Millisecond, time.Since(began))): // a large cluster needs the processors more than the checks do
		}
	}
}

// announceReplicas makes all replicas announce their offsets, or returns the reason why one has none yet.
func (c *Cluster) announceReplicas() error {
	var replicas []*node
	for _, n := range slices.Backward(c.nodes) { // replicas are last, unless there was a failover
		info, err := n.ask("INFO", "replication")
		switch {
		case err != nil:
			return fmt.Errorf("INFO replication on node %s: %w", n.addr(), err)
		case strings.Contains(info, "role:master"):
		case strings.Contains(info, "master_link_status:down"):
			return fmt.Errorf("the link of node %s to its master is down", n.addr())
		case strings.Contains(info, "slave_repl_offset:0\r"):
			return fmt.Errorf("node %s has received nothing from its master", n.addr())
		default:
			replicas = append(replicas, n)
		}
	}
	for _, n := range replicas {
		n.request(cluster.Announce{})
	}
	return nil
}

// checkOnline returns the first reason why the cluster is not ready, or nil. The roles come first, because a node that is about to become a
// replica has no link to its master that could be down.
func (c *Cluster) checkOnline() error {
	for _, check := range []struct {
		command string
		problem func(reply string) string
	}{
		{"CLUSTER SHARDS", roles{}.add},
		{"CLUSTER INFO", finding("cluster_state:fail")},
		{"INFO replication", finding("master_link_status:down")},
		{"CLUSTER SHARDS", finding("health fail")},
		{"CLUSTER SHARDS", finding("health loading")},
	} {
		for _, n := range c.nodes {
			reply, err := n.ask(strings.Fields(check.command)...)
			if err != nil {
				return fmt.Errorf("%s on node %s: %w", check.command, n.addr(), err)
			}
			if problem := check.problem(reply); problem != "" {
				return fmt.Errorf("%s on node %s shows %s", check.command, n.addr(), problem)
			}
		}
	}
	return nil
}

// finding returns a function that quotes a text if a reply has it.
func finding(unwanted string) func(reply string) string {
	return func(reply string) string {
		if strings.Contains(reply, unwanted) {
			return strconv.Quote(unwanted)
		}
		return ""
	}
}

// roles has the role of each node by its id. A node that still takes a new replica for a master calls it online, but leaves it out of CLUSTER SLOTS.
type roles map[string]string

var listedRole = lazyre.New(`\bid ([0-9a-f]{40}) .*? role (master|replica)`)

// add takes one node's CLUSTER SHARDS, and says how it contradicts an earlier node's, if it does.
func (r roles) add(shards string) string {
	for _, m := range listedRole.FindAllStringSubmatch(shards, -1) {
		id, role := m[1], m[2]
		if r[id] = cmp.Or(r[id], role); r[id] != role {
			return fmt.Sprintf("%s as a %s, and another node shows it as a %s", id, role, r[id])
		}
	}
	return ""
}

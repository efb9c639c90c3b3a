package embedded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/lazyre"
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

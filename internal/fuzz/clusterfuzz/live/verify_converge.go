package live

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/check"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
)

// converge repairs what the schedule has broken, and waits until the nodes agree. If the only fault is that one master with a replica
// was killed, that master stays down: the cluster must replace it. So do the replicas of a master that has lost them all, if other masters
// can spare one.
func (c *cluster) converge(ctx context.Context, patience time.Duration) error {
	c.mu.Lock()
	faults := c.faults
	replaced, bereft := faults == 1 && c.beheaded != nil && c.beheaded.down, c.bereftMaster()
	stayDown := !c.ending && (replaced || bereft != nil)
	c.mu.Unlock()
	began := c.now()
	if faults == 0 {
		c.migration.Wait() // under the delays that the schedule has set for it
	}
	if stayDown {
		defer c.heal() // short delays are no fault, and stay for the election
	} else {
		c.heal()
		if err := c.startAll(ctx); err != nil {
			return err
		}
	}
	c.migration.Wait()
	polls, healed := 0, time.Now()
	var agreed time.Duration
	err := c.await(ctx, patience+4*c.timeout, func() *record.Violation {
		polls++
		views, v := c.checkViews(ctx)
		if v == nil && stayDown && bereft != nil && views.replicaOf(views.masterOf(bereft)) == nil {
			v = record.Violated(record.Converges, "no spare replica moves to a master that has lost its own", "%s", bereft.name)
		}
		if v == nil && agreed == 0 {
			agreed = time.Since(healed)
		}
		if v == nil {
			v = c.checkReplication(ctx, views)
		}
		if v == nil {
			v = c.checkPlacement(ctx, views)
		}
		if v != nil && views != nil && polls%10 == 1 {
			c.repair(ctx, views, polls > 1)
		}
		return v
	})
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if faults > 0 {
		c.run.Recovery = max(c.run.Recovery, c.now()-began)
		c.round.Recovery, c.round.Replaced = max(c.round.Recovery, agreed), replaced && stayDown
	}
	c.exposure.converged(c.now())
	c.faults, c.beheaded, c.slowed, c.changed, c.stopped = 0, nil, false, false, false
	for _, m := range c.members {
		if m.stale, m.invited = m.stale && m.down, false; m.down {
			c.faults++
		}
	}
	return nil
}

// bereftMaster returns a master if the only faults are the deaths of all its replicas, and other masters have one to spare. c.mu is held.
func (c *cluster) bereftMaster() *member {
	down := slices.DeleteFunc(slices.Clone(c.members), func(m *member) bool { return !m.down })
	replicas := plan.Replicas(&c.setup)
	if replicas <= max(1, c.setup.Barrier) || len(down) != replicas || c.faults != replicas || c.changed || !c.movesReplicas() {
		return nil
	}
	master := c.masters[down[0].shard]
	if slices.ContainsFunc(down, func(m *member) bool { return m == master || m.shard != master.shard }) {
		return nil
	}
	return master
}

// movesReplicas reports whether the rules of replica migration apply, and every shard still has its own nodes. c.mu is held.
func (c *cluster) movesReplicas() bool {
	return !c.exposure.reshuffled && !c.Lacks().Has(feature.Bus) && !c.Old.refused[migrationBarrier] && !c.New.refused[migrationBarrier]
}

// checkViews returns the views, or nil if a node does not answer, and the first way in which they are not those of a healthy cluster.
func (c *cluster) checkViews(ctx context.Context) (views, *record.Violation) {
	all, err := c.pollAll(ctx)
	if err != nil || len(all) == 0 {
		return nil, record.Violated(record.Converges, "a node does not answer", "%v", err)
	}
	var nodes []check.Node
	for _, v := range all {
		nodes = append(nodes, check.Node{Name: v.name, View: v.View})
	}
	return all, check.Agree(nodes, len(c.members), !c.Lacks().Has(feature.Bus))
}

// checkReplication checks that each replica has reached the offset that its master had a moment ago.
func (c *cluster) checkReplication(ctx context.Context, all views) *record.Violation {
	for _, v := range all {
		master := all.byID(v.Self.Master)
		if master == nil || c.mayNotSync(v.member, master.member) {
			continue
		}
		ahead, _ := master.do(ctx, "INFO", "replication") // a server that does not say is not waited for
		behind, _ := v.do(ctx, "INFO", "replication")
		if check.Field(string(behind.Str), "master_link_status") == "down" {
			return record.Violated(record.Converges, "a replica does not connect to its master", "%s to %s", v.name, master.name)
		}
		want, _ := strconv.ParseInt(check.Field(string(ahead.Str), "master_repl_offset"), 10, 64)
		if got, err := strconv.ParseInt(check.Field(string(behind.Str), "slave_repl_offset"), 10, 64); err == nil && got < want-offsetSlack {
			return record.Violated(record.Converges, "a replica does not catch up", "%s is at %d and %s at %d", v.name, got, master.name, want)
		}
	}
	return nil
}

// offsetSlack is how many bytes a replica may be behind: one small write that is still in the relay.
const offsetSlack = 64

// mayNotSync reports whether a replica is older than its master, whose snapshots it may not be able to read.
func (c *cluster) mayNotSync(replica, master *member) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.Old != c.New && replica.server == c.Old && master.server == c.New
}

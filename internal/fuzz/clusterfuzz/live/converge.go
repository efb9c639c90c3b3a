package live

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/internal/target/topology"
	"github.com/slotdiff/slotdiff/slot"
)

// converge repairs what the schedule has broken, and waits until the nodes agree. If the only fault is that one master with a replica
// was killed, that master stays down: the cluster must replace it.
func (c *cluster) converge(ctx context.Context, patience time.Duration) error {
	c.mu.Lock()
	faults := c.faults
	stayDown := faults == 1 && c.beheaded != nil && c.beheaded.down
	c.mu.Unlock()
	began := c.now()
	if faults == 0 {
		c.migration.Wait() // under the delays that the schedule has set for it
	}
	c.heal()
	if !stayDown {
		if err := c.startAll(ctx); err != nil {
			return err
		}
	}
	c.migration.Wait()
	polls := 0
	err := c.await(ctx, patience+4*c.timeout, func() *record.Violation {
		polls++
		views, v := c.checkViews(ctx)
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

// views are the views of the running nodes, in the order of the members.
type views []memberView

type memberView struct {
	*member
	*view
}

func (vs views) byID(id string) *memberView {
	if i := slices.IndexFunc(vs, func(v memberView) bool { return v.self.Name == id }); i >= 0 {
		return &vs[i]
	}
	return nil
}

// pollAll returns the views of the running nodes that answer.
func (c *cluster) pollAll(ctx context.Context) (all views, err error) {
	all = make(views, len(c.members))
	err = each(c.running(), func(m *member) error {
		v, err := c.poll(ctx, m)
		all[m.index] = memberView{m, v}
		return err
	})
	return slices.DeleteFunc(all, func(v memberView) bool { return v.view == nil }), err
}

// checkViews returns the views, or nil if a node does not answer, and the first way in which they are not those of a healthy cluster.
func (c *cluster) checkViews(ctx context.Context) (views, *record.Violation) {
	all, err := c.pollAll(ctx)
	if err != nil || len(all) == 0 {
		return nil, record.Violated(record.Converges, "a node does not answer", "%v", err)
	}
	return all, compareViews(all, len(c.members), !c.Lacks().Has(feature.Bus))
}

// compareViews holds what each node says of the others against what they say of themselves.
func compareViews(all views, members int, epochs bool) *record.Violation {
	fails := func(cause, format string, args ...any) *record.Violation {
		return record.Violated(record.Converges, cause, format, args...)
	}
	var served slot.Set
	var orphan, chained *memberView // replicas of a node that is down, and of a replica
	for i, v := range all {
		if v.self.Master != "" {
			if master := all.byID(v.self.Master); master == nil {
				orphan = &all[i]
			} else if master.self.Master != "" {
				chained = &all[i]
			}
			continue
		}
		if len(v.self.Migrating)+len(v.self.Importing) > 0 {
			return fails("a slot stays open after its migration", "on %s", v.name)
		}
		for _, other := range all[:i] {
			if both := other.self.Slots.Intersect(&v.self.Slots); other.self.Master == "" && !both.Empty() {
				return fails("two masters claim one slot", "%s and %s claim %s", other.name, v.name, both)
			}
			if epochs && other.self.Epoch == v.self.Epoch && !other.self.Slots.Empty() && !v.self.Slots.Empty() {
				return fails("two masters keep one config epoch", "%s and %s are at %d", other.name, v.name, v.self.Epoch)
			}
		}
		served = served.Union(&v.self.Slots)
	}
	// Redis has a harmless race that chains replicas. It comes last, so that it never names an outage.
	switch full := slot.Full(); {
	case served != full && orphan != nil:
		return fails("a dead master is not replaced", "%s still follows it, and no running master claims %s", orphan.name, full.Minus(&served))
	case served != full:
		return fails("slots are not served", "no running master claims %s", full.Minus(&served))
	case orphan != nil:
		return fails("a replica follows a master that is gone", "%s follows %s", orphan.name, orphan.self.Master)
	case chained != nil && !slices.ContainsFunc(all, func(v memberView) bool { return field(v.info, "cluster_state") == "fail" }):
		return fails("a replica follows a node that is not a running master", "%s follows %s", chained.name, chained.self.Master)
	}
	for _, v := range all {
		if len(v.lines) != members {
			return fails("nodes disagree on the members", "%s knows %d of %d nodes", v.name, len(v.lines), members)
		}
		for _, other := range all {
			switch line := v.line(other.self.Name); {
			case line == nil:
				return fails("nodes disagree on the members", "%s does not know %s", v.name, other.name)
			case line.Master != other.self.Master:
				return fails("nodes disagree on a role", "%s on the master of %s", v.name, other.name)
			case line.Master == "" && line.Slots != other.self.Slots:
				return fails("nodes disagree on the owner of a slot", "%s says that %s has %s, not %s", v.name, other.name, line.Slots, other.self.Slots)
			case epochs && !line.Slots.Empty() && line.Epoch != other.self.Epoch:
				return fails("nodes disagree on a config epoch", "%s says that %s is at %d, not %d", v.name, other.name, line.Epoch, other.self.Epoch)
			case failing(line):
				return fails("a running node stays flagged as failing", "%s flags %s as %s", v.name, other.name, strings.Join(line.Flags, ","))
			}
		}
		if mine, first := field(v.info, "cluster_current_epoch"), field(all[0].info, "cluster_current_epoch"); epochs && mine != first {
			return fails("nodes disagree on the current epoch", "%s is at %.20s and %s at %.20s", v.name, mine, all[0].name, first)
		}
		if state := field(v.info, "cluster_state"); state != "" && state != "ok" {
			return fails("the cluster state does not return to ok", "%s says %.40q", v.name, state)
		}
	}
	return nil
}

func failing(l *topology.Line) bool {
	return slices.ContainsFunc(l.Flags, func(flag string) bool { return flag == "fail" || flag == "fail?" || flag == "noaddr" })
}

// checkReplication checks that each replica has reached the offset that its master had a moment ago.
func (c *cluster) checkReplication(ctx context.Context, all views) *record.Violation {
	for _, v := range all {
		master := all.byID(v.self.Master)
		if master == nil || c.mayNotSync(v.member, master.member) {
			continue
		}
		ahead, _ := master.do(ctx, "INFO", "replication") // a server that does not say is not waited for
		behind, _ := v.do(ctx, "INFO", "replication")
		if field(string(behind.Str), "master_link_status") == "down" {
			return record.Violated(record.Converges, "a replica does not connect to its master", "%s to %s", v.name, master.name)
		}
		want, _ := strconv.ParseInt(field(string(ahead.Str), "master_repl_offset"), 10, 64)
		if got, err := strconv.ParseInt(field(string(behind.Str), "slave_repl_offset"), 10, 64); err == nil && got < want-offsetSlack {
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

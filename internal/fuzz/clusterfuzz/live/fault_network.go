package live

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/history"
)

func (c *cluster) dispatchNetwork(ctx context.Context, op sim.Op) []*member {
	oneWay := func(a, b sim.Host, fault bool, edit func(*path)) []*member {
		c.locked(func() {
			if c.slowed = true; fault {
				c.fault()
			}
		})
		c.bus.Skew(c.members[a].name)
		c.net.change(func(from, to int) bool { return from == int(a) && to == int(b) }, edit)
		return []*member{c.members[a], c.members[b]}
	}
	switch o := op.(type) {
	case *sim.Cut:
		return oneWay(o.From, o.To, true, func(p *path) { p.cut = true })
	case *sim.CutBus:
		return oneWay(o.From, o.To, true, func(p *path) { p.busCut = true })
	case *sim.Delay:
		return oneWay(o.From, o.To, millis(o.Ms) > c.timeout/10, func(p *path) { p.delay = millis(o.Ms) })
	case *sim.Mend:
		c.locked(func() { c.endIsolation(nil) })
		oneWay(o.To, o.From, false, func(p *path) { *p = path{} })
		return oneWay(o.From, o.To, false, func(p *path) { *p = path{} })
	case *sim.Sever:
		members := oneWay(o.From, o.To, false, func(*path) {})
		if o.From != o.To {
			c.net.sever(int(o.From), int(o.To))
		}
		return members
	case *sim.Lag:
		c.locked(func() {
			if c.slowed = true; millis(o.Ms) > c.timeout/2 && c.timeout >= calmTimeout {
				c.fault() // a handoff may time out
			}
		})
		c.net.lag(int(o.Host), 1)
		c.noteLag(c.members[o.Host], millis(o.Ms))
		c.after(ctx, millis(o.Ms), func() { c.net.lag(int(o.Host), -1) })
		return []*member{c.members[o.Host]}
	case *sim.Split:
		return c.split(o.Side)
	case *sim.Heal:
		c.heal()
		return nil
	}
	panic("live: the schedule was not validated: " + sim.FormatOp(op))
}

// noteLag records that a node receives nothing for a time: neither writes as a replica, nor acknowledgments as a master.
func (c *cluster) noteLag(lagging *member, d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.members {
		if m.shard == lagging.shard {
			c.lags = append(c.lags, history.Isolation{Node: m.index, Span: history.Span{From: c.now(), To: c.now() + d}})
		}
	}
}

// split cuts all paths between some hosts and the rest.
func (c *cluster) split(side sim.Hosts) (members []*member) {
	inside := func(node int) bool { return slices.Contains(side, sim.Host(node)) }
	c.locked(c.fault)
	c.net.change(func(from, to int) bool { return inside(from) != inside(to) }, func(p *path) { p.cut = true })
	c.mu.Lock()
	defer c.mu.Unlock()
	shards := map[bool]map[int]bool{true: {}, false: {}}
	for _, m := range c.members {
		shards[inside(m.index)][m.shard] = true
		c.bus.Skew(m.name)
	}
	for _, m := range c.members {
		if inside(m.index) {
			members = append(members, m)
		}
		// Only a node that cannot reach a majority, whichever nodes are promoted, is certainly isolated.
		if len(shards[inside(m.index)]) <= c.setup.Masters/2 && !c.exposure.reshuffled && !m.down {
			c.isolations = append(c.isolations, history.Isolation{Node: m.index, Span: history.Span{From: c.now(), To: forever}})
		}
	}
	return members
}

// heal ends all cuts and delays. Lags end by themselves.
func (c *cluster) heal() {
	c.locked(func() {
		c.endIsolation(nil)
		for i := range c.run.Events {
			if ev := &c.run.Events[i]; ev.Until == forever {
				ev.Until = c.now()
			}
		}
	})
	c.net.change(func(_, _ int) bool { return true }, func(p *path) { *p = path{} })
}

// endIsolation ends the isolation of a node, or of all nodes if m is nil. c.mu is held.
func (c *cluster) endIsolation(m *member) {
	for i := range c.isolations {
		if iso := &c.isolations[i]; m == nil || iso.Node == m.index {
			iso.To = min(iso.To, c.now())
		}
	}
}

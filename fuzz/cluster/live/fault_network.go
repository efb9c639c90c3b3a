package live

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/cluster/history"
	"github.com/slotdiff/slotdiff/fuzz/sim"
)

func (o *operator) dispatchNetwork(ctx context.Context, op sim.Op) []*member {
	oneWay := func(a, b sim.Host, fault bool, edit func(*path)) []*member {
		o.locked(func() {
			if o.slowed = true; fault {
				o.fault()
			}
		})
		o.bus.Skew(o.members[a].name)
		o.net.change(func(from, to int) bool { return from == int(a) && to == int(b) }, edit)
		return []*member{o.members[a], o.members[b]}
	}
	switch act := op.(type) {
	case *sim.Cut:
		return oneWay(act.From, act.To, true, func(p *path) { p.cut = true })
	case *sim.CutBus:
		return oneWay(act.From, act.To, true, func(p *path) { p.busCut = true })
	case *sim.Delay:
		return oneWay(act.From, act.To, millis(act.Ms) > o.timeout/10, func(p *path) { p.delay = millis(act.Ms) })
	case *sim.Mend:
		o.locked(func() { o.endIsolation(nil) })
		oneWay(act.To, act.From, false, func(p *path) { *p = path{} })
		return oneWay(act.From, act.To, false, func(p *path) { *p = path{} })
	case *sim.Sever:
		members := oneWay(act.From, act.To, false, func(*path) {})
		if act.From != act.To {
			o.net.sever(int(act.From), int(act.To))
		}
		return members
	case *sim.Lag:
		o.locked(func() {
			if o.slowed = true; millis(act.Ms) > o.timeout/2 && o.timeout >= calmTimeout {
				o.fault() // a handoff may time out
			}
		})
		o.net.lag(int(act.Host), 1)
		o.noteLag(o.members[act.Host], millis(act.Ms))
		o.after(ctx, millis(act.Ms), func() { o.net.lag(int(act.Host), -1) })
		return []*member{o.members[act.Host]}
	case *sim.Split:
		return o.split(act.Side)
	case *sim.Heal:
		o.heal()
		return nil
	}
	panic("live: the schedule was not validated: " + sim.FormatOp(op))
}

// noteLag records that a node receives nothing for a time: neither writes as a replica, nor acknowledgments as a master.
func (o *operator) noteLag(lagging *member, d time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, m := range o.members {
		if m.shard == lagging.shard {
			o.lags = append(o.lags, history.Isolation{Node: m.index, From: o.now(), To: o.now() + d})
		}
	}
}

// split cuts all paths between some hosts and the rest.
func (o *operator) split(side sim.Hosts) (members []*member) {
	inside := func(node int) bool { return slices.Contains(side, sim.Host(node)) }
	o.locked(o.fault)
	o.net.change(func(from, to int) bool { return inside(from) != inside(to) }, func(p *path) { p.cut = true })
	o.mu.Lock()
	defer o.mu.Unlock()
	shards := map[bool]map[int]bool{true: {}, false: {}}
	for _, m := range o.members {
		shards[inside(m.index)][m.shard] = true
		o.bus.Skew(m.name)
	}
	for _, m := range o.members {
		if inside(m.index) {
			members = append(members, m)
		}
		// Only a node that cannot reach a majority, whichever nodes are promoted, is certainly isolated.
		if len(shards[inside(m.index)]) <= o.setup.Masters/2 && !o.exposure.reshuffled && !m.down {
			o.isolations = append(o.isolations, history.Isolation{Node: m.index, From: o.now(), To: forever})
		}
	}
	return members
}

// heal ends all cuts and delays. Lags end by themselves.
func (o *operator) heal() {
	o.locked(func() {
		o.endIsolation(nil)
		for i := range o.run.Events {
			if ev := &o.run.Events[i]; ev.Until == forever {
				ev.Until = o.now()
			}
		}
	})
	o.net.change(func(_, _ int) bool { return true }, func(p *path) { *p = path{} })
}

// endIsolation ends the isolation of a node, or of all nodes if m is nil. o.mu is held.
func (o *operator) endIsolation(m *member) {
	for i := range o.isolations {
		if iso := &o.isolations[i]; m == nil || iso.Node == m.index {
			iso.To = min(iso.To, o.now())
		}
	}
}

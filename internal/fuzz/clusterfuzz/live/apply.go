package live

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/history"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
)

// skip says why an op had no effect. That is no failure: a schedule is drawn without knowing which node will have which role.
type skip string

func (s skip) Error() string { return string(s) }

func isSkip(err error) bool {
	_, ok := errors.AsType[skip](err)
	return ok
}

func skipIf(err error) error {
	if err == nil {
		return nil
	}
	return skip(err.Error())
}

func ignoreSkip(err error) error {
	if isSkip(err) {
		return nil
	}
	return err
}

func millis(ms sim.Millis) time.Duration { return time.Duration(ms) * time.Millisecond }

// step runs one step and puts it on the timeline. It returns no skip.
func (c *cluster) step(text string, do func() ([]*member, error)) error {
	ev := record.Event{At: c.now(), Text: text}
	members, err := do()
	ev.Until = c.now()
	for _, m := range members {
		if m != nil {
			ev.Nodes = append(ev.Nodes, m.index)
		}
	}
	if isSkip(err) {
		ev.Note = err.Error()
	}
	c.locked(func() { c.run.Events = append(c.run.Events, ev) })
	return ignoreSkip(err)
}

// apply runs one op of the schedule.
func (c *cluster) apply(ctx context.Context, op sim.Op) error {
	text := sim.FormatOp(op)
	err := c.step(text, func() ([]*member, error) {
		members, err := c.dispatch(ctx, op)
		if verb, _, _ := strings.Cut(text, " "); err == nil {
			c.locked(func() { c.tokens["op:"+verb] = true })
		}
		return members, err
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	switch ev := &c.run.Events[len(c.run.Events)-1]; o := op.(type) {
	case *sim.Cut, *sim.CutBus, *sim.Split, *sim.Delay:
		ev.Impairs, ev.Until = true, forever
	case *sim.Lag:
		ev.Impairs, ev.Until = true, ev.At+millis(o.Ms)
	}
	return err
}

// dispatch returns the nodes that the op affects.
func (c *cluster) dispatch(ctx context.Context, op sim.Op) ([]*member, error) {
	on := func(m *member, err error) ([]*member, error) { return []*member{m}, err }
	host := func(h sim.Host) *member { return c.members[h] }
	switch o := op.(type) {
	case *sim.Kill:
		return on(host(o.Host), c.kill(host(o.Host)))
	case *sim.Behead:
		return on(c.behead(ctx, uint16(o.Slot)))
	case *sim.Start:
		return on(host(o.Host), c.start(ctx, host(o.Host), nil))
	case *sim.StartAll:
		return nil, c.startAll(ctx)
	case *sim.Pause:
		return on(host(o.Host), c.pause(ctx, host(o.Host), millis(o.Ms)))
	case *sim.Failover:
		return on(c.failover(ctx, host(o.Host)))
	case *sim.ForceFailover:
		return on(c.failover(ctx, host(o.Host), "FORCE"))
	case *sim.Takeover:
		return on(c.failover(ctx, host(o.Host), "TAKEOVER"))
	case *sim.Switch:
		return on(c.switchOver(ctx, func(all views) *memberView { return all.claimant(uint16(o.Slot)) }))
	case *sim.Move:
		return on(host(o.To), c.migrate(ctx, uint16(o.Lo), uint16(o.Hi), host(o.To), false))
	case *sim.Import:
		return on(host(o.To), c.migrate(ctx, uint16(o.Lo), uint16(o.Hi), host(o.To), true))
	case *sim.Remove:
		return on(host(o.Host), c.reset(ctx, host(o.Host), true, true))
	case *sim.Reset:
		return on(host(o.Host), c.reset(ctx, host(o.Host), bool(o.Hard), false))
	case *sim.Join:
		all, _ := c.pollAll(ctx) // the others are introduced when the cluster converges
		c.join(ctx, all)
		return nil, nil
	case *sim.Replicate:
		return on(host(o.Host), c.replicate(ctx, host(o.Host), host(o.Of)))
	case *sim.Bump:
		return on(host(o.Host), c.bump(ctx, host(o.Host)))
	case *sim.Upgrade:
		return on(host(o.Host), c.replace(ctx, host(o.Host), c.New))
	case *sim.Downgrade:
		return on(host(o.Host), c.replace(ctx, host(o.Host), c.Old))
	case *sim.Converge:
		return nil, c.converge(ctx, millis(o.Within))
	case *sim.Wait:
		return nil, nil
	}
	return c.dispatchNetwork(ctx, op), nil
}

func (c *cluster) bump(ctx context.Context, m *member) error {
	if !slices.Contains(c.running(), m) {
		return skip("it is not running")
	}
	c.locked(func() {
		c.unelected = true // it may take the epoch of its own election
		c.fault()          // an epoch without consensus can undo a failover or a migration
	})
	_, err := m.do(ctx, "CLUSTER", "BUMPEPOCH")
	return skipIf(err)
}

func (c *cluster) dispatchNetwork(ctx context.Context, op sim.Op) []*member {
	oneWay := func(a, b sim.Host, fault bool, edit func(*path)) []*member {
		c.locked(func() {
			if c.slowed = true; fault {
				c.fault()
			}
		})
		c.votes.skew(c.members[a].name)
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
		c.votes.skew(m.name)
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

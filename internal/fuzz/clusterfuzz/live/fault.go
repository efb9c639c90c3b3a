package live

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/sim"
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
	c.locked(func() { c.steps++ })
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
		return on(host(o.To), c.migrate(ctx, uint16(o.Lo), uint16(o.Hi), host(o.To), byKey))
	case *sim.RetryMove:
		return on(host(o.To), c.migrate(ctx, uint16(o.Lo), uint16(o.Hi), host(o.To), byKeyAfterFailures))
	case *sim.Import:
		return on(host(o.To), c.migrate(ctx, uint16(o.Lo), uint16(o.Hi), host(o.To), atomically))
	case *sim.Seize:
		return on(host(o.To), c.migrate(ctx, uint16(o.Lo), uint16(o.Hi), host(o.To), withoutKeys))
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
		if err := c.endRound(ctx, millis(o.Within), false); err != nil {
			return nil, err
		}
		c.beginRound(ctx)
		return nil, nil
	case *sim.Wait:
		return nil, nil
	}
	return c.dispatchNetwork(ctx, op), nil
}

// fault records a kill, a pause or a cut. c.mu is held.
func (c *cluster) fault() {
	c.faults++
	c.disturbed = true
	c.exposure.fault()
}

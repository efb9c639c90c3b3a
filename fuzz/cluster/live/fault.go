package live

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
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

// step runs one step and puts it on the timeline. A skip is noted there, and not returned.
func (o *operator) step(text string, do func() ([]*member, error)) error {
	ev := record.Event{At: o.now(), Text: text}
	members, err := do()
	ev.Until = o.now()
	for _, m := range members {
		if m != nil {
			ev.Nodes = append(ev.Nodes, m.index)
		}
	}
	if isSkip(err) {
		ev.Note = err.Error()
	}
	o.locked(func() { o.run.Events = append(o.run.Events, ev) })
	return ignoreSkip(err)
}

// apply runs one op of the schedule.
func (o *operator) apply(ctx context.Context, op sim.Op) error {
	text := sim.FormatOp(op)
	o.locked(func() { o.steps++ })
	err := o.step(text, func() ([]*member, error) {
		members, err := o.dispatch(ctx, op)
		if verb, _, _ := strings.Cut(text, " "); err == nil {
			o.locked(func() { o.tokens["op:"+verb] = true })
		}
		return members, err
	})
	o.mu.Lock()
	defer o.mu.Unlock()
	switch ev := &o.run.Events[len(o.run.Events)-1]; act := op.(type) {
	case *sim.Cut, *sim.CutBus, *sim.Split, *sim.Delay:
		ev.Impairs, ev.Until = true, forever
	case *sim.Lag:
		ev.Impairs, ev.Until = true, ev.At+millis(act.Ms)
	}
	return err
}

// dispatch returns the nodes that the op affects.
func (o *operator) dispatch(ctx context.Context, op sim.Op) ([]*member, error) {
	on := func(m *member, err error) ([]*member, error) { return []*member{m}, err }
	host := func(h sim.Host) *member { return o.members[h] }
	switch act := op.(type) {
	case *sim.Kill:
		return on(host(act.Host), o.kill(host(act.Host)))
	case *sim.Crash:
		return on(host(act.Host), o.arm(ctx, host(act.Host), act.Point))
	case *sim.Skew:
		o.skew(host(act.Host), act.Jump)
		return on(host(act.Host), nil)
	case *sim.HalfOpen:
		o.halfOpen(host(act.From), host(act.To))
		return []*member{host(act.From), host(act.To)}, nil
	case *sim.Behead:
		return on(o.behead(ctx, uint16(act.Slot)))
	case *sim.Start:
		return on(host(act.Host), o.start(ctx, host(act.Host), nil))
	case *sim.StartAll:
		return nil, o.startAll(ctx)
	case *sim.Pause:
		return on(host(act.Host), o.pause(ctx, host(act.Host), millis(act.Ms)))
	case *sim.Failover:
		return on(o.failover(ctx, host(act.Host)))
	case *sim.ForceFailover:
		return on(o.failover(ctx, host(act.Host), "FORCE"))
	case *sim.Takeover:
		return on(o.failover(ctx, host(act.Host), "TAKEOVER"))
	case *sim.Switch:
		return on(o.switchOver(ctx, func(all views) *memberView { return all.claimant(uint16(act.Slot)) }))
	case *sim.Move:
		return on(host(act.To), o.migrate(ctx, uint16(act.Lo), uint16(act.Hi), host(act.To), byKey))
	case *sim.RetryMove:
		return on(host(act.To), o.migrate(ctx, uint16(act.Lo), uint16(act.Hi), host(act.To), byKeyAfterFailures))
	case *sim.Import:
		return on(host(act.To), o.migrate(ctx, uint16(act.Lo), uint16(act.Hi), host(act.To), atomically))
	case *sim.Seize:
		return on(host(act.To), o.migrate(ctx, uint16(act.Lo), uint16(act.Hi), host(act.To), withoutKeys))
	case *sim.Remove:
		return on(host(act.Host), o.reset(ctx, host(act.Host), true, true))
	case *sim.Reset:
		return on(host(act.Host), o.reset(ctx, host(act.Host), bool(act.Hard), false))
	case *sim.Join:
		all, _ := o.observer.pollAll(ctx) // the others are introduced when the cluster converges
		o.join(ctx, all)
		return nil, nil
	case *sim.Replicate:
		return on(host(act.Host), o.replicate(ctx, host(act.Host), host(act.Of)))
	case *sim.Bump:
		return on(host(act.Host), o.bump(ctx, host(act.Host)))
	case *sim.Upgrade:
		return on(host(act.Host), o.replace(ctx, host(act.Host), o.New))
	case *sim.Downgrade:
		return on(host(act.Host), o.replace(ctx, host(act.Host), o.Old))
	case *sim.Converge:
		if err := o.endRound(ctx, millis(act.Within), false); err != nil {
			return nil, err
		}
		o.observer.beginRound(ctx)
		return nil, nil
	case *sim.Wait:
		return nil, nil
	}
	return o.dispatchNetwork(ctx, op), nil
}

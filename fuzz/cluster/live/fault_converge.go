package live

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
)

// endRound lets the cluster converge, and has it checked. After the last round, all nodes run.
func (o *operator) endRound(ctx context.Context, patience time.Duration, last bool) error {
	o.locked(func() { o.ending = last })
	if err := o.converge(ctx, patience); err != nil {
		return err
	}
	return o.observer.checkRound(ctx, last)
}

// converge repairs what the schedule has broken, and waits until the nodes agree. If the only fault is that one master with a replica
// was killed, that master stays down: the cluster must replace it. So do the replicas of a master that has lost them all, if other masters
// can spare one.
func (o *operator) converge(ctx context.Context, patience time.Duration) error {
	o.mu.Lock()
	for _, m := range o.members {
		m.trap = nil
	}
	faults := o.faults
	replaced, orphaned := faults == 1 && o.beheaded != nil && o.beheaded.down, o.orphanedMaster()
	stayDown := !o.ending && (replaced || orphaned != nil)
	o.mu.Unlock()
	began := o.now()
	if faults == 0 {
		o.migration.Wait() // under the delays that the schedule has set for it
	}
	if stayDown {
		defer o.heal() // short delays are no fault, and stay for the election
	} else {
		o.heal()
		if err := o.startAll(ctx); err != nil {
			return err
		}
	}
	o.migration.Wait()
	polls, healed := 0, o.clock.Now()
	var agreed time.Duration
	err := o.await(ctx, patience+4*o.timeout, func() *record.Violation {
		polls++
		views, v := o.observer.checkViews(ctx)
		needsSpareReplica := stayDown && orphaned != nil
		if v == nil && needsSpareReplica && views.replicaOf(views.masterOf(orphaned)) == nil {
			v = record.Violated(record.Converges, "no spare replica moves to a master that has lost its own", "%s", orphaned.name)
		}
		if v == nil && agreed == 0 {
			agreed = o.clock.Since(healed)
		}
		if v == nil {
			v = o.observer.checkReplication(ctx, views)
		}
		if v == nil {
			v = o.observer.checkPlacement(ctx, views)
		}
		if v != nil && views != nil && polls%10 == 1 {
			o.repair(ctx, views, polls > 1)
		} else if v != nil && polls%10 == 1 && o.awaitsHook() { // a node may have restarted without its topology
			_ = o.build(ctx) // the views say whether it has helped
		}
		return v
	})
	if err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if faults > 0 {
		o.run.Recovery = max(o.run.Recovery, o.now()-began)
		o.round.Recovery, o.round.Replaced = max(o.round.Recovery, agreed), replaced && stayDown
	}
	o.exposure.converged(o.now())
	o.moves = 0
	o.faults, o.beheaded, o.slowed, o.changed, o.stopped = 0, nil, false, false, false
	for _, m := range o.members {
		if m.stale, m.invited = m.stale && m.down, false; m.down {
			o.faults++
		}
	}
	return nil
}

// orphanedMaster returns a master if the only faults are the deaths of all its replicas, and other masters have one to spare. o.mu is held.
func (o *operator) orphanedMaster() *member {
	down := slices.DeleteFunc(slices.Clone(o.members), func(m *member) bool { return !m.down })
	replicas := plan.Replicas(&o.setup)
	hasOtherFaults := len(down) != replicas || o.faults != replicas || o.changed
	if replicas <= max(1, o.setup.Barrier) || hasOtherFaults || !o.movesReplicas() {
		return nil
	}
	master := o.masters[down[0].shard]
	if slices.ContainsFunc(down, func(m *member) bool { return m == master || m.shard != master.shard }) {
		return nil
	}
	return master
}

// restartAll kills every node, starts it from its files, and checks that the cluster and its data are as they were.
func (o *operator) restartAll(ctx context.Context) error {
	all, _ := o.observer.pollAll(ctx) // the monitor reports a node that does not answer
	saved := true
	for _, m := range o.members {
		if err := o.await(ctx, hangLimit, func() *record.Violation { return o.checkIdle(ctx, m) }); err != nil {
			return err
		}
		if !o.durable {
			_, err := m.do(ctx, "SAVE")
			saved = saved && err == nil
		}
	}
	err := each(ctx, o.members, func(m *member) error {
		defer m.hangUp()
		if n := o.markDown(m); n != nil {
			return n.Kill()
		}
		return nil
	})
	if err != nil {
		return err
	}
	err = o.converge(ctx, defaultPatience)
	var after check.Dataset
	if err == nil {
		after, err = o.observer.readData(ctx, o.observer.keys)
	}
	if v, ok := errors.AsType[*record.Violation](err); ok && v.Check == record.Converges {
		return &record.Violation{Check: record.Restarts, Cause: "after a restart of all nodes, " + v.Cause, Detail: v.Detail, Resembles: v.Resembles}
	}
	if err != nil || !saved {
		return err
	}
	if v := o.observer.checkRestored(all, after); v != nil {
		return v
	}
	o.locked(func() { o.tokens["event:restart-with-data"] = true })
	return nil
}

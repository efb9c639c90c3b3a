package live

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
)

const (
	defaultPatience = plan.Patience * time.Millisecond
	calmTimeout     = plan.CalmTimeout * time.Millisecond
)

// failsOver reports whether a replica that is in sync must replace its dead master. With a small validity factor, its data may be too old
// by the time of the election.
func (o *operator) failsOver() bool {
	staysEligible := o.setup.Validity == 0 || o.setup.Validity >= 10
	return !o.Lacks().Has(feature.Failover) && o.settings[plan.NoFailover] != "yes" && staysEligible
}

// behead kills the master of a slot.
func (o *operator) behead(ctx context.Context, s uint16) (*member, error) {
	all, _ := o.observer.pollAll(ctx) // here and below, the nodes that answer are enough
	master := all.claimant(s)
	if master == nil {
		return nil, skip("no running master has the slot")
	}
	o.locked(func() {
		undisturbed := o.faults == 0 && !o.changed
		if undisturbed && all.replicaOf(master) != nil && o.failsOver() {
			o.beheaded, o.fairSince = master.member, time.Time{}
			// A candidate keeps to its schedule for two attempts, each of two node timeouts and at least two seconds.
			if o.clock.Since(o.contested[master.shard]) > 4*o.timeout+4*time.Second {
				o.fairSince = o.clock.Now()
			}
		}
	})
	return master.member, o.kill(master.member)
}

// failover sends CLUSTER FAILOVER to a host, or to its replica if it is a master.
func (o *operator) failover(ctx context.Context, m *member, option ...string) (*member, error) {
	all, _ := o.observer.pollAll(ctx)
	if master := all.masterOf(m); master != nil && master.member == m {
		replica := all.replicaOf(master)
		if replica == nil {
			return m, skip("it is a master without a running replica")
		}
		m = replica.member
	}
	if !slices.ContainsFunc(all, func(v memberView) bool { return v.member == m }) {
		return m, skip("it is not running")
	}
	o.locked(func() {
		o.changed, m.invited = true, len(option) == 0
		m.asked, o.contested[m.shard] = o.clock.Now(), o.clock.Now()
		o.unelected = o.unelected || slices.Contains(option, "TAKEOVER")
		if o.exposure.beginHandoff(o.now()); len(option) > 0 {
			o.forced = true
			o.fault()
		}
	})
	_, err := m.do(ctx, append([]string{"CLUSTER", "FAILOVER"}, option...)...)
	return m, skipIf(err)
}

// switchOver replaces a master by one of its replicas. In a healthy cluster that must succeed.
func (o *operator) switchOver(ctx context.Context, find func(views) *memberView) (*member, error) {
	if err := o.settleChanges(ctx); err != nil {
		return nil, err
	}
	all, _ := o.observer.pollAll(ctx)
	master := find(all)
	replica := all.replicaOf(master)
	if replica == nil {
		return nil, skip("there is no running master with a replica")
	}
	var asked time.Time
	polls, broken := 0, false
	var spaced bool // no earlier election keeps the masters from voting, so the first attempt must succeed
	o.locked(func() { spaced = o.timeout >= calmTimeout && master.replaced.IsZero() && replica.replaced.IsZero() })
	// Redis abandons an attempt after 5 s, and masters vote on one shard only once in two node timeouts.
	err := o.await(ctx, defaultPatience+2*o.timeout, func() *record.Violation {
		if v, err := o.observer.poll(ctx, master.member); err == nil && v.Self.Master != "" {
			return nil
		}
		if o.clock.Since(asked) > 6*time.Second {
			if o.locked(func() { spaced = spaced && !o.disturbed }); spaced && !asked.IsZero() {
				o.fail(ctx, record.Violated(record.Operates, "a manual failover times out in a healthy cluster", "from %s to %s", master.name, replica.name))
			}
			asked = o.clock.Now()
			if v, err := o.observer.poll(ctx, replica.member); err == nil && v.Self.Master != "" {
				_, _ = o.failover(ctx, replica.member) // a refusal shows in the roles
			}
		}
		polls++
		if o.locked(func() { broken = o.faults > 0 && polls > 20 }); broken {
			return nil
		}
		return record.Violated(record.Operates, "a manual failover does not succeed", "from %s to %s", master.name, replica.name)
	})
	if broken {
		err = skip("a fault interrupted it")
	}
	_, _ = o.observer.poll(ctx, replica.member) // so that the promotion is observed before the next op
	return replica.member, err
}

// replace restarts a node as another version, on its own files. A master first hands its slots to a replica.
func (o *operator) replace(ctx context.Context, m *member, s *Server) error {
	if !o.Lacks().Has(feature.Failover) {
		_, err := o.switchOver(ctx, func(all views) *memberView {
			if master := all.masterOf(m); master != nil && master.member == m {
				return master
			}
			return nil
		})
		if ignoreSkip(err) != nil {
			return err
		}
	}
	if err := o.resume(ctx, m); err != nil {
		return err
	}
	if err := o.shutDown(ctx, m); err != nil {
		return err
	}
	o.locked(func() { o.changed = true })
	return o.start(ctx, m, s)
}

// reset sends CLUSTER RESET to a replica. If forget is set, all other nodes forget it first.
func (o *operator) reset(ctx context.Context, m *member, hard, forget bool) error {
	if err := o.settleChanges(ctx); err != nil {
		return err
	}
	all, _ := o.observer.pollAll(ctx)
	i := slices.IndexFunc(all, func(v memberView) bool { return v.member == m })
	if i < 0 || all[i].Self.Master == "" {
		return skip("it is not a running replica")
	}
	id, mode := all[i].Self.ID, "SOFT"
	if hard {
		mode = "HARD"
	}
	for _, v := range all {
		if forget && v.member != m {
			_, _ = v.do(ctx, "CLUSTER", "FORGET", id) // it may have forgotten the node already; join retries
		}
	}
	_, refused := m.do(ctx, "CLUSTER", "RESET", mode)
	v, err := m.look(ctx, false)
	o.mu.Lock()
	defer o.mu.Unlock()
	if err != nil {
		return skipIf(err)
	}
	o.changed, o.exposure.reshuffled, m.stale, m.outside = true, true, true, refused == nil
	o.bus.Reset(m.name, id)
	if m.seen = nil; v.Self.ID != id {
		o.retired = append(o.retired, id)
		o.identify(m, v.Self.ID)
	}
	if blamed := o.blame(refused); blamed != nil {
		return blamed
	}
	return skipIf(refused)
}

// join makes every node forget the retired ids, and introduces the nodes that were reset to all that they do not know.
func (o *operator) join(ctx context.Context, all views) {
	for _, v := range all {
		var retired []string
		var outside bool
		o.locked(func() { retired, outside = o.retired, v.outside })
		for _, id := range retired {
			if v.Line(id) != nil {
				_, _ = v.do(ctx, "CLUSTER", "FORGET", id) // the views say whether it has helped
			}
		}
		for _, other := range all {
			if outside && v.Line(other.Self.ID) == nil {
				v.meet(ctx, other.member)
			}
		}
	}
}

// replicate makes a node without slots a replica in the shard of another.
func (o *operator) replicate(ctx context.Context, m, of *member) error {
	if err := o.settleChanges(ctx); err != nil {
		return err
	}
	all, _ := o.observer.pollAll(ctx)
	master := all.masterOf(of)
	if master == nil || master.member == m {
		return skip("there is no other running master")
	}
	o.locked(func() { o.changed, o.exposure.reshuffled, m.stale = true, true, m.stale || o.masters[m.shard] != m })
	_, err := m.do(ctx, "CLUSTER", "REPLICATE", master.Self.ID)
	return skipIf(err)
}

func (o *operator) bump(ctx context.Context, m *member) error {
	if !slices.Contains(o.running(), m) {
		return skip("it is not running")
	}
	o.locked(func() {
		o.unelected = true // it may take the epoch of its own election
		o.fault()          // an epoch without consensus can undo a failover or a migration
	})
	_, err := m.do(ctx, "CLUSTER", "BUMPEPOCH")
	return skipIf(err)
}

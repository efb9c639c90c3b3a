package live

import (
	"cmp"
	"context"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
)

const (
	// placementPolls is how many polls of a master pass between two checks of its keys, and for how many in a row a key must be misplaced.
	placementPolls = 5
	// statePolls is for how many polls in a row a node's state must contradict its view.
	statePolls = 8
	// hangLimit is how long a node may fail to answer.
	hangLimit = 20 * time.Second
	// stallLimit is how long writes may time out in a converged cluster that has had no fault.
	stallLimit = 2 * time.Second
)

// monitor polls a node until the run ends.
func (ob *observer) monitor(ctx context.Context, m *member) {
	var silence time.Duration
	misplaced, wrongState := 0, 0
	for polls := 1; ; polls++ {
		pause := ob.clock.UntilTick(ob.interval())
		due := ob.clock.Now().Add(pause)
		if !ob.sleep(ctx, pause) {
			return
		}
		v, err := ob.poll(ctx, m)
		if ob.clock.Since(due) > stalledPoll {
			ob.locked(func() { m.stalled = ob.clock.Now() })
		}
		if wrong := ob.checkState(m, v); wrong == nil {
			wrongState = 0
		} else if wrongState++; wrongState == statePolls {
			ob.locked(func() { ob.violate(wrong.AsPolicy()) })
		}
		placementDue := polls%placementPolls == 0 || misplaced > 0
		if err == nil && v.Self.Master == "" && placementDue {
			if wrong, _ := ob.misplaced(ctx, m, v, false); wrong == nil { // the next poll reports a node that does not answer
				misplaced = 0
			} else if misplaced++; misplaced == placementPolls {
				ob.fail(ctx, wrong)
			}
		}
		switch timeouts := m.timeouts.Swap(0); {
		case err == nil || isSkip(err):
			silence = 0
		case client.IsTimeout(err):
			silence += time.Duration(timeouts) * replyTimeout
		default:
			silence += ob.interval()
		}
		if silence > hangLimit {
			ob.fail(ctx, record.Violated(record.Hang, record.NoAnswer, "%s: %v", m.name, err))
		}
	}
}

// checkState applies check.State to a server that detects failures as Redis does. v may be nil.
func (ob *observer) checkState(m *member, v *check.View) *record.Violation {
	coverage, known := ob.settings[plan.FullCoverage]
	if v == nil || !known || ob.Lacks().Has(feature.Bus) {
		return nil
	}
	return check.State(m.name, v, coverage == "yes")
}

// poll returns a node's view, after checking it and drawing conclusions from it.
func (ob *observer) poll(ctx context.Context, m *member) (*check.View, error) {
	m.polling.Lock(ctx) // so that views are observed in the order in which they were taken
	defer m.polling.Unlock()
	ob.mu.Lock()
	life, id, idle, orphaned := m.life, m.id, m.down || m.paused, m.seen.Orphaned()
	ob.mu.Unlock()
	if idle {
		return nil, skip(m.name + " is not running")
	}
	voted := ob.bus.LastVote(id)
	v, err := m.look(ctx, orphaned)
	ob.mu.Lock()
	defer ob.mu.Unlock()
	if m.life != life || m.paused {
		return nil, skip(m.name + " is not running")
	}
	if client.IsTimeout(err) {
		m.timeouts.Add(1)
	}
	if err != nil {
		return nil, err
	}
	v.Life = life
	if v.Self.ID == m.id {
		if !ob.Lacks().Has(feature.Bus) {
			ob.violate(check.Epochs(m.name, m.seen, v, voted))
			ob.violate(check.Rejoin(m.name, m.seen, v, ob.clock.Now().Add(m.skew), ob.timeout))
		}
		ob.observe(m, v)
	}
	return v, nil
}

// observe records the roles in a view. ob.mu is held.
func (ob *observer) observe(m *member, v *check.View) {
	before := m.seen
	m.seen, m.lane.View = v, v.Text
	ob.bus.Polled(m.name, v)
	for _, line := range v.Lines {
		failed := ob.byID(line.ID)
		if failed == nil || !line.Has("fail") {
			continue
		}
		ob.contested[failed.shard] = ob.clock.Now()
		if ob.faults == 0 {
			undisturbed := !ob.stopped && !ob.slowed && !ob.changed
			if undisturbed && !ob.machine.busySince(ob.clock.Now()) {
				ob.violate(record.Violated(record.Converges, "a node is flagged as failed without a fault", "%s by %s", failed.name, m.name))
			}
			ob.fault()
		}
	}
	if master := ob.byID(v.Self.Master); v.Self.Master != "" {
		change := record.Change{State: record.Replica, Of: "?"}
		if m.copied = true; master != nil {
			change.Of = master.name
			if master.shard != m.shard {
				wasMaster := before != nil && before.Self.Master == "" // it follows whichever node has taken its last slot
				if !wasMaster && ob.movesReplicas() && plan.Replicas(&ob.setup) <= ob.setup.Barrier {
					ob.violate(record.Violated(record.Converges, "a replica leaves a master that cannot spare it", "%s follows %s", m.name, master.name).AsPolicy())
				}
				m.shard, m.stale, ob.exposure.reshuffled = master.shard, true, true
			}
		}
		ob.show(m, change)
		m.asReplica, m.orphanedAt = v, cmp.Or(m.orphanedAt, v.Offset)
		if !v.Orphaned() {
			m.orphanedAt = 0
		}
	} else {
		defer ob.show(m, record.Change{State: record.Master, Epoch: v.Self.Epoch}) // promote needs the time of the change before
	}
	for shard := range ob.masters {
		_, anchor := plan.Share(&ob.setup, shard)
		line := v.Owner(anchor)
		if line == nil {
			continue
		}
		wasReplica := before != nil && before.Self.Master != ""
		// Other nodes may have seen a master that is gone before its own next poll. Their views can be old, so they only count once.
		if owner := ob.byID(line.ID); owner == m && wasReplica && ob.masters[shard] != m {
			ob.promote(shard, m, line.Epoch)
		} else if owner != nil && !ob.everMasters[owner] {
			ob.promote(shard, owner, line.Epoch)
		}
	}
}

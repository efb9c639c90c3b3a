package live

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/check"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
)

const (
	// pollInterval is the pause between two polls of a cluster of six nodes.
	pollInterval = 100 * time.Millisecond
	// placementPolls is how many polls of a master pass between two looks at its keys, and for how many in a row a key must be misplaced.
	placementPolls = 5
	// statePolls is for how many polls in a row a node's state must contradict its view.
	statePolls = 8
	// maxStretch is how many times its limit a wait may take in real time.
	maxStretch = 3
	// hangLimit is how long a node may fail to answer.
	hangLimit = 20 * time.Second
	// dataLimit is how long keys, routes or files may be wrong while all nodes agree.
	dataLimit = 6 * time.Second
	// stallLimit is how long writes may time out in a converged cluster that has had no fault.
	stallLimit = 2 * time.Second
)

func (c *cluster) interval() time.Duration {
	return pollInterval * time.Duration(1+len(c.members)/12)
}

// await polls until try finds nothing, and otherwise returns its last violation. While the reference is slow, a poll counts as one
// interval however long it takes, so the limit stretches on a busy machine. Beyond maxStretch the run is given up without a verdict.
func (c *cluster) await(ctx context.Context, limit time.Duration, try func() *record.Violation) error {
	began := time.Now()
	var lasted time.Duration // in which the nodes have agreed, and a check that needs no more has failed
	for spent, last := time.Duration(0), began; ; {
		v := try()
		took := c.interval()
		if !c.machine.busySince(last) {
			took = max(took, time.Since(last))
		}
		last, spent, lasted = time.Now(), spent+took, lasted+took
		grace := c.grace(v)
		if grace == forever {
			lasted = 0
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case v == nil:
			return nil
		case spent >= limit || lasted > grace:
			return v
		case time.Since(began) > maxStretch*limit:
			c.locked(func() { c.run.Starved, c.run.Awaited = true, v })
			c.abort()
		}
		c.sleep(ctx, c.interval())
	}
}

// grace returns how long a check may fail while all nodes agree. It is forever for the checks that wait for them to agree.
func (c *cluster) grace(v *record.Violation) time.Duration {
	switch {
	case v == nil:
	case slices.Contains([]record.Check{record.Placement, record.ReplicasSame, record.Routes, record.Saved}, v.Check):
		return dataLimit
	case v.Check == record.Detects:
		return check.ReportLife(c.timeout)
	}
	return forever
}

// monitor polls a node until the run ends.
func (c *cluster) monitor(ctx context.Context, m *member) {
	var silence time.Duration
	misplaced, wrongState := 0, 0
	for polls := 1; ; polls++ {
		began := time.Now()
		if !c.sleep(ctx, c.interval()) {
			return
		}
		v, err := c.poll(ctx, m)
		late := time.Since(began) - c.interval()
		if c.Reference && (err == nil || client.IsTimeout(err)) {
			c.machine.note(late)
		}
		if late > stalledPoll {
			c.locked(func() { m.stalled = time.Now() })
		}
		if wrong := c.checkState(m, v); wrong == nil {
			wrongState = 0
		} else if wrongState++; wrongState == statePolls {
			c.locked(func() { c.violate(wrong.AsPolicy()) })
		}
		if err == nil && v.Self.Master == "" && (polls%placementPolls == 0 || misplaced > 0) {
			if wrong, _ := c.misplaced(ctx, m, v, false); wrong == nil { // the next poll reports a node that does not answer
				misplaced = 0
			} else if misplaced++; misplaced == placementPolls {
				c.fail(ctx, wrong)
			}
		}
		switch {
		case err == nil || isSkip(err):
			silence = 0
		case client.IsTimeout(err):
			silence += replyTimeout
		default:
			silence += c.interval()
		}
		if silence > hangLimit {
			c.fail(ctx, record.Violated(record.Hang, "a node stops answering", "%s: %v", m.name, err))
		}
	}
}

// checkState applies check.State to a server that detects failures as Redis does. v may be nil.
func (c *cluster) checkState(m *member, v *check.View) *record.Violation {
	coverage, known := c.settings[plan.FullCoverage]
	if v == nil || !known || c.Lacks().Has(feature.Bus) {
		return nil
	}
	return check.State(m.name, v, coverage == "yes")
}

// poll returns a node's view, after checking it and drawing conclusions from it.
func (c *cluster) poll(ctx context.Context, m *member) (*check.View, error) {
	m.polling.Lock() // so that views are observed in the order in which they were taken
	defer m.polling.Unlock()
	c.mu.Lock()
	life, id, idle, orphaned := m.life, m.id, m.down || m.paused, m.seen.Orphaned()
	c.mu.Unlock()
	if idle {
		return nil, skip(m.name + " is not running")
	}
	voted := c.bus.LastVote(id)
	v, err := m.look(ctx, orphaned)
	c.mu.Lock()
	defer c.mu.Unlock()
	if m.life != life || m.paused {
		return nil, skip(m.name + " is not running")
	}
	if err != nil {
		return nil, err
	}
	v.Life = life
	if v.Self.ID == m.id {
		if !c.Lacks().Has(feature.Bus) {
			c.violate(check.Epochs(m.name, m.seen, v, voted))
			c.violate(check.Rejoin(m.name, m.seen, v, time.Now(), c.timeout))
		}
		c.observe(m, v)
	}
	return v, nil
}

// observe records the roles in a view. c.mu is held.
func (c *cluster) observe(m *member, v *check.View) {
	before := m.seen
	m.seen, m.lane.View = v, v.Text
	c.bus.Polled(m.name, v)
	for _, line := range v.Lines {
		failed := c.byID(line.ID)
		if failed == nil || !line.Has("fail") {
			continue
		}
		c.contested[failed.shard] = time.Now()
		if c.faults == 0 {
			if !c.stopped && !c.slowed && !c.changed && !c.machine.busySince(time.Now()) {
				c.violate(record.Violated(record.Converges, "a node is flagged as failed without a fault", "%s by %s", failed.name, m.name))
			}
			c.fault()
		}
	}
	if master := c.byID(v.Self.Master); v.Self.Master != "" {
		change := record.Change{State: record.Replica, Of: "?"}
		if m.copied = true; master != nil {
			change.Of = master.name
			if master.shard != m.shard {
				if c.movesReplicas() && plan.Replicas(&c.setup) <= c.setup.Barrier {
					c.violate(record.Violated(record.Converges, "a replica leaves a master that cannot spare it", "%s follows %s", m.name, master.name).AsPolicy())
				}
				m.shard, m.stale, c.exposure.reshuffled = master.shard, true, true
			}
		}
		c.show(m, change)
		m.asReplica, m.orphanedAt = v, cmp.Or(m.orphanedAt, v.Offset)
		if !v.Orphaned() {
			m.orphanedAt = 0
		}
	} else {
		defer c.show(m, record.Change{State: record.Master, Epoch: v.Self.Epoch}) // promote needs the time of the change before
	}
	for shard := range c.masters {
		_, anchor := plan.Share(&c.setup, shard)
		line := v.Owner(anchor)
		if line == nil {
			continue
		}
		// Other nodes may have seen a master that is gone before its own next poll. Their views can be old, so they only count once.
		if owner := c.byID(line.ID); owner == m && before != nil && before.Self.Master != "" && c.masters[shard] != m {
			c.promote(shard, m, line.Epoch)
		} else if owner != nil && !c.everMasters[owner] {
			c.promote(shard, owner, line.Epoch)
		}
	}
}

// show adds a change to a node's lane, if it is one. c.mu is held.
func (c *cluster) show(m *member, change record.Change) {
	if n := len(m.lane.Changes); n > 0 {
		if change.At = m.lane.Changes[n-1].At; change == m.lane.Changes[n-1] {
			return
		}
	}
	change.At, m.changed = c.now(), time.Now()
	m.lane.Changes = append(m.lane.Changes, change)
}

package live

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/target/feature"
)

const (
	// pollInterval is the pause between two polls of a cluster of six nodes.
	pollInterval = 100 * time.Millisecond
	// placementPolls is how many polls of a master pass between two looks at its keys, and for how many in a row a key must be misplaced.
	placementPolls = 5
	// maxStretch is how many times its limit a wait may take in real time.
	maxStretch = 3
	// hangLimit is how long a node may fail to answer.
	hangLimit = 20 * time.Second
	// dataLimit is how long keys may be misplaced or differ on a replica while all nodes agree.
	dataLimit = 6 * time.Second
	// stallLimit is how long writes may time out in a converged cluster that has had no fault.
	stallLimit = 2 * time.Second
)

func (c *cluster) interval() time.Duration {
	return pollInterval * time.Duration(1+len(c.members)/12)
}

// await polls until check finds nothing, and otherwise returns its last violation. While the reference is slow, a poll counts as one
// interval however long it takes, so the limit stretches on a busy machine. Beyond maxStretch the run is given up without a verdict.
func (c *cluster) await(ctx context.Context, limit time.Duration, check func() *record.Violation) error {
	began := time.Now()
	var wrongData time.Duration
	for spent, last := time.Duration(0), began; ; spent += c.interval() {
		v := check()
		if !c.machine.busySince(last) {
			spent += max(0, time.Since(last)-c.interval())
		}
		last = time.Now()
		if wrongData += c.interval(); v == nil || v.Check != record.Placement && v.Check != record.ReplicasSame {
			wrongData = 0
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case v == nil:
			return nil
		case spent >= limit || wrongData > dataLimit:
			return v
		case time.Since(began) > maxStretch*limit:
			c.locked(func() { c.run.Starved = true })
			c.abort()
		}
		c.sleep(ctx, c.interval())
	}
}

// monitor polls a node until the run ends.
func (c *cluster) monitor(ctx context.Context, m *member) {
	var silence time.Duration
	misplaced := 0
	for polls := 1; ; polls++ {
		began := time.Now()
		if !c.sleep(ctx, c.interval()) {
			return
		}
		v, err := c.poll(ctx, m)
		if c.Reference && (err == nil || client.IsTimeout(err)) {
			c.machine.note(time.Since(began) - c.interval())
		}
		if err == nil && v.self.Master == "" && (polls%placementPolls == 0 || misplaced > 0) {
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

// poll returns a node's view, after checking it and drawing conclusions from it.
func (c *cluster) poll(ctx context.Context, m *member) (*view, error) {
	m.polling.Lock() // so that views are observed in the order in which they were taken
	defer m.polling.Unlock()
	c.mu.Lock()
	life, id, idle := m.life, m.id, m.down || m.paused
	c.mu.Unlock()
	if idle {
		return nil, skip(m.name + " is not running")
	}
	voted := c.votes.lastVote(id)
	v, err := m.look(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	if m.life != life || m.paused {
		return nil, skip(m.name + " is not running")
	}
	if err != nil {
		return nil, err
	}
	v.life = life
	if v.self.Name == m.id {
		if !c.Lacks().Has(feature.Bus) {
			c.violate(checkEpochs(m.name, m.seen, v, voted))
		}
		c.observe(m, v)
	}
	return v, nil
}

// checkEpochs compares two views of one node. voted is an epoch in which the node had voted before the second was taken.
//
// Redis does not save an epoch that it has only seen in a packet, so the current epoch may fall in a restart, but not below a vote.
func checkEpochs(name string, before, now *view, voted uint64) *record.Violation {
	current, err := strconv.ParseUint(field(now.info, "cluster_current_epoch"), 10, 64)
	if err == nil && current < voted {
		return record.Violated(record.EpochsRise, "a node forgets an epoch in which it voted", "%s voted in %d and is at %d", name, voted, current)
	}
	if before == nil {
		return nil
	}
	if was, _ := strconv.ParseUint(field(before.info, "cluster_current_epoch"), 10, 64); err == nil && before.life == now.life && current < was {
		return record.Violated(record.EpochsRise, "the current epoch falls", "%s: from %d to %d", name, was, current)
	}
	if !before.self.Slots.Empty() && !now.self.Slots.Empty() && now.self.Epoch < before.self.Epoch {
		return record.Violated(record.EpochsRise, "the config epoch of a master falls", "%s: from %d to %d", name, before.self.Epoch, now.self.Epoch)
	}
	return nil
}

// observe records the roles in a view. c.mu is held.
func (c *cluster) observe(m *member, v *view) {
	before := m.seen
	m.seen, m.lane.View = v, v.text
	c.votes.polled(m.name, v)
	for _, line := range v.lines {
		if failed := c.byID(line.Name); failed != nil && c.faults == 0 && slices.Contains(line.Flags, "fail") {
			if !c.stopped && !c.slowed && !c.changed && !c.machine.busySince(time.Now()) {
				c.violate(record.Violated(record.Converges, "a node is flagged as failed without a fault", "%s by %s", failed.name, m.name))
			}
			c.fault()
		}
	}
	if master := c.byID(v.self.Master); v.self.Master != "" {
		change := record.Change{State: record.Replica, Of: "?"}
		if m.copied = true; master != nil {
			change.Of = master.name
			if master.shard != m.shard {
				m.shard, m.stale, c.exposure.reshuffled = master.shard, true, true
			}
		}
		c.show(m, change)
	} else {
		c.show(m, record.Change{State: record.Master, Epoch: v.self.Epoch})
	}
	for shard := range c.masters {
		_, anchor := plan.Share(&c.setup, shard)
		line := v.owner(anchor)
		if line == nil {
			continue
		}
		// Other nodes may have seen a master that is gone before its own next poll. Their views can be old, so they only count once.
		if owner := c.byID(line.Name); owner == m && before != nil && before.self.Master != "" && c.masters[shard] != m {
			c.promote(shard, m, line.Epoch)
		} else if owner != nil && !c.everMasters[owner] {
			c.promote(shard, owner, line.Epoch)
		}
	}
}

// promote records the new master of a shard. c.mu is held.
func (c *cluster) promote(shard int, m *member, epoch uint64) {
	coordinated := m.invited && c.faults == 0 && c.timeout >= plan.CalmTimeout*time.Millisecond
	// With a validity factor, a replica stands for election by itself only if it has reached its master since its start.
	vetted := c.setup.Validity > 0 && !c.forced && !c.exposure.reshuffled && !c.Lacks().Has(feature.Bus) && !m.server.refused[validityFactor]
	c.exposure.promoted(shard, coordinated, m.stale && !vetted)
	c.masters[shard].replaced = time.Now()
	c.masters[shard], c.everMasters[m], m.invited = m, true, false
	if coordinated {
		c.tokens["event:manual-failover"] = true
	} else {
		c.tokens["event:failover"] = true
	}
	if !c.unelected {
		c.violate(c.votes.checkWin(m.name, epoch, c.setup.Masters/2+1))
	}
}

// fault records a kill, a pause or a cut. c.mu is held.
func (c *cluster) fault() {
	c.faults++
	c.disturbed = true
	c.exposure.fault()
}

// show adds a change to a node's lane, if it is one. c.mu is held.
func (c *cluster) show(m *member, change record.Change) {
	if n := len(m.lane.Changes); n > 0 {
		if change.At = m.lane.Changes[n-1].At; change == m.lane.Changes[n-1] {
			return
		}
	}
	change.At = c.now()
	m.lane.Changes = append(m.lane.Changes, change)
}

package live

import (
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/check"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
)

// promote records the new master of a shard. c.mu is held.
func (c *cluster) promote(shard int, m *member, epoch uint64) {
	coordinated := m.invited && c.faults == 0 && c.timeout >= plan.CalmTimeout*time.Millisecond
	// With a validity factor, a replica stands for election by itself only if it has reached its master since its start.
	vetted := c.setup.Validity > 0 && !c.forced && !c.exposure.reshuffled && !c.Lacks().Has(feature.Bus) && !m.server.refused[validityFactor]
	c.violate(c.checkPromotion(m))
	c.exposure.promoted(shard, coordinated, m.stale && !vetted)
	c.masters[shard].replaced = time.Now()
	c.masters[shard], c.everMasters[m], m.invited = m, true, false
	if coordinated {
		c.tokens["event:manual-failover"] = true
	} else {
		c.tokens["event:failover"] = true
	}
	if !c.unelected {
		c.violate(c.bus.Win(m.name, epoch, c.setup.Masters/2+1))
	}
}

// askedFor is how long CLUSTER FAILOVER may take effect, with pauses of the node and late votes.
const askedFor = 15 * time.Second

// checkPromotion collects what is certain about a replica that has just become a master by itself. c.mu is held.
func (c *cluster) checkPromotion(m *member) *record.Violation {
	last := m.asReplica
	if last == nil || time.Since(m.asked) < askedFor || c.unelected {
		return nil
	}
	p := check.Promotion{Name: m.name, Barred: c.settings[plan.NoFailover] == "yes", Offset: last.Offset, Rivals: map[string]uint64{}}
	old := c.byID(last.Self.Master)
	if old == nil {
		return p.Check()
	}
	period, err := strconv.Atoi(c.settings[plan.PingPeriod])
	if since, silent := c.net.silentSince(m.index, old.index); silent && err == nil && !m.server.refused[validityFactor] {
		// A node takes its last read, or its last change of master, for its last contact.
		p.CutOff = last.Asked.Sub(later(since, later(m.changed, m.stalled)))
		p.MaxAge = check.MaxAge(c.timeout, time.Duration(period)*time.Second, c.setup.Validity)
	}
	if c.beheaded != old || c.faults != 1 || c.fairSince.IsZero() {
		return p.Check()
	}
	for _, rival := range c.members {
		sibling := rival != m && rival.asReplica != nil && rival.asReplica.Self.Master == old.id
		if sibling && rival.stalled.Before(c.fairSince) && !c.bus.AskedBefore(rival.name, m.name, c.fairSince) {
			p.Rivals[rival.name] = rival.orphanedAt
		}
	}
	return p.Check()
}

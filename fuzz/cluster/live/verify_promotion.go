package live

import (
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
)

// promote records the new master of a shard. ob.mu is held.
func (ob *observer) promote(shard int, m *member, epoch uint64) {
	coordinated := m.invited && ob.faults == 0 && (ob.timeout >= calmTimeout || plan.Light(&ob.setup))
	// With a validity factor, a replica stands for election by itself only if it has reached its master since its start.
	checksValidity := ob.setup.Validity > 0 && !ob.forced
	vetted := checksValidity && !ob.exposure.reshuffled && !ob.Lacks().Has(feature.Bus) && !m.server.refused[validityFactor]
	ob.violate(ob.checkPromotion(m))
	ob.exposure.promoted(shard, coordinated, m.stale && !vetted)
	ob.round.Failovers++
	if m.invited {
		ob.round.Manual++
	}
	ob.masters[shard].replaced = ob.clock.Now()
	ob.masters[shard], ob.everMasters[m], m.invited = m, true, false
	if coordinated {
		ob.tokens["event:manual-failover"] = true
	} else {
		ob.tokens["event:failover"] = true
	}
	if !ob.unelected {
		ob.violate(ob.bus.Win(m.name, epoch, ob.setup.Masters/2+1))
	}
}

// askedFor is how long CLUSTER FAILOVER may take effect, with pauses of the node and late votes.
const askedFor = 15 * time.Second

// checkPromotion collects what is certain about a replica that has just become a master by itself. ob.mu is held.
func (ob *observer) checkPromotion(m *member) *record.Violation {
	last := m.asReplica
	if last == nil || ob.clock.Since(m.asked) < askedFor || ob.unelected {
		return nil
	}
	p := check.Promotion{Name: m.name, Barred: ob.settings[plan.NoFailover] == "yes", Offset: last.Offset, Rivals: map[string]uint64{}}
	old := ob.byID(last.Self.Master)
	if old == nil {
		return p.Check()
	}
	period, err := strconv.Atoi(ob.settings[plan.PingPeriod])
	if since, silent := ob.net.silentSince(m.index, old.index); silent && err == nil && !m.server.refused[validityFactor] {
		// A node counts its last read, or its last change of master, as its last contact.
		p.CutOff = last.Asked.Sub(later(since, later(m.changed, m.stalled)))
		p.MaxAge = check.MaxAge(ob.timeout, time.Duration(period)*time.Second, ob.setup.Validity)
	}
	if ob.beheaded != old || ob.faults != 1 || ob.fairSince.IsZero() {
		return p.Check()
	}
	for _, rival := range ob.members {
		sibling := rival != m && rival.asReplica != nil && rival.asReplica.Self.Master == old.id
		if sibling && rival.stalled.Before(ob.fairSince) && !ob.bus.AskedBefore(rival.name, m.name, ob.fairSince) {
			p.Rivals[rival.name] = rival.orphanedAt
		}
	}
	return p.Check()
}

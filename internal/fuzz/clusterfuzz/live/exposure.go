package live

import (
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/history"
)

// exposure derives what Redis promises for each slot from what has happened to the cluster. It goes by what was observed and not by the
// schedule alone, because a busy machine causes failovers of its own. Every doubt lowers the promise.
type exposure struct {
	shards []shardExposure
	// reshuffled is set once a node has changed its shard. WAIT then no longer knows what "all replicas" are.
	reshuffled bool
	// migrated has the slots that a migration was started for. The value is true if a fault or a failover has overlapped it.
	migrated map[uint16]bool
	// byKey are those of them that were migrated key by key.
	byKey []uint16
	// unsettled are the migrated slots that the cluster has not converged on since.
	unsettled []uint16
	// handoffs are the times of manual failovers and atomic migrations. The last one may be open, with To at forever.
	handoffs []history.Span
}

type shardExposure struct {
	// promotions counts all changes of master, and failovers those that were not coordinated with the old master.
	promotions, failovers int
	// switching is set from a coordinated promotion until the cluster has converged.
	switching bool
	// amnesia is set once a node that may have lost its data has been the master.
	amnesia bool
}

const forever = time.Duration(1<<63 - 1)

// promoted records a new master. stale says that it has restarted or changed its shard since it was last known to be in sync.
func (e *exposure) promoted(shard int, coordinated, stale bool) {
	s := &e.shards[shard]
	s.promotions++
	s.amnesia = s.amnesia || stale && !coordinated
	if s.switching = s.switching || coordinated; !coordinated {
		s.failovers++
	}
	e.disturbMigrations()
}

// fault records that a node was killed, paused or cut off. A handoff that is under way can lose writes then.
func (e *exposure) fault() {
	for i := range e.shards {
		if s := &e.shards[i]; s.switching {
			s.switching = false
			s.failovers++
		}
	}
	e.disturbMigrations()
}

func (e *exposure) migrating(lo, hi uint16) {
	for s := lo; s <= hi; s++ {
		if _, known := e.migrated[s]; !known {
			e.migrated[s] = false
		}
		e.unsettled = append(e.unsettled, s)
	}
}

func (e *exposure) disturbMigrations() {
	for _, s := range e.unsettled {
		e.migrated[s] = true
	}
}

func (e *exposure) beginHandoff(at time.Duration) {
	if n := len(e.handoffs); n == 0 || e.handoffs[n-1].To != forever {
		e.handoffs = append(e.handoffs, history.Span{From: at, To: forever})
	}
}

// converged records that all nodes agree and all replicas are in sync.
func (e *exposure) converged(at time.Duration) {
	e.unsettled = nil
	for i := range e.shards {
		e.shards[i].switching = false
	}
	if n := len(e.handoffs); n > 0 {
		e.handoffs[n-1].To = min(e.handoffs[n-1].To, at)
	}
}

// level returns the promise for a slot that started in a shard.
func (e *exposure) level(slot uint16, shard int) history.Level {
	disturbed, moved := e.migrated[slot]
	if !moved && !e.reshuffled {
		return e.shards[shard].level()
	}
	if disturbed {
		return history.Intact
	}
	for _, s := range e.shards { // the slot or its nodes may have been in any of them
		if s.level() != history.Linearizable {
			return history.Intact
		}
	}
	return history.Linearizable
}

func (s shardExposure) level() history.Level {
	switch {
	case s.amnesia:
		return history.Intact
	case s.failovers == 0:
		return history.Linearizable
	case s.promotions == 1:
		return history.KeepsPrefix
	}
	return history.KeepsConfirmed
}

// unsafe reports whether a slot may have keys on nodes that do not own it. Redis does not replicate the state of a migration, so a
// failover can strand keys, also if it comes after the migration and promotes a replica that has not seen them leave.
func (e *exposure) unsafe(slot uint16) bool {
	_, moved := e.migrated[slot]
	return moved && e.level(slot, 0) == history.Intact
}

// stranded reports whether an interrupted migration may have left keys behind. An atomic one must trim them.
func (e *exposure) stranded() bool { return slices.ContainsFunc(e.byKey, e.unsafe) }

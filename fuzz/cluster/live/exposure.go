package live

import (
	"maps"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/cluster/history"
	"github.com/slotdiff/slotdiff/slot"
)

// exposure derives what Redis promises for each slot from what has happened to the cluster. It goes by what was observed and not by the
// schedule alone, because a busy machine causes failovers of its own. Every doubt lowers the promise until the end of the round.
type exposure struct {
	shards []shardExposure
	// reshuffled is set once a node has changed its shard. WAIT then no longer knows what "all replicas" are.
	reshuffled bool
	// migrated has the slots that a migration was started for. The value is true if a fault or a failover has overlapped it.
	migrated map[uint16]bool
	// homes has the shard of each slot whose migration has ended in an earlier round.
	homes map[uint16]int
	// byKey are the slots that were ever migrated key by key, and seized those that have lost their keys in this round.
	byKey, seized []uint16
	// exported has the node that was the source of a slot's last atomic migration.
	exported map[uint16]int
	// changes counts the promotions and faults.
	changes int
	// unsettled are the migrated slots that the cluster has not converged on since.
	unsettled []uint16
	// handoffs are the times of manual failovers and atomic migrations. The last one may be open, with To at forever.
	handoffs []history.Span
}

type shardExposure struct {
	// promotions counts all changes of master, and failovers those that were not coordinated with the old master.
	promotions, failovers int
	// switching is set while an old master has yet to learn that it was replaced, which is safe only if no fault hinders it.
	switching bool
	// amnesia is set once a node that may have lost its data has been the master.
	amnesia bool
}

func newExposure(shards int) exposure {
	return exposure{shards: make([]shardExposure, shards), migrated: map[uint16]bool{}, homes: map[uint16]int{}, exported: map[uint16]int{}}
}

const forever = time.Duration(1<<63 - 1)

// promoted records a new master. stale says that it has restarted or changed its shard since it was last known to be in sync.
func (e *exposure) promoted(shard int, coordinated, stale bool) {
	s := &e.shards[shard]
	e.changes++
	s.promotions++
	s.amnesia = s.amnesia || stale && !coordinated
	if s.switching = s.switching || coordinated; !coordinated {
		s.failovers++
	}
	e.disturbMigrations()
}

// fault records that a node was killed, paused or cut off. A handoff that is under way can lose writes then.
func (e *exposure) fault() {
	e.changes++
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

// restore renews all promises once every replica has its master's data. home returns the shard that a slot is in. A slot that may have
// stranded keys stays unsafe.
func (e *exposure) restore(home func(uint16) int) {
	unsafe := e.unsafeSlots()
	for s := range e.migrated {
		e.homes[s] = home(s)
	}
	clear(e.migrated)
	for s := range unsafe.All() {
		e.migrated[s] = true
	}
	clear(e.shards)
	e.seized = nil
}

// level returns the promise for the keys of a slot that started in a shard.
func (e *exposure) level(slot uint16, shard int) history.Level {
	if slices.Contains(e.seized, slot) {
		return history.Intact
	}
	return e.levelAfterFaults(slot, shard)
}

// home returns the shard that a slot was in when the round began.
func (e *exposure) home(slot uint16, first int) int {
	if shard, moved := e.homes[slot]; moved {
		return shard
	}
	return first
}

func (e *exposure) levelAfterFaults(slot uint16, shard int) history.Level {
	if _, moved := e.homes[slot]; moved && e.amnesia() { // a node may have come back with the keys that it once had
		return history.Intact
	}
	disturbed, moving := e.migrated[slot]
	if !moving && !e.reshuffled {
		return e.shards[e.home(slot, shard)].level()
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

func (e *exposure) amnesia() bool {
	return slices.ContainsFunc(e.shards, func(s shardExposure) bool { return s.amnesia })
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
	_, moving := e.migrated[slot]
	_, moved := e.homes[slot]
	return (moving || moved) && e.levelAfterFaults(slot, 0) == history.Intact
}

func (e *exposure) unsafeSlots() (slots slot.Set) {
	for _, s := range slices.Concat(slices.Collect(maps.Keys(e.migrated)), slices.Collect(maps.Keys(e.homes))) {
		if e.unsafe(s) {
			slots.Add(s)
		}
	}
	return slots
}

// abandonedExport reports whether a node was the source of an atomic migration that a fault has overlapped.
func (e *exposure) abandonedExport(node int) bool {
	for s, source := range e.exported {
		if source == node && e.migrated[s] {
			return true
		}
	}
	return false
}

// stranded reports whether an interrupted migration may have left keys behind. An atomic one must trim them.
func (e *exposure) stranded() bool { return slices.ContainsFunc(e.byKey, e.unsafe) }

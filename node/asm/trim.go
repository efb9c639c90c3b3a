package asm

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/slot"
)

// trimmer holds the slots whose keys must be deleted: they now belong to another node, or came from a failed import.
type trimmer struct {
	pending []slot.Set // waiting for writes to be unpaused
	active  []slot.Set // deleted key by key; the first is in progress
	method  trimMethod
	delay   int64 // per key, in microseconds; a negative value suspends trimming
	stats   TrimStats
	waits   bool // the deferral has been logged
}

// trimMethod is how keys are deleted, as set by DEBUG ASM-TRIM-METHOD.
type trimMethod uint8

const (
	trimDefault trimMethod = iota
	trimNone
	trimBackground
	trimActive
)

var trimMethods = map[string]trimMethod{"default": trimDefault, "none": trimNone, "bg": trimBackground, "active": trimActive}

// TrimStats holds the active trim counters of CLUSTER INFO.
type TrimStats struct {
	Running                       int
	Keys, Trimmed                 int // of the current or last job
	Started, Completed, Cancelled int
}

// TrimStats returns the counters.
func (m *Manager) TrimStats() TrimStats {
	s := m.trim.stats
	s.Running = len(m.trim.active)
	return s
}

// SetTrimMethod implements DEBUG ASM-TRIM-METHOD. ok is false for an unknown method. stale is true if trimming was off until now, so that
// the keys in other nodes' slots must be deleted at once.
func (m *Manager) SetTrimMethod(name string, delay int64) (stale, ok bool) {
	method, ok := trimMethods[strings.ToLower(name)]
	if !ok {
		return false, false
	}
	stale = m.trim.method == trimNone && method != trimNone
	m.trim.method, m.trim.delay = method, delay
	m.logf(false, "ASM trim method was set=%s, active_trim_delay=%d", name, delay)
	return stale, true
}

// Schedule deletes the keys of slots as soon as that is allowed. Mirrors asmTrimJobSchedule.
func (m *Manager) Schedule(slots *slot.Set) { m.trim.pending = append(m.trim.pending, *slots) }

// Trimming reports whether a trim is pending or active for any of the slots.
func (m *Manager) Trimming(slots *slot.Set) bool {
	of := func(job slot.Set) bool { return job.Intersects(slots) }
	return slices.ContainsFunc(m.trim.pending, of) || slices.ContainsFunc(m.trim.active, of)
}

// TrimSlots returns the slots for which a trim is pending or active.
func (m *Manager) TrimSlots() (s slot.Set) {
	for _, jobs := range [][]slot.Set{m.trim.pending, m.trim.active} {
		for _, job := range jobs {
			s = s.Union(&job)
		}
	}
	return s
}

// AnyTrim reports whether any trim is pending or active.
func (m *Manager) AnyTrim() bool { return len(m.trim.pending)+len(m.trim.active) > 0 }

// startTrims starts the pending trims, unless writes are paused and nothing may change. Mirrors asmTrimJobProcessPending.
func (m *Manager) startTrims() {
	t := &m.trim
	if len(t.pending) == 0 || t.method == trimNone {
		return
	}
	if m.node.Replica() { // its master decides what to trim
		for _, s := range t.pending {
			m.logf(false, "Cancelling the pending trim job for slots: %s", RangeText(&s))
		}
		t.pending = nil
		return
	}
	if m.node.Paused() {
		if !t.waits {
			m.logf(false, "Trim job is deferred since pause action is in effect.")
		}
		t.waits = true
		return
	}
	t.waits = false
	for _, s := range t.pending {
		m.Trim(&s)
		m.do(PropagateTrim{s})
	}
	t.pending = nil
}

// Trim deletes the keys of slots, or begins to. Mirrors asmTrimSlots.
func (m *Manager) Trim(slots *slot.Set) {
	t := &m.trim
	switch {
	case t.method == trimNone:
		return
	case t.method == trimActive, m.node.Tracked(): // tracking clients need an invalidation per key
		t.active = append(t.active, *slots)
		m.logf(false, "Active trim scheduled for slots: %s", RangeText(slots))
		if len(t.active) == 1 {
			m.startActive()
		}
	default:
		m.logf(false, "Background trim started for slots: %s to trim %d keys.", RangeText(slots), m.node.Keys(slots))
		m.do(Trim{*slots})
	}
}

// startActive mirrors asmActiveTrimStart.
func (m *Manager) startActive() {
	t := &m.trim
	t.stats.Started++
	t.stats.Keys, t.stats.Trimmed = m.node.Keys(&t.active[0]), 0
	m.logf(false, "Active trim initiated for slots: %s, to trim %d keys.", RangeText(&t.active[0]), t.stats.Keys)
}

// TrimNext returns the slots of the active trim, or nil, and the delay per key in microseconds. Mirrors the beginning of
// asmActiveTrimCycle.
func (m *Manager) TrimNext() (slots *slot.Set, delay int64) {
	t := &m.trim
	if t.delay < 0 || len(t.active) == 0 {
		return nil, 0
	}
	if m.node.Paused() {
		if !t.waits {
			m.logf(false, "Active trim cycle is blocked since pause action is in effect.")
		}
		t.waits = true
		return nil, 0
	}
	if t.waits {
		m.logf(false, "Active trim cycle is unblocked.")
	}
	t.waits = false
	return &t.active[0], t.delay
}

// Trimmed reports how many keys of the active trim were deleted, and whether they were the last.
func (m *Manager) Trimmed(keys int, all bool) {
	t := &m.trim
	t.stats.Trimmed += keys
	if !all {
		return
	}
	m.endActive()
	if len(t.active) > 0 {
		m.startActive()
	}
}

// endActive mirrors asmActiveTrimEnd.
func (m *Manager) endActive() {
	t := &m.trim
	m.logf(false, "Active trim completed for slots: %s, %d keys trimmed.", RangeText(&t.active[0]), t.stats.Trimmed)
	t.active = slices.Delete(t.active, 0, 1)
	t.stats.Completed++
}

// CancelTrims cancels all trims, after the keyspace was flushed. Mirrors asmCancelTrimJobs.
func (m *Manager) CancelTrims() {
	t := &m.trim
	for _, s := range t.pending {
		m.logf(false, "Cancelling the pending trim job for slots: %s", RangeText(&s))
	}
	t.pending = nil
	if len(t.active) > 0 {
		m.logf(false, "Cancelling all active trim jobs")
		t.stats.Cancelled += len(t.active)
		m.endActive()
		t.active = nil
	}
}

// trimForeign schedules a trim of those of the slots that this master does not own. Mirrors asmTrimSlotsIfNotOwned.
func (m *Manager) trimForeign(slots *slot.Set) {
	if m.node.Replica() {
		return
	}
	var foreign slot.Set
	for s := range slots.All() {
		one := rangeOf(s, s)
		if m.node.Owner(s) != m.node.ID() && m.node.Keys(&one) > 0 && !m.Trimming(&one) {
			foreign.Add(s)
		}
	}
	if foreign.Empty() {
		return
	}
	m.logf(false, "Detected keys in slots that do not belong to this node. Scheduling trim for %d keys in slots: %s",
		m.node.Keys(&foreign), RangeText(&foreign))
	m.Schedule(&foreign)
}

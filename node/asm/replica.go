package asm

import (
	"strings"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// serialize formats a task for replicas: id, source, destination, operation, state and slots, separated by colons. Mirrors
// asmTaskSerialize.
func (t *Task) serialize() string {
	return strings.Join([]string{t.ID, t.Source.String(), t.Dest.String(), t.Operation(), t.State.String(), t.SlotText()}, ":")
}

// parseTask reads what serialize writes; more fields may follow. Mirrors asmTaskDeserialize.
func parseTask(text string) (*Task, bool) {
	f := strings.Split(text, ":")
	if len(f) < 6 || f[0] == "" || len(f[1]) != bus.IDLen || len(f[2]) != bus.IDLen {
		return nil, false
	}
	t := &Task{ID: f[0], Source: bus.IDFrom(f[1]), Dest: bus.IDFrom(f[2]), Created: -1, Started: -1, Ended: -1}
	switch strings.ToLower(f[3]) {
	case "import":
		t.Import = true
	case "migrate":
	default:
		return nil, false
	}
	t.State, _ = parseState(f[4])
	slots, err := slot.Parse(strings.ReplaceAll(f[5], " ", ","))
	if err != nil || slots.Empty() || strings.Count(f[5], "-") != strings.Count(f[5], " ")+1 { // every range has both ends
		return nil, false
	}
	t.Slots = slots
	return t, true
}

// MasterTask records the serialized task of this replica's master; "" means that it has none. It returns false for malformed text. Mirrors
// asmReplicaHandleMasterTask.
func (m *Manager) MasterTask(text string) bool {
	if !m.node.Replica() {
		return false
	}
	if m.master != nil && !m.master.Import {
		m.master = nil
	}
	if text == "" {
		if t := m.master; t != nil && !t.over() {
			t.State = Completed
			for s := range t.Slots.All() {
				if m.node.Owner(s) != t.Dest {
					t.State = Failed
				}
			}
		}
		return true
	}
	t, ok := parseTask(text)
	if ok {
		m.master = t
	}
	return ok
}

// ActiveTask returns the serialized task for a replica's full sync, or "" if there is none that it must know of. Mirrors
// asmDumpActiveImportTask.
func (m *Manager) ActiveTask() string {
	t := m.task
	if m.node.Replica() {
		t = m.master
	}
	if t == nil || t.State == None || t.State == Failed || t.State == Completed {
		return ""
	}
	return t.serialize()
}

// Promoted reports that this replica has become a master, and cleans up after the old master's task. Mirrors asmFinalizeMasterTask.
func (m *Manager) Promoted(now int64) {
	m.now = now
	t := m.master
	if t == nil {
		return
	}
	m.master = nil
	if t.Import && !t.over() {
		m.logf(true, "Import task %s from old master failed: slots=%s", t.ID, t.SlotText())
		t.State = Failed
		m.notifyReplicas(t)
	}
	if t.Import == (t.State == Failed) {
		m.trimForeign(&t.Slots)
	}
}

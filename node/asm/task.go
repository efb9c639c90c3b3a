package asm

import (
	"strconv"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Task is one migration, as one of its two nodes sees it.
type Task struct {
	ID           string // chosen by the destination; Redis and this node use 40 hex digits
	Slots        slot.Set
	Source, Dest bus.ID
	Import       bool // this node is the destination
	State        State
	Error        string // the last failure, if any
	Retries      int64
	// These times are in ms, and -1 until they are reached.
	Created, Started, Ended int64

	snapshot State // of the snapshot channel
	paused   int64 // when writes were paused, ms

	importing importSide
	migrating migrateSide
}

// SlotText is the slots as ranges, "0-100 200-200".
func (t *Task) SlotText() string { return RangeText(&t.Slots) }

// RangeText prints slots as ranges that always have two ends. Mirrors slotRangeArrayToString.
func RangeText(s *slot.Set) string {
	var b []byte
	for lo, hi := range s.Ranges() {
		if len(b) > 0 {
			b = append(b, ' ')
		}
		b = strconv.AppendUint(b, uint64(lo), 10)
		b = append(b, '-')
		b = strconv.AppendUint(b, uint64(hi), 10)
	}
	return string(b)
}

// Operation returns this node's side of the task, as the status names it.
func (t *Task) Operation() string {
	if t.Import {
		return "import"
	}
	return "migrate"
}

// title returns the prefix of log lines about the task.
func (t *Task) title() string {
	if t.Import {
		return "Import task " + t.ID
	}
	return "Migrate task " + t.ID
}

// WritePause returns how long the migration paused writes, in ms. It is 0 if it did not, or has not finished.
func (t *Task) WritePause() int64 {
	if !t.Import && t.State == Completed {
		return t.Ended - t.paused
	}
	return 0
}

// over reports whether the task is in a final state.
func (t *Task) over() bool { return t.State == Failed || t.State == Canceled || t.State == Completed }

// reset prepares the task for another attempt. Mirrors asmTaskReset.
func (t *Task) reset() {
	t.State, t.snapshot, t.paused = None, None, 0
	t.importing, t.migrating = importSide{}, migrateSide{}
}

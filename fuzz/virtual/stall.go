package virtual

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// This file decides when a server that does not end its turn in virtual time counts as stalled or as hanging. All fuzzers follow this rule.

// ErrStalled says that a server did not yield in time. The server may hang, or wait in a way that the library does not intercept.
var ErrStalled = errors.New("a server does not end its turn")

// StallError is [ErrStalled] for a known node.
type StallError struct {
	Node *Node
	// Loops is set if the process has used the processor all that time, and was not waiting for the clock.
	Loops bool
}

func (e *StallError) Error() string { return ErrStalled.Error() }

func (e *StallError) Unwrap() error { return ErrStalled }

// Halted returns the violation of a server that has stopped with err. A busy loop is a hang, because neither the machine's load nor the library
// explains it. Anything else is a [failure.Stall]. If a run seeks a hang or a stall, either counts as the sought failure, because a saved input may
// carry either name.
func Halted(err error, sought failure.Signature) *record.Violation {
	v := record.Violated(record.Turns, "a node stalls in virtual time", "%v", err).AsTimeout()
	if stall, ok := errors.AsType[*StallError](err); ok {
		v.Detail, v.Loops = stall.Node.name+" does not end its turn", stall.Loops
	}
	if sought == failure.Hang || v.Loops && sought != failure.Stall {
		v.Check, v.Cause = record.Hang, record.NoAnswer
	}
	return v
}

// busyFactor is the factor by which a wait may exceed its limit while the machine's load holds the process up.
const busyFactor = 12

// slowTurn tracks a turn that has lasted longer than one slice of real time. The process is sampled at the end of each slice.
type slowTurn struct {
	limit time.Duration
	// took is the total time of the turn's slices. asleep is the time of the slices in which the process was neither running nor waiting for a
	// processor or the disk.
	took, asleep time.Duration
	// starved is the time since the process has last used the processor.
	starved time.Duration
	// first and last are the processor time of the process at the end of the first slice and of the latest.
	first, last time.Duration
	// readClock is the process's processor time when it was last known to read the virtual clock, which stands still during a turn.
	readClock time.Duration
}

// note adds a slice. u is the usage of the process at the end of that slice.
func (t *slowTurn) note(u usage) {
	if t.took == 0 {
		t.first, t.readClock = u.used, u.used
	}
	if u.used > t.last {
		t.starved = 0
	}
	t.took, t.starved, t.last = t.took+realSlice, t.starved+realSlice, u.used
	if !u.heldUp {
		t.asleep += realSlice
	}
}

// ruling says whether the turn is given up as a stall, and whether the process is in a busy loop. The time that a process waits for a busy machine
// does not count, so the load does not change the ruling. Only a process that gets no time at all is given up, after busyFactor times the limit.
func (t *slowTurn) ruling() (stalls, loops bool) {
	used := t.last - t.first
	if t.took >= t.limit && used >= t.limit/2 {
		waitsForClock := t.last-t.readClock < used/2
		return true, !waitsForClock
	}
	return t.asleep >= t.limit || t.starved >= busyFactor*t.limit, false
}

// usage is what a process takes from the machine.
type usage struct {
	// used is the processor time of all its threads.
	used time.Duration
	// heldUp is set if one of the threads is running, or is waiting for a processor or the disk.
	heldUp bool
}

// usageOf is zero for a process that /proc does not show.
func usageOf(pid int) (u usage) {
	// These are the indexes of the fields of a stat file, counted after the name. The file's times are in ticks, whose length is the same on all
	// architectures.
	const (
		state, userTime, systemTime = 0, 11, 12
		tick                        = 10 * time.Millisecond
	)
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid)) // the pattern is valid
	for _, file := range threads {
		text, _ := os.ReadFile(file) // the thread may have ended
		fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:])
		if len(fields) <= systemTime {
			continue
		}
		u.heldUp = u.heldUp || bytes.ContainsAny(fields[state], "RD")
		for _, field := range fields[userTime : systemTime+1] {
			ticks, _ := strconv.Atoi(string(field)) // the kernel writes a number
			u.used += time.Duration(ticks) * tick
		}
	}
	return u
}

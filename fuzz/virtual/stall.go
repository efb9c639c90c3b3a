package virtual

import (
	"errors"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/clock"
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

// unseenFactor is how many times the limit of a turn a wait may take in real time, if the process that it waits for is not known yet, or no longer.
const unseenFactor = 12

// slowTurn tracks a turn that has lasted longer than one slice of real time.
type slowTurn struct {
	limit time.Duration
	watch clock.Stopwatch
	end   clock.Deadline
	// readClock is the process's processor time in this turn when it was last known to read the virtual clock, which stands still during a turn.
	readClock time.Duration
}

func newSlowTurn(pid int, limit time.Duration) *slowTurn {
	meter := clock.NewMeter(func() []int { return []int{pid} })
	watch := meter.Start() // it reads the meter, so that earlier turns do not count
	return &slowTurn{limit: limit, watch: watch, end: meter.In(limit)}
}

// noteClockRead is called when the process says that it keeps reading the clock. A nil slowTurn ignores that.
func (t *slowTurn) noteClockRead() {
	if t != nil {
		t.readClock = t.watch.Used()
	}
}

// loops reports whether a process that has missed the limit is in a busy loop. It is not if it has mostly slept, or has waited for the clock.
func (t *slowTurn) loops() bool {
	used := t.watch.Used()
	waitsForClock := used-t.readClock < used/2
	return used >= t.limit/2 && !waitsForClock
}

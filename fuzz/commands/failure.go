package commands

import (
	"context"
	"errors"
	"fmt"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/crash"
)

// errDiedLater is why a set-up failed where a side died of what was played before it: it answered all of that, and fell when its
// connections were closed, or it was given the time to.
var errDiedLater = errors.New("it died late")

// died tells of a side that has died since its stream was over: a set-up would start it again and nobody would know.
func (e *Engine) died() error {
	if e.lastSent == nil {
		return nil
	}
	for _, s := range e.bed.sides {
		if s.node == nil {
			continue
		}
		if err := client.Ended(s.node); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return nil
}

// setUpFailed makes a failed set-up fatal only if the sides are well. One that died is a candidate, which the next to hand
// over candidates takes along; both sides are started again by the next set-up.
func (e *Engine) setUpFailed(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	for i, s := range e.bed.sides {
		if s.node != nil {
			if alive := s.alive(); alive != nil {
				err = fmt.Errorf("%w; %s: %s", err, s.name, failureReason(alive))
				if errors.Is(alive, client.ErrEnded) && e.lastSent != nil {
					err = fmt.Errorf("%w: %w", err, errDiedLater)
					e.queueLateFailure(i, failureReason(alive))
				}
			}
		}
		s.stop()
	}
	return fmt.Errorf("fuzz commands: set-up: %w", err)
}

// queueLateFailure makes a candidate of the end of what was played before a side died.
func (e *Engine) queueLateFailure(side int, why string) {
	topo, ops := e.lastSent()
	e.lastSent = nil
	note := fmt.Sprintf("%s: %s", e.bed.sides[side].name, why)
	e.queued = append(e.queued, triage.Candidate{
		Case: caseOf(topo, ops[max(0, len(ops)-maxTail):], note, 0), Kind: faultKinds[faultCrash][side], Note: note,
	})
}

// loggedReports makes a candidate of the stream that was just sent for each side that has logged a crash report and kept running.
// The report does not say which command caused it, so the case has them all.
func (e *Engine) loggedReports() (found []triage.Candidate) {
	for i, s := range e.bed.sides {
		if r := crash.Survived(s.node); r != nil {
			topo, ops := e.lastSent()
			note := fmt.Sprintf("%s: logged %s", s.name, r.Key())
			found = append(found, triage.Candidate{Case: caseOf(topo, ops, note, 0), Kind: faultKinds[faultInvariant][i], Note: note})
		}
	}
	return found
}

package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cluster/internal/live"
	"github.com/slotdiff/slotdiff/fuzz/cluster/internal/plan"
	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/base/clock"
	"github.com/slotdiff/slotdiff/internal/harness/checks"
)

// This file chooses between real and virtual time.

// chooseMeans decides what the drawn schedules may use, or on which clock the user's schedule runs.
func (e *Engine) chooseMeans(ctx context.Context, env campaign.Env) error {
	choice, given := clock.Chosen(ctx), e.opts.Schedule
	isOld := env.Baseline.Predates().Has(checks.Storms)
	e.means.Addresses = !isOld && !slices.ContainsFunc(e.servers(), func(s *live.Server) bool { return !s.CanMove() })
	switch {
	case choice == clock.Real, choice == "" && given != nil && given.Engine != plan.Virtual:
		return nil
	case choice == "" && given == nil && isOld:
		e.LeftOut = append(e.LeftOut, clock.LeftOut+"the baseline predates it, as it does new addresses and the check \"applies\"")
		return nil
	}
	why := e.enableTurns(ctx, given == nil && choice == "")
	switch {
	case why == nil:
		e.means.Virtual = true
	case choice == clock.Virtual:
		return cmp.Or(ctx.Err(), fmt.Errorf("--clock virtual: %w", why))
	case given != nil && e.target.Virtual: // the default reference, in a container, must not keep a replay from showing its bug
		e.means.Virtual = true
	default:
		e.LeftOut = append(e.LeftOut, clock.LeftOut+why.Error())
	}
	return ctx.Err()
}

// servers returns each server once, those of the target's side first.
func (e *Engine) servers() (list []*live.Server) {
	for _, s := range []*live.Server{e.target.New, e.target.Old, e.oracle.New} {
		if s != nil && !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list
}

// enableTurns says why not all servers can run in virtual time. With exactly, their runs must also repeat.
func (e *Engine) enableTurns(ctx context.Context, exactly bool) error {
	for _, s := range e.servers() {
		err := s.EnableTurns(ctx)
		if err == nil && exactly {
			err = s.Repeats(ctx)
		}
		switch {
		case err == nil:
			e.target.Virtual = e.target.Virtual || s == e.target.Old // it comes after the new version
		case s == e.target.New:
			return fmt.Errorf("%s%w", clock.CannotTakeTurns, err)
		case s == e.target.Old:
			return fmt.Errorf("the old version cannot take turns: %w", err)
		default:
			return fmt.Errorf("the reference cannot take turns: %w", err)
		}
	}
	e.oracle.Virtual = true
	return nil
}

// onChosenClock returns the user's schedule as it is to run.
func (e *Engine) onChosenClock(s *sim.Schedule) *sim.Schedule {
	if e.means.Virtual {
		return plan.InVirtualTime(s, 0)
	}
	return plan.InRealTime(s)
}

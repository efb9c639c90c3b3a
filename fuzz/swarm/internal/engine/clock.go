package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/internal/base/clock"
)

// This file chooses between real and virtual time.

// ProbeClock says why the swarm cannot run a server in virtual time, or returns nil.
func ProbeClock(ctx context.Context, s *drive.Server) error {
	if err := s.EnableTurns(ctx); err != nil {
		return err
	}
	return s.Repeats(ctx)
}

// chooseClocks enables virtual time for both builds or for neither. If the user or a saved trace asks for virtual time, the check that runs repeat
// exactly is skipped.
func (e *Engine) chooseClocks(ctx context.Context) (draw.Clocks, error) {
	choice := clock.Chosen(ctx)
	if choice == clock.Real {
		return draw.OnlyReal, nil
	}
	probe := func(s *drive.Server) error {
		switch {
		case s == nil:
			return nil
		case choice == clock.Virtual || e.opts.Trace != nil:
			return s.EnableTurns(ctx)
		}
		return ProbeClock(ctx, s)
	}
	target, reference := probe(e.opts.Target), probe(e.opts.Reference)
	if e.opts.Trace != nil && !e.env.OnlyNew { // the default reference, in a container, must not keep a replay from showing its bug
		reference = nil
	}
	why := e.whyReal(target, reference)
	switch {
	case why == "" && choice == clock.Virtual:
		return draw.OnlyVirtual, nil
	case why == "":
		return draw.MostlyVirtual, nil
	case choice == clock.Virtual:
		return draw.OnlyReal, cmp.Or(ctx.Err(), errors.New("--clock virtual: "+why))
	}
	e.opts.Target.DisableTurns()
	cmp.Or(e.opts.Reference, e.opts.Target).DisableTurns()
	e.LeftOut = append(e.LeftOut, clock.LeftOut+why)
	return draw.OnlyReal, nil
}

// whyReal puts the results of both probes into words. It is empty if they have passed.
func (e *Engine) whyReal(target, reference error) string {
	switch {
	case target != nil && reference == nil && e.env.OnlyNew:
		return fmt.Sprintf("%s; the target cannot: %v", clock.OnlyTargetIsReal, target)
	case target != nil:
		return fmt.Sprint("the target cannot take turns: ", target)
	case reference != nil:
		return fmt.Sprint("the reference cannot take turns: ", reference)
	}
	return ""
}

// chooseClockOfSaved is for a saved trace, which keeps its own clock unless the user names another.
func (e *Engine) chooseClockOfSaved(ctx context.Context) error {
	t := e.opts.Trace
	if clock.Chosen(ctx) == clock.Virtual && !t.Virtual {
		t = t.InVirtualTime(1)
	}
	if !t.Virtual && !e.env.Bugs.IsStored() { // the stored bugs have their own clocks
		return nil
	}
	if t.Virtual && drive.NeedsRealTime(t) && clock.Chosen(ctx) != clock.Real {
		return errors.New("a trace with TLS, threads, load or reset cannot run in virtual time; use --clock real")
	}
	clocks, err := e.chooseClocks(ctx)
	if clocks == draw.OnlyReal {
		t = t.InRealTime()
	}
	e.opts.Trace = t
	return err
}

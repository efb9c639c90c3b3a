// Package schedulebench is the [tracker.Bench] for fault schedules, on real servers or in the simulator. The trigger of such a bug is the kinds
// of its events.
package schedulebench

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
	"github.com/slotdiff/slotdiff/internal/harness/bugpage"
)

// Bench implements [tracker.Bench].
type Bench struct {
	// Simulated is set if it takes the schedules of the simulator, and not those for real servers.
	Simulated bool
	// Run runs a schedule once, and looks for the bug with a cause. Any bug will do if that is empty.
	Run func(ctx context.Context, s *sim.Schedule, of *tracker.Bug) (shown *tracker.Bug, reached bool)
}

func parse(b *tracker.Bug) (*sim.Schedule, error) {
	s := new(sim.Schedule)
	return s, s.UnmarshalText(b.Text)
}

var wordStart = lazyre.New(`\B[A-Z]`)

func kindOf(ev sim.Event) string {
	name := fmt.Sprintf("%T", ev.Op)
	return strings.ToLower(wordStart.ReplaceAllString(name[strings.LastIndex(name, ".")+1:], " $0"))
}

func kindsIn(s *sim.Schedule) (kinds []string) {
	for _, ev := range s.Events {
		if !slices.Contains(kinds, kindOf(ev)) {
			kinds = append(kinds, kindOf(ev))
		}
	}
	return kinds
}

// Without returns a schedule that lacks some kinds of event.
func Without(s *sim.Schedule, kinds []string) *sim.Schedule {
	out := *s
	out.Events = slices.DeleteFunc(slices.Clone(s.Events), func(ev sim.Event) bool { return slices.Contains(kinds, kindOf(ev)) })
	return &out
}

// Avoid leaves one kind of event out of a schedule for each bug of an earlier campaign whose trigger it has, and counts the events. There are
// only a few kinds, so every other schedule keeps them all.
func (x Bench) Avoid(bugs *tracker.Collection, s *sim.Schedule, seed uint64) (_ *sim.Schedule, held map[string]uint64) {
	r, out := rand.New(rand.NewPCG(seed, 1)), s
	if !bugs.IsStored() || r.IntN(2) == 0 {
		return s, nil
	}
	for _, b := range bugs.Unfixed(tracker.Schedule) {
		if open := x.Takes(b) && b.Status == tracker.Open; open && len(b.Trigger) > 0 && hasAll(out, b.Trigger) {
			out = Without(out, []string{b.Trigger[r.IntN(len(b.Trigger))]})
			held = map[string]uint64{tracker.HeldAs: uint64(len(s.Events) - len(out.Events))}
		}
	}
	return out, held
}

func hasAll(s *sim.Schedule, kinds []string) bool {
	present := kindsIn(s)
	return !slices.ContainsFunc(kinds, func(kind string) bool { return !slices.Contains(present, kind) })
}

var comments = lazyre.New(`(?m)^#.*\n`)

// Bug describes the text of a schedule that has shown a violation. detail may have a stack.
func Bug(text []byte, c cause.Cause, detail string) *tracker.Bug {
	b := tracker.OfText(text)
	if s, err := parse(b); err == nil && b.IsSmall() {
		b.Trigger = kindsIn(s)
	}
	b.Cause, b.Title = c.Key(), tracker.Title(b.Trigger, c.Core)
	setup, events, _ := strings.Cut(comments.ReplaceAllString(string(text), ""), "\n")
	b.Page = &bugpage.Page{
		Setup: "A cluster under faults. Each step has its delay.", Config: setup, Steps: events,
		Expected: "The cluster keeps its invariants, and recovers.", Actual: c.Title, Stack: detail,
	}
	return b
}

// Takes implements [tracker.Bench].
func (x Bench) Takes(b *tracker.Bug) bool {
	return b.Kind == tracker.Schedule && bytes.Contains(b.Text, []byte("engine="+sim.Simulator)) == x.Simulated
}

// Check implements [tracker.Bench].
func (Bench) Check(_ context.Context, file string, b *tracker.Bug) error {
	if _, err := parse(b); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// Show implements [tracker.Bench].
func (x Bench) Show(ctx context.Context, b *tracker.Bug, without ...string) (shown *tracker.Bug, reached bool) {
	s, err := parse(b)
	if err != nil {
		return nil, false
	}
	return x.Run(ctx, Without(s, without), b)
}

// Needs implements [tracker.Bench].
func (Bench) Needs(known, found *tracker.Bug) (features []string, alike bool) {
	own, err := parse(known)
	other, otherErr := parse(found)
	if errors.Join(err, otherErr) != nil || known.Cause != found.Cause || !known.IsSmall() {
		return nil, false
	}
	return kindsIn(own), hasAll(other, kindsIn(own))
}

// maxTries bounds a reduction.
const maxTries = 1000

// Shrink implements [tracker.Bench]. It only drops events: shorter gaps would save little time, and make the violation rarer.
func (x Bench) Shrink(ctx context.Context, b *tracker.Bug) *tracker.Bug {
	best := tracker.Replay(ctx, x, b, 0).Shown
	s, err := parse(b)
	if best == nil || err != nil {
		return nil
	}
	best.ID = b.ID
	schedule.Reduce(s, maxTries, func(try *sim.Schedule) bool {
		if ctx.Err() != nil || len(try.Events) == best.Steps {
			return false
		}
		shown, _ := x.Run(ctx, try, best)
		best = cmp.Or(shown, best)
		return shown != nil
	})
	best.Hits, best.Runs, best.Reduced = 1, 1, ctx.Err() == nil
	return best
}

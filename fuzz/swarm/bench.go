package swarm

import (
	"context"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// This file makes the engine the [tracker.Bench] for traces.

// Bench returns what runs the engine's reproducers.
func (e *Engine) Bench() tracker.Bench { return e }

// Takes implements [tracker.Bench].
func (*Engine) Takes(b *tracker.Bug) bool { return b.Kind == tracker.Trace }

// Check implements [tracker.Bench].
func (*Engine) Check(ctx context.Context, file string, b *tracker.Bug) error {
	t, err := trace.Parse(file, string(b.Text))
	if err != nil {
		return err
	}
	if err := loopback.In(ctx).Start(t.Start, nil); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// parsed returns the trace of a bug, or nil if [Engine.Check] has an error for it.
func parsed(b *tracker.Bug) *trace.Trace {
	t, _ := trace.Parse(TraceFile, string(b.Text))
	return t
}

// triggerOf is nil for a bug whose trace is too long to say.
func (e *Engine) triggerOf(b *tracker.Bug) *trigger {
	if b.Text == nil { // it stands for an entry of a baseline
		return &trigger{conditions: b.Trigger}
	}
	if !b.IsSmall() {
		return nil
	}
	if t := parsed(b); t != nil {
		return e.traits.triggerOf(t)
	}
	return nil
}

// Needs implements [tracker.Bench].
func (e *Engine) Needs(known, found *tracker.Bug) (features []string, alike bool) {
	tr := e.triggerOf(known)
	if tr == nil {
		return nil, false
	}
	if found.Reduced && tr.isNarrow() && tr.equals(e.triggerOf(found)) {
		return removable(tr.own()), true
	}
	if features, alike = tr.needs(known.Signature, found.Signature, found.IsSmall()); !alike {
		return nil, false
	}
	t := parsed(found)
	if t == nil {
		return nil, false
	}
	present := e.traits.features(t)
	if known.Signature == found.Signature && known.Text != nil && found.IsSmall() {
		if shared, enough := tr.mostOf(features, present); enough {
			features = shared
		}
	}
	features = removable(features)
	return features, hasAll(present, features)
}

// Show implements [tracker.Bench].
func (e *Engine) Show(ctx context.Context, b *tracker.Bug, without ...string) (_ *tracker.Bug, reached bool) {
	s, reached := e.sight(ctx, b, without...)
	if s.Violation == nil {
		return nil, reached
	}
	f := &finding{Engine: e, proof: proof{sighting: s}, reduced: b.Reduced, row: b.Row}
	return f.asBugWithRate(b.Hits, b.Runs), true
}

// sight is [Engine.Show] with the run itself.
func (e *Engine) sight(ctx context.Context, b *tracker.Bug, without ...string) (s sighting, reached bool) {
	t := parsed(b)
	if t == nil || t.Reference != nil && e.reference == nil {
		return s, false
	}
	o := drive.Options{Fresh: without == nil || needsFresh(t, b.Signature), Only: checkOf(b.Signature)}
	res, err := e.run(ctx, e.target, e.traits.without(t, without...), o)
	s = sighting{res, res.Find(b.Signature)}
	for _, v := range res.Violations {
		if s.Violation == nil && isShownBy(b, v) {
			s.Violation = v
		}
	}
	if s.Violation != nil && b.ID != "" {
		judge.Enter(e.register, s.Signature(), outcome.Duplicate)
	}
	return s, err == nil && e.hasChecked(res, o.Only)
}

// hasChecked reports whether a run has got to its end with all its directives, and has not left a check out.
func (e *Engine) hasChecked(res *drive.Result, check drive.Check) bool {
	if (check == drive.Restarts || check == drive.Migrates) && res.Facts[outcome.Unavailable]+res.Facts[outcome.Undecided] > 0 {
		return false
	}
	return res.Complete && e.opts.Target.Can(check.Ability()) && e.opts.Target.LeftOut(res.Trace) == nil
}

// isShownBy reports whether a violation with another signature is a bug all the same. A small trace has only one thing to crash on, whatever
// a build calls it.
func isShownBy(b *tracker.Bug, v *drive.Violation) bool {
	if b.Signature != "" {
		return b.IsSmall() && tracker.IsFatal(b.Signature) && tracker.IsFatal(v.Signature())
	}
	return b.Heading() == "" || strings.HasPrefix(b.Heading(), v.Cause+":")
}

// Shrink implements [tracker.Bench].
func (e *Engine) Shrink(ctx context.Context, b *tracker.Bug) *tracker.Bug {
	var first sighting
	for n, _ := b.Replays(); first.Violation == nil; n-- {
		if n == 0 || ctx.Err() != nil {
			return nil
		}
		first, _ = e.sight(ctx, b)
	}
	in := &inquiry{Engine: e, ctx: campaign.Overtime(ctx), episode: ctx, alone: true}
	f := &finding{Engine: e, original: first.Trace, proof: in.try(first, false)}
	if in.minimize(f); f.reduction == "" {
		return nil
	}
	in.name(f)
	return f.asBug()
}

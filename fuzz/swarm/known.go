package swarm

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// This file separates the violations of known bugs from the others: those of the campaign's collection, of the table of the references' bugs,
// and of the baseline.

// rowTrial is held while a trace of the table is tried, which happens once.
type rowTrial struct {
	*tracker.Bug
	sync.Once
}

// tryTable runs the traces of the table that might explain a violation. One that the target fails on is judged and filed like any reduced
// finding, which takes far less than reducing the violation to it.
func (in *inquiry) tryTable(s sighting) {
	present := in.traits.features(s.Trace)
	var trials sync.WaitGroup
	for _, row := range in.table {
		if features, alike := in.triggerOf(row.Bug).needs(row.Signature, s.Signature(), s.Fatal()); alike && hasAll(present, features) {
			trials.Go(func() { row.Do(func() { in.tryRow(row.Bug) }) })
		}
	}
	trials.Wait()
}

func (in *inquiry) tryRow(row *tracker.Bug) {
	t := parsed(row)
	hasShape := slices.ContainsFunc(in.menu.Shapes, func(shape []trace.Role) bool { return slices.Equal(shape, t.Nodes) })
	isKnown := slices.ContainsFunc(in.bugs.Unfixed(tracker.Trace), func(b *tracker.Bug) bool {
		return b.Row == row.Row && slices.Equal(b.Trigger, in.triggerOf(row).own())
	})
	if !hasShape || isKnown {
		return
	}
	s, _ := in.sight(in.ctx, row)
	if s.Violation == nil {
		return
	}
	in.register.Sight(s.Signature())
	f := &finding{Engine: in.Engine, began: time.Now(), original: t, proof: in.try(s, true), reduced: true, row: row.Row}
	if !in.needsItsTrigger(f) { // the server fails on anything, or on a command that only makes the data
		f.row, f.reduced = "", false
		in.minimize(f)
	}
	in.report(in.file(f, nil))
}

func (in *inquiry) needsItsTrigger(f *finding) bool {
	own := f.asBug()
	return !slices.ContainsFunc(removable(own.Trigger), func(feature string) bool {
		s, _ := in.sight(in.ctx, own, feature)
		return s.Violation != nil
	})
}

// suspects returns the known bugs that have a trigger, except for some. None stands in for a saved trace.
func (in *inquiry) suspects(tried []*tracker.Bug) []*tracker.Bug {
	if in.opts.Trace != nil {
		return nil
	}
	return slices.DeleteFunc(in.bugs.Unfixed(tracker.Trace), func(b *tracker.Bug) bool {
		return !b.IsSmall() || slices.ContainsFunc(tried, func(old *tracker.Bug) bool { return bytes.Equal(old.Text, b.Text) })
	})
}

// apartFromKnown returns nil if a violation goes away without the trigger of a known bug. Otherwise it returns the violation, if possible
// in a trace without such triggers, so that its reduction cannot slip to one of those bugs.
func (in *inquiry) apartFromKnown(s sighting, suspects []*tracker.Bug) *sighting {
	if len(suspects) == 0 {
		return &s
	}
	found := tracker.OfText(s.Trace.Text())
	found.Signature = s.Signature()
	known, needless := tracker.Explain(in.ctx, in.Engine, suspects, found)
	if known != nil && in.comesWith(known, s) {
		judge.Enter(in.register, s.Signature(), outcome.Duplicate)
		return nil
	}
	if needless != nil {
		if rest, _ := in.sight(in.ctx, found, needless...); rest.Violation != nil {
			return &rest
		}
	}
	return &s
}

// comesWith reports whether a violation comes again with a bug's trigger, or it would have gone away by itself. For an inherited bug it must
// come on the reference, because a change may have made that bug worse.
func (in *inquiry) comesWith(known *tracker.Bug, s sighting) bool {
	build := in.target
	if known.Inherited == tracker.Yes && in.reference != nil {
		build = in.reference
	}
	res := in.rerun(in.ctx, build, s.Trace, drive.Options{Fresh: needsFresh(s.Trace, s.Signature()), Only: s.Check})
	return res.Find(s.Signature()) != nil
}

// name gives a finding its row in the table, if the target has that bug and the trace fails only with its trigger.
func (in *inquiry) name(f *finding) {
	if row, _ := tracker.Explain(in.ctx, in.Engine, tracker.Table(), f.asBug()); row != nil {
		if s, _ := in.sight(in.ctx, row); s.Violation != nil {
			f.row = row.Row
		}
	}
}

// listedAs returns the trigger under which the baseline accepts a finding, or nil. An entry has whatever some reduction has left, so it is
// tested like any other known bug.
//
// An entry without a trigger is a bare symptom. It accepts a saved trace only if its reason still quotes that very observation.
func (in *inquiry) listedAs(f *finding) *string {
	b, own := in.env.Baseline, f.Cause()
	if b == nil || own.Kind != cause.Invariant || f.Located {
		return nil
	}
	own.Trigger = ""
	bare := cause.Stable(own.Key())
	for _, list := range b.Lists() {
		for _, entry := range list.Entries {
			after, hasTrigger := strings.CutPrefix(entry.Cause, bare+" after ")
			switch {
			case entry.Cause == bare && observation(entry.Reason) == observation(own.Title) && in.opts.Trace != nil:
				return new("")
			case hasTrigger && in.dependsOn(f, strings.Split(after, ", ")) && b.Listed(verdict.Cause{Key: entry.Cause}) != "":
				return &after
			}
		}
	}
	return nil
}

// observation leaves out of a title which reply was one too many. That depends on whether it came before the next request was sent.
func observation(title string) string {
	before, _, _ := strings.Cut(title, ": reply ")
	return before
}

// dependsOn reports whether a finding goes away without each of some features. A reduced one may also need only a part of them.
func (in *inquiry) dependsOn(f *finding, features []string) bool {
	found := f.asBug()
	isListed := func(own string) bool {
		return slices.ContainsFunc(features, func(listed string) bool { return strings.HasPrefix(listed+" ", own+" ") })
	}
	if f.reduced && found.Trigger != nil && !slices.ContainsFunc(found.Trigger, func(own string) bool { return !isListed(own) }) {
		return true
	}
	entry := &tracker.Bug{Signature: found.Signature, Reproducer: tracker.Reproducer{Kind: tracker.Trace, Trigger: features}}
	same, _ := tracker.Explain(in.ctx, in.Engine, []*tracker.Bug{entry}, found)
	return same != nil
}

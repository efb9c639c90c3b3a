package triage

import (
	"context"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// This file looks up a failure in the table of known bugs and in the baseline. That needs a [subject.Separable] input, from which features can be
// removed to see which ones the failure needs.

// needs reports whether the failure of p goes away when any one of the features is removed from its input. For a race, each input gets enough runs to
// expect three hits.
func (j *job) needs(ctx context.Context, p *proof, features []string) bool {
	const expected, most = 3, 8
	runs := 1
	if t := p.trial; t.Hits > 0 && t.Hits < t.Runs {
		runs = min(most, expected*t.Runs/t.Hits)
	}
	_, depends := j.dependsOn(ctx, p.failure, features, runs)
	return depends
}

// rowOf returns the name of the failure's row in the table of known bugs, or "". A row matches if the failure needs that bug's trigger, and the target
// also fails on the row's own trace.
func (j *job) rowOf(ctx context.Context, p *proof) string {
	if p.row != "" || !p.isSmall() && !j.format.Given {
		return p.row
	}
	for _, row := range tracker.Table() {
		in, features, ok := j.resembles(ctx, row, p.failure)
		if !ok || !j.needs(ctx, p, features) {
			continue
		}
		if shown := j.showRow(ctx, row, in); shown != nil && (!shown.Located || shown.Signature.SamePlace(p.failure.Signature)) {
			return row.Row
		}
	}
	return ""
}

// generalize replaces the trigger of a bug that seems new by the trigger of the plainest input that fails in the same way. Otherwise a bug that
// any write shows would count as new for each command. A complete reduction has done that already.
func (j *job) generalize(ctx context.Context, p *proof, b *tracker.Bug) {
	hints, ok := p.failure.Evidence.(subject.Hints)
	if !ok || p.reduced || !p.isSmall() {
		return
	}
	seemsNew := j.bugs.IsStored() && j.bugs.Match(b) == nil
	if !seemsNew {
		return
	}
	if plain := hints.Plainest(ctx); plain != nil {
		b.Trigger = plain.Input.Trigger()
	}
}

// listedAs returns the trigger under which the baseline accepts a failure, or nil if it does not. An entry without a trigger names only a symptom.
// Such an entry accepts only a replayed input, and only if the entry's reason still quotes that very observation.
func (j *job) listedAs(ctx context.Context, p *proof) *string {
	b, own := j.opts.Baseline, p.failure.Cause
	if b == nil || own.Kind != cause.Invariant || p.failure.Located {
		return nil
	}
	bare := cause.Stable(own.Key())
	for _, list := range b.Lists() {
		for _, entry := range list.Entries {
			after, hasTrigger := strings.CutPrefix(entry.Cause, bare+afterWord)
			switch {
			case entry.Cause == bare && observation(entry.Reason) == observation(own.Title) && j.format.Given:
				return new("")
			case hasTrigger && j.hasListed(ctx, p, strings.Split(after, ", ")) && b.Listed(verdict.Cause{Key: entry.Cause}) != "":
				return &after
			}
		}
	}
	return nil
}

// observation cuts the surplus reply from the title of a failure. Which reply the title names depends on whether it arrived before the next request
// was sent, so it would keep equal failures from matching.
func observation(title string) string {
	before, _, _ := strings.Cut(title, ": reply ")
	return before
}

// hasListed reports whether a failure needs the trigger of a baseline entry. That trigger is whatever an earlier reduction has left, so a reduced
// failure may also need only a part of it.
func (j *job) hasListed(ctx context.Context, p *proof, listed []string) bool {
	in := p.failure.Input.(subject.Separable)
	isUnlisted := func(own string) bool {
		return !slices.ContainsFunc(listed, func(feature string) bool {
			// A baseline entry from an earlier release of slotdiff may name a command "with an extreme number". The current reduction replaces that
			// number, and the trigger then names the command's option instead.
			command, _ := strings.CutSuffix(feature, "with an extreme number")
			wasSimplified := command != feature && strings.HasPrefix(own, command) && p.original.Input.(subject.Separable).Has([]string{feature})
			return wasSimplified || strings.HasPrefix(feature+" ", own+" ")
		})
	}
	if p.reduced && in.Trigger() != nil && !slices.ContainsFunc(in.Trigger(), isUnlisted) {
		return true
	}
	listed = in.Removable(listed)
	return in.Has(listed) && j.needs(ctx, p, listed)
}

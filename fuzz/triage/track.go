package triage

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// This file connects groups with the campaign's collection of bugs.

// Bench returns what runs the reproducers of the campaign's engine.
func (t *Triage) Bench() tracker.Bench {
	if t.opts.Bench != nil {
		return t.opts.Bench
	}
	return caseBench{t}
}

// counts reports whether a group is a confirmed fault of the target that fails the campaign.
func (t *Triage) counts(g *Group) bool {
	return outcome.Policy{OnlyNew: t.opts.OnlyNew}.Exit(g.Outcome()) == outcome.ExitDifferent && !g.Kind.OfOracle()
}

// track gives a group its page, and files its bug in a stored collection unless the engine has. A hit of an open bug is a duplicate. It
// returns the files that the bug adds to the group's folder.
func (t *Triage) track(g *Group, found *tracker.Bug) []evidence.File {
	if g.Kind.OfOracle() {
		return nil
	}
	counts := t.counts(g)
	if found.ID == "" && t.opts.Bugs.IsStored() && (counts || t.isFirstInherited(g)) {
		found.Fuzzer, found.Status = t.opts.Fuzzer, tracker.Open
		if counts {
			found.Status = tracker.New
		}
		if found.Signature != "" && CanAsk(t.opts.Oracle, t.opts.Target) {
			found.Inherited = tracker.AnswerOf(g.Ruling.IsInherited())
		}
		filed := t.opts.Bugs.File(t.running, t.Bench(), found)
		found.ID, found.Status = filed.ID, filed.Status
	}
	if counts && found.ID != "" && !found.Status.Fails() {
		g.Rule(outcome.Duplicate)
	}
	if counts {
		g.BugID = found.ID
	}
	if !t.opts.Bugs.IsStored() {
		found.Status = ""
	}
	found.Last = t.opts.Build
	g.Inherited, g.Page = cmp.Or(g.Inherited, found.Row), *found.Described()
	return found.Files()
}

// isFirstInherited reports whether a group is an old failure of the target that the campaign has not met before. The swarm files its own.
func (t *Triage) isFirstInherited(g *Group) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return g.Ruling.IsInherited() && g.Signature.OfProcess() && g.Signature != failure.Hang && t.byKey[g.key()] == nil
}

// isOpenBug reports whether a finding goes away without the trigger of a known bug, and so needs no trial and no reduction. For a bug that
// the reference had too, that is left to the judge.
func (t *Triage) isOpenBug(ctx context.Context, f *finding) bool {
	if !t.opts.Bugs.IsStored() || f.cause.Kind.OfOracle() {
		return false
	}
	open := slices.DeleteFunc(t.opts.Bugs.Unfixed(tracker.Case), func(b *tracker.Bug) bool {
		return b.Inherited == tracker.Yes || !b.IsSmall()
	})
	f.reduced, _ = cut(f.original, f.result)
	f.open, _ = tracker.Explain(ctx, caseBench{t}, open, t.bugOf(f))
	return f.open != nil
}

// resume adds the bug of a restored group to the collection. A folder that cannot be read teaches nothing.
func (t *Triage) resume(g *Group) {
	if t.opts.Bugs == nil || !t.counts(g) && !g.Ruling.IsInherited() {
		return
	}
	b, err := tracker.ReadFile(tracker.ReproducerIn(filepath.Join(t.opts.Dir, filepath.Base(g.Dir))))
	if err != nil || g.BugID == "" && (!b.Reduced || t.opts.Bugs.IsStored()) {
		return
	}
	b.Fuzzer, b.Title, b.Row, b.Status = t.opts.Fuzzer, tracker.Title(nil, g.Title), g.Inherited, tracker.Open
	if t.counts(g) {
		b.Status = tracker.New
	}
	if g.Ruling.IsInherited() {
		b.Inherited = tracker.Yes
	}
	t.opts.Bugs.Resume(b)
}

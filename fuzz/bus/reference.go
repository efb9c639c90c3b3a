package bus

import (
	"context"
	"maps"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/bus/internal/busgen"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	failures "github.com/slotdiff/slotdiff/internal/harness/failure"
)

// referenceLanes is how many servers of the reference may run to replay the target's failures.
const referenceLanes = 4

// onLane sends the steps of an outcome to a new server on a lane of a pool, and returns the signature of its failure, or "".
func onLane(ctx context.Context, pool chan *solo, out *outcome) failures.Signature {
	select {
	case ln := <-pool:
		defer func() { pool <- ln }()
		ln.silent = out.unanswered
		got, _ := ln.run(ctx, out.soloInput) // a server that could not be run has not failed
		return got.signature
	case <-ctx.Done():
		return ""
	}
}

// streamOf describes a failure to triage. Its steps end where it occurred, because a new crash may look like an old one that needs more steps.
func (e *Engine) streamOf(b *batch, out *outcome) triage.StreamFailure {
	f := triage.StreamFailure{
		Kind: out.kind, Place: out.name, Signature: out.signature, Compared: out.compared != nil, OnBoth: out.onBoth,
		Repeated: e.steer.repeated(e.gaps.Dialect, out) != nil,
		OnTarget: runOnLane(e.reducers.pools[out.kind], out), Announce: func() { e.announce(b, out) },
	}
	if e.references != nil {
		f.OnReference = runOnLane(e.references, out)
	}
	return f
}

func runOnLane(pool chan *solo, out *outcome) triage.StreamRun {
	return func(ctx context.Context) failures.Signature { return onLane(ctx, pool, out) }
}

// inheritedCandidate returns a failure that the reference has too, unreduced. Later episodes leave its trigger out. If the trigger is not
// the last step, it is located on the reference, where other failures along the way need not be reported.
func (e *Engine) inheritedCandidate(ctx context.Context, out *outcome) *triage.Candidate {
	if out.compared != nil && out.signature.OfMemory() { // the oracle may have failed only in the replay
		e.corrupts.Store(true)
	}
	cannotReplay := e.references == nil || ctx.Err() != nil
	switch {
	case out.lastHazards() != nil || cannotReplay || !e.steer.worthLocating(out):
		e.steer.avoidInherited(e.gaps.Dialect, out, out)
	case e.locating.TryLock(): // one at a time, so that the search neither delays the replays nor hogs the processors
		ln := <-e.references
		ln.silent = out.unanswered
		e.steer.avoidInherited(e.gaps.Dialect, out, ln.shrink(ctx, out, true))
		e.references <- ln
		e.locating.Unlock()
	}
	c := out.compared
	if c == nil {
		c = e.candidateOf(ctx, out, out.seed)
	}
	c.Asked = out.asked
	c.Key, _, _ = strings.Cut(out.name, ` "`)
	return c
}

// firstMark is the first ID suffix that replaces [busgen.Mark] in a run. It looks like neither a decimal number nor the rest of an actor's ID.
const firstMark = 0xd00000

// unmark restores the canonical IDs in what the last run has shown, so that it can be compared with another run. f may be nil.
func (ln *lane) unmark(f *failure) {
	canonical := func(text string) string { return strings.ReplaceAll(text, string(ln.sides[0].Mark[:]), busgen.Mark) }
	if f != nil {
		f.place, f.whole = canonical(f.place), [2]string{canonical(f.whole[0]), canonical(f.whole[1])}
	}
	for place, answer := range maps.Clone(ln.oracleAnswers) {
		delete(ln.oracleAnswers, place)
		ln.oracleAnswers[canonical(place)] = canonical(answer)
	}
}

// varies returns nil unless the oracle gives the target's answer too, in the place of a difference. It reruns the episode on the lane, because a
// case sends its packets at another pace and may not have the race. If every run gets new servers, each of which waits two seconds, the runs of a
// round get lanes of their own.
func (ln *lane) varies(ctx context.Context, e *busgen.Episode, f *failure, twoBuilds bool) *triage.Answer {
	if f.place == "" {
		return nil
	}
	lanes := make(chan *lane, triage.DefaultTimes)
	lanes <- ln
	defer func() { ln.oracleAnswers = nil }()
	for ln.corrupts.Load() && len(lanes) < cap(lanes) {
		other, err := ln.sibling()
		if err != nil {
			break // fewer lanes only take longer
		}
		defer other.close()
		lanes <- other
	}
	run := func(ctx context.Context) (r triage.Answers) {
		ln := <-lanes
		defer func() { lanes <- ln }()
		ln.oracleAnswers = map[string]string{}
		got, err := ln.run(ctx, e, false)
		if r.Differ = got != nil && got.place == f.place; r.Differ {
			r.Target = got.whole[1:]
		}
		// All comparisons of a view share one place, so a view counts only if the rerun got as far as the original run.
		gotAsFar := f.view == "" || got == nil && ln.cut == "" || r.Differ
		if answer, ok := ln.oracleAnswers[f.place]; ok && err == nil && gotAsFar {
			if r.Reference = []string{answer}; !r.Differ {
				r.Target = r.Reference
			}
		}
		return r
	}
	seen := triage.Answers{Reference: f.whole[:1], Target: f.whole[1:], Differ: true}
	return triage.StreamDifference{Place: f.place, Seen: seen, Rerun: run, Parallel: len(lanes)}.Ask(ctx, twoBuilds)
}

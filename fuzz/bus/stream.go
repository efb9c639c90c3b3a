package bus

import (
	"context"
	"maps"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file lets triage rerun a stream of packets. Triage decides how often the stream runs, and on which side.

// referenceLanes is how many servers of the reference may run to replay the target's failures.
const referenceLanes = 4

// soloStream is the steps that led to a failure of the target when it ran alone, as a [subject.Repeatable]. The steps end where the failure
// occurred: with further steps, an old crash could occur and be mistaken for the new one.
type soloStream struct {
	engine *Engine
	out    *outcome
}

// Run sends the steps to a new server of each requested side, the reference first.
func (s soloStream) Run(ctx context.Context, r subject.Request) (target, reference subject.Run, _ error) {
	if r.Reference {
		reference = s.runOn(ctx, s.engine.references)
	}
	if r.Target {
		target = s.runOn(ctx, s.engine.reducers.pools[s.out.kind()])
	}
	return target, reference, nil
}

func (s soloStream) runOn(ctx context.Context, pool chan *solo) subject.Run {
	select {
	case ln := <-pool:
		defer func() { pool <- ln }()
		ln.silent = s.out.unanswered
		got, _ := ln.run(ctx, s.out.soloInput) // a server that could not be run has not failed
		return subject.Failed(got.Signature())
	case <-ctx.Done():
		return subject.Run{}
	}
}

// firstMark is the first of the suffixes that replace [busgen.Mark] at the end of node IDs. Each run has its own suffix, because a node blacklists
// a forgotten ID for a minute. The suffix looks like neither a decimal number nor the rest of a scripted peer's ID.
const firstMark = 0xd00000

// unmark replaces the last run's own suffix of node IDs by [busgen.Mark] in what that run has shown, so that it can be compared with another run.
// f may be nil.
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

// varies checks whether a difference is noise. It returns nil unless the reference, when rerun, also gives the target's answer in the place of the
// difference. The reruns use this lane (a node of each side) and not a case, because a case sends its packets at another pace and may not have the
// race. If every run needs new servers, which wait two seconds each, the runs of a round get lanes of their own. vanished is as in
// [triage.Stream.ExamineDifference].
func (ln *lane) varies(ctx context.Context, e *busgen.Episode, f *failure, reference refkind.Kind) (_ *triage.Answer, vanished bool) {
	if f.place == "" {
		return nil, false
	}
	lanes := make(chan *lane, confirm.UsualRound)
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
	stream := triage.Stream{Input: comparedStream{lanes, e, f}, Place: f.place, Reference: reference}
	return stream.ExamineDifference(ctx, f.whole[1:], f.whole[:1], len(lanes))
}

// comparedStream is an episode with a difference as a [subject.Repeatable]. Each run takes one of the lanes, which are pairs of a target node and
// a reference node.
type comparedStream struct {
	lanes   chan *lane
	episode *busgen.Episode
	sought  *failure
}

// Run reruns the episode, and returns each side's answer at the point where the sides had differed. Both sides always run, even if only the
// reference is requested.
func (s comparedStream) Run(ctx context.Context, r subject.Request) (target, reference subject.Run, _ error) {
	ln, f := <-s.lanes, s.sought
	defer func() { s.lanes <- ln }()
	ln.oracleAnswers = map[string]string{}
	got, err := ln.run(ctx, s.episode, false)
	differs := got != nil && got.place == f.place
	// All comparisons of the node's view of the cluster are stored under one key, so such an answer counts only if the rerun got as far as the
	// original run.
	gotAsFar := f.view == "" || got == nil && ln.cut == "" || differs
	if answer, ok := ln.oracleAnswers[f.place]; ok && err == nil && gotAsFar {
		reference.Answer = []string{answer}
	}
	switch {
	case !r.Target:
	case differs:
		target = subject.Run{Hit: true, Answer: got.whole[1:]}
	default:
		target.Answer = reference.Answer
	}
	return target, reference, err
}

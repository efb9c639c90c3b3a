package commands

import (
	"context"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/internal/clock"
)

// stream is the commands that have shown a difference, as a [subject.Repeatable].
type stream struct {
	shrinker *shrinker
	ops      []cmdgen.Op
}

// Run replays the commands on both live nodes, which are bound to the context of the episode. The result decides a verdict, so the deadline
// for shrinking does not apply.
func (st stream) Run(context.Context, subject.Request) (target, reference subject.Run, _ error) {
	s := st.shrinker
	missed := s.e.bed.sides[oracleSide].missedReplies
	target.Hit = s.replay(s.topo, st.ops)
	return target, st.referenceSince(missed), s.err
}

// referenceSince returns the reference's failure of the kind that is being sought: a crash, or a missed reply. missed is the reference's earlier
// count of missed replies, and only a reply missed since then counts.
func (st stream) referenceSince(missed int) subject.Run {
	switch reference, sought := st.shrinker.e.bed.sides[oracleSide], st.shrinker.want.failed.Check; {
	case sought == record.Crash && reference.crashed:
		return subject.Run{Failures: []*subject.Failure{{Kind: subject.Fatal}}}
	case sought == "" && reference.missedReplies > missed:
		return subject.Failed(subject.NoReply)
	}
	return subject.Run{}
}

// examine has triage look at a stream, and shrinks it when triage says so. If the stream is not shrunk, the returned shrinker has only the stream's
// last commands.
func (e *Engine) examine(ctx context.Context, t *cmdgen.Topology, ops []cmdgen.Op, d *difference) (_ *shrinker, _ *triage.Answer, knownBug bool) {
	s := &shrinker{e: e, ctx: ctx, want: d, topo: t, ops: ops}
	s.budget = clock.In(e.opts.ShrinkBudget).And(ctx, e.bed.addrs()...)
	s.latest = campaign.ShrinkUntil(ctx, clock.Forever)
	if d.failed.Check == record.Logged {
		e.bed.sides[d.side].stop() // a sanitizer reports once per process, so start another
	}
	st, reference := stream{s, ops}, e.bed.sides[oracleSide]
	missed, reproduced := reference.missedReplies, false
	reference.crashed = false
	answer, knownBug := triage.Stream{Input: st}.ExamineReplies(ctx, triage.StreamReplies{
		TargetSilent:    d.onlySilent(targetSide),
		ReferenceSilent: d.onlySilent(oracleSide),
		QuickStall:      d.behindBlock && d.answers[targetSide] == "nothing",
		TargetCrashed:   d.failed.Check == record.Crash && d.side == targetSide && e.opts.Oracle != e.opts.Target,
		ReferenceBug:    e.referenceBug(d) != "" && !strings.HasPrefix(d.answers[targetSide], "-"),
		Shrink: func() (_, _ subject.Run) {
			s.ops = ops
			if reproduced = s.reproduces(); reproduced {
				s.shrink()
			}
			return subject.Run{Hit: reproduced, Complete: s.agreed}, st.referenceSince(missed)
		},
	})
	if !reproduced {
		s.ops = tail(ops, d)
	}
	return s, answer, knownBug
}

// referenceBug names the known bug that the reference's answer shows, if it shows one.
func (e *Engine) referenceBug(d *difference) string {
	return e.bed.support.Reference.Shown(d.answers[oracleSide])
}

// onlySilent reports whether one side has left a command unanswered, and the other has replied to it.
func (d *difference) onlySilent(side int) bool {
	return d.differs() && d.answers[side] == "nothing" && d.answers[1-side] == anyReply
}

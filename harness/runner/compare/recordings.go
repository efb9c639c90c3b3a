package compare

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A target may be held to the recorded answers of other servers: to those of any server (AllowAny), or to those that a baseline names
// (AllowLike). Either way the steps run as they did for the recordings, so a wait waits for Redis's answer, and its last answer counts.

// recordings is the state of the comparisons with other servers' recorded answers in one case.
type recordings struct {
	any  *panel.Panel // nil without AllowAny
	all  []*panel.Recording
	like []*likeness
	own  []*panel.Recording // the recordings for AllowLike, and the recordings for AllowAny from the target's own release series
	step int                // the number of the current step
}

// likeness is the recording of another server whose answers the user's baseline accepts.
type likeness struct {
	*panel.Recording
	// followed is set if the target gave this server's answer in the latest step in which this server and Redis differ.
	followed bool
}

// AllowAny lets the target answer the case as any one of these servers did.
func (j *Judge) AllowAny(all []*panel.Recording, target oracle.Identity) {
	j.recordings.all = append(j.recordings.all, all...)
	j.recordings.any = panel.New(j.c.Name(), all, target)
	for _, rec := range all {
		if rec.Server.SameSeries(target) {
			j.recordings.own = append(j.recordings.own, rec)
		}
	}
}

// AllowLike adds the servers whose answers the baseline accepts. The case stops at a step for which such a server has no recorded answer.
func (j *Judge) AllowLike(like []*panel.Recording) {
	j.recordings.own = append(j.recordings.own, like...)
	for _, rec := range like {
		j.recordings.all, j.recordings.like = append(j.recordings.all, rec), append(j.recordings.like, &likeness{Recording: rec})
	}
}

// overridden reports whether an override, which is a line in a set of recorded answers that people have written, takes the answers to a step out
// of the comparison. No override covers a failure, such as a crash, or a missing reply.
func (j *Judge) overridden(number int, step *verdict.Step) bool {
	if step.Target == nil || j.c.Header.TargetOnly { // no answers are compared
		return false
	}
	lacksReply := noReply(step.Target.Lines) && !noReply(step.Want)
	if step.Faulty() || lacksReply {
		return false
	}
	return j.c.Overrides[number] != "" || slices.ContainsFunc(j.recordings.own, func(rec *panel.Recording) bool { return rec.Overrides[number] != "" })
}

// Alternatives returns the other servers' answers to a step.
func (j *Judge) Alternatives(number int) (out [][]string) {
	for _, rec := range j.recordings.all {
		if lines, differs := rec.Answers[number]; differs {
			out = append(out, lines)
		}
	}
	return out
}

// HasAlternatives reports whether any of the other servers answers some step differently from the expected block. Such a step may be a wait that
// times out.
func (j *Judge) HasAlternatives() bool {
	return slices.ContainsFunc(j.recordings.all, func(rec *panel.Recording) bool { return len(rec.Answers) > 0 })
}

// failsToo reports whether a server that the baseline names fails in the current step, so that its answer there is not recorded.
func (rs *recordings) failsToo() bool {
	return slices.ContainsFunc(rs.like, func(l *likeness) bool { return l.End.Kind == panel.Fails && l.End.Step == rs.step })
}

// stop returns why the case cannot go on with a step, or "".
func (rs *recordings) stop(number int) string {
	if rs.any != nil {
		if why := rs.any.Stop(number); why != "" {
			return why
		}
	}
	for _, l := range rs.like {
		sharesLack := l.End.Kind == panel.Lacks && l.followed
		if !l.End.Covers(number) && (l.End.Kind == panel.Varies || sharesLack) {
			return l.Silence()
		}
	}
	return ""
}

// consultRecordings sets the expected answer of a step (step.Want) from the recordings of other servers. It returns why no recording can judge
// the target's answer, or "".
func (j *Judge) consultRecordings(number int, op *verb.Reading, step *verdict.Step) (skip string) {
	j.recordings.step = number
	t := step.Target
	if t == nil || t.Fault != nil && t.Fault.Kind != verdict.FaultInvariant {
		return ""
	}
	if p := j.recordings.any; p != nil && verb.Has[*verb.Row](op) {
		step.Want = j.wantOfAny(number, step)
	} else if p != nil {
		expected := step.Want
		step.Want, skip = p.Judge(number, expected, t.Lines, j.sameAnswer(op))
		if !slices.Equal(step.Want, t.Lines) {
			for _, o := range p.Opinions(number, expected) {
				step.References = append(step.References, verdict.Opinion(o))
			}
		}
	}
	for _, l := range j.recordings.like {
		if lines, differs := l.Answers[number]; differs {
			if verb.Has[*verb.Row](op) {
				j.leaveOutUnrecordedCells(step, lines)
			}
			l.followed = slices.Equal(lines, t.Lines)
		}
		if !l.End.Covers(number) && l.End.Kind == panel.Fails && !slices.Equal(t.Lines, step.Want) {
			skip = l.Silence()
		}
	}
	if t.Fault != nil {
		return ""
	}
	return skip
}

// dialects are the parts of a packet's header in which Redis and Valkey always differ.
var dialects = func() bus.Omit {
	o, err := bus.ParseOmit("flags=extensions,0x3800 mflags=ext ext=shardid,secret")
	if err != nil {
		panic(err)
	}
	return o
}()

// SameDespiteDialect reports whether two answers are equal, apart from what Redis and Valkey write differently into every packet.
func SameDespiteDialect(a, b []string) bool {
	return slices.Equal(omitText(dialects, a), omitText(dialects, b))
}

func (j *Judge) sameAnswer(op *verb.Reading) panel.Same {
	_, packet := op.Op.(*verb.RecvPacket)
	return func(a, b []string, lenient bool) bool {
		if packet {
			a, b = omitText(j.cfg.Omit, a), omitText(j.cfg.Omit, b)
		}
		if packet && lenient && SameDespiteDialect(a, b) {
			return true
		}
		return slices.Equal(a, b)
	}
}

// stopEarly ends a case of which no more can be judged. Differences that were accepted so far stay on record.
func (j *Judge) stopEarly(why string, reason outcome.Outcome) {
	j.over = true
	switch j.res.Verdict {
	case verdict.Pass:
		j.res.Verdict, j.res.Cause, j.res.Unreached = verdict.Skip, why, reason
	case verdict.Known:
		j.res.EndedEarly = why
	}
	if j.cfg.Reference == refkind.OtherBuild {
		j.res.Unreached = reason
	}
}

// Conclude skips a case that would pass only by agreeing with servers that lack one of the case's commands. lacks has the features that the case
// needs and the reference does not have.
func (j *Judge) Conclude(lacks feature.Set) {
	why := j.missingCommand.need
	acceptedToEnd := j.res.Verdict == verdict.Known && !j.over
	if p := j.recordings.any; p != nil && (j.res.Verdict == verdict.Pass || acceptedToEnd) {
		j.res.Agreeing, why = p.Agreeing()
	}
	if lacks != 0 && why == "" {
		why = "needs " + lacks.Title() + ", which the reference lacks"
	}
	if why != "" && j.res.Verdict == verdict.Pass && j.cfg.Reference != refkind.OtherBuild {
		j.res.Verdict, j.res.Cause, j.res.Agreeing, j.res.Unreached = verdict.Skip, why, nil, outcome.ReferenceLacks
	}
}

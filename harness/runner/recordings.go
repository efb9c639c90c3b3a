package runner

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/reference/panel"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A target may be held to the recorded answers of other servers: to those of any server (Config.Any), or to those that a baseline names
// (Config.Like). Either way the steps run as they did for the recordings, so a wait waits for Redis's answer, and its last answer counts.

// recordings is the state of those comparisons in one case.
type recordings struct {
	any  *panel.Panel // nil without Config.Any
	all  []*panel.Recording
	like []*likeness
	step int // the number of the current step
}

// likeness is a server that the user's baseline names.
type likeness struct {
	*panel.Recording
	// followed is set if the target gave the server's answer the last time that this was not Redis's.
	followed bool
}

func (r *run) openRecordings() {
	if r.cfg.Target == nil || r.c.Header.TargetOnly || r.c.Header.OwnAnswers || r.c.Header.Reference != "" {
		return
	}
	if r.cfg.Any != nil {
		r.recordings.all = r.cfg.Any(r.c)
		r.recordings.any = panel.New(r.c.Name(), r.recordings.all, r.cfg.Target.Identity())
	}
	if r.cfg.Like != nil {
		for _, rec := range r.cfg.Like(r.c) {
			r.recordings.all, r.recordings.like = append(r.recordings.all, rec), append(r.recordings.like, &likeness{Recording: rec})
		}
	}
}

// alternatives returns the other servers' answers to a step.
func (rs *recordings) alternatives(number int) (out [][]string) {
	for _, rec := range rs.all {
		if lines, differs := rec.Answers[number]; differs {
			out = append(out, lines)
		}
	}
	return out
}

// differ reports whether any of the servers answers a step otherwise, which may be a wait that runs out.
func (rs *recordings) differ() bool {
	return slices.ContainsFunc(rs.all, func(rec *panel.Recording) bool { return len(rec.Answers) > 0 })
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
		if !l.End.Covers(number) && (l.End.Kind == panel.Varies || l.End.Kind == panel.Lacks && l.followed) {
			return l.Silence()
		}
	}
	return ""
}

// consultRecordings sets the answer that a step wants. It returns why no recording can judge the target's answer, or "".
func (r *run) consultRecordings(number int, op *Reading, step *verdict.Step) (skip string) {
	r.recordings.step = number
	t := step.Target
	if t == nil || t.Fault != nil && t.Fault.Kind != verdict.FaultInvariant {
		return ""
	}
	if p := r.recordings.any; p != nil {
		expected := step.Want
		step.Want, skip = p.Judge(number, expected, t.Lines, r.sameAnswer(op))
		if !slices.Equal(step.Want, t.Lines) {
			for _, o := range p.Opinions(number, expected) {
				step.References = append(step.References, verdict.Opinion(o))
			}
		}
	}
	for _, l := range r.recordings.like {
		if lines, differs := l.Answers[number]; differs {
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

func (r *run) sameAnswer(op *Reading) panel.Same {
	_, packet := op.Op.(*RecvPacket)
	return func(a, b []string, lenient bool) bool {
		if packet {
			a, b = omitText(r.cfg.Omit, a), omitText(r.cfg.Omit, b)
		}
		return slices.Equal(a, b) || packet && lenient && SameDespiteDialect(a, b)
	}
}

// stopEarly ends a case of which no more can be judged. Differences that were accepted so far stay on record.
func (r *run) stopEarly(why string) {
	r.over = true
	switch r.res.Verdict {
	case verdict.Pass:
		r.res.Verdict, r.res.Cause = verdict.Skip, why
	case verdict.Known:
		r.res.EndedEarly = why
	}
}

// concludeRecordings keeps a case from passing on the word of servers that lack a command of it.
func (r *run) concludeRecordings() {
	why := r.missingCommand.need
	if p := r.recordings.any; p != nil && (r.res.Verdict == verdict.Pass || r.res.Verdict == verdict.Known && !r.over) {
		r.res.Agreeing, why = p.Agreeing()
	}
	if r.cfg.ReferenceLacks != 0 && why == "" && !r.c.Header.OwnAnswers && !r.c.Header.TargetOnly && r.c.Header.Reference == "" {
		if lacks := newPlan(r.c, r.steps).needs & r.cfg.ReferenceLacks; lacks != 0 {
			why = "needs " + lacks.Title() + ", which the reference lacks"
		}
	}
	if why != "" && r.res.Verdict == verdict.Pass {
		r.res.Verdict, r.res.Cause, r.res.Agreeing = verdict.Skip, why, nil
	}
}

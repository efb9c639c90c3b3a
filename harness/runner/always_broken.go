package runner

import (
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// An invariant that the probe has found broken on a new node, before any input, is called always broken. It would fail every case at its first step.
// So a breach (a failed check) of such an invariant is only noted while a case runs, and just one case of the suite fails for it afterward.

// alwaysBroken returns the invariants that the probe has found broken on a new node of either side, before any input.
func (cfg attempt) alwaysBroken() []failure.Signature {
	switch p := cfg.Probed; {
	case p == nil || cfg.Explore:
		return nil
	case p.isPair():
		return slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.Broken, p.Reference.Broken))))
	default:
		return p.Broken
	}
}

// breachKind is a broken invariant together with the sides that break it. One case reports each kind for the whole suite. The sides matter, because a
// case in which both builds break an invariant cannot stand for one in which only the target does.
type breachKind struct {
	signature             failure.Signature
	inReference, inTarget bool
}

// reporters maps each invariant that even a new node breaks (a [breachKind]) to the name of the one case that reports it for the suite. The same case
// also reports it in its reruns.
type reporters struct{ cases sync.Map }

// claim reports whether the case with this name is the one to report an invariant that even a new node breaks. The first case that asks gets that
// job. Outside a suite p is nil, and every case reports such invariants.
func (p *reporters) claim(kind breachKind, name string) bool {
	if p == nil {
		return true
	}
	first, _ := p.cases.LoadOrStore(kind, name)
	return first == name
}

// reportBreaches counts the failed checks that were set aside because their invariant was known to be broken. For each invariant that even a new node
// breaks, it fails one step if this case is the one to report it. If the baseline accepts the broken invariant, it is noted in every case, because
// the baseline's entry may hold for some cases only.
func (r *run) reportBreaches() {
	breaches := r.sides.Breaches()
	r.res.Facts.Add(outcome.AlreadyBroken, len(breaches))
	if r.cfg.reportsNoBreach || r.res.Verdict == verdict.Skip || r.res.Verdict == verdict.Unknown {
		return
	}
	for _, signature := range r.cfg.alwaysBroken() {
		for i, passed := range r.res.Steps {
			step, kind := withBreaches(passed, signature, breaches)
			if passed.Verdict != verdict.Pass || passed.Outcome != "" || passed.Line == 0 || !step.Faulty() {
				continue
			}
			listed, before := r.isListedBreach(step), len(r.res.Causes)
			if listed || r.cfg.reporters.claim(kind, r.res.Case) {
				r.judge.Check(&step)
				r.res.Steps[i], r.breachLines = step, append(r.breachLines, step.Line)
			}
			markAlwaysBroken(r.res.Causes[before:], listed)
			break
		}
	}
}

// isListedBreach reports whether the baseline would accept a step if it failed for the broken invariants that were set aside after it.
func (r *run) isListedBreach(step verdict.Step) bool {
	step.Verdict = verdict.Fail
	return r.cfg.Listed != nil && r.cfg.Listed(r.c.Case, r.res, &step)
}

// markAlwaysBroken marks causes as coming from an invariant that even a new node breaks. Unless a baseline entry matches them as they are (listed),
// their keys lose the command that came before, so that a key is the same whichever case reports it.
func markAlwaysBroken(causes []verdict.Cause, listed bool) {
	for i := range causes {
		causes[i].Subject = causekey.AlwaysBroken
		if key := causekey.Parse(causes[i].Key); !listed {
			key.After = ""
			causes[i].Key = key.String()
		}
	}
}

// withBreaches returns a copy of a step in which a side has failed if it broke the invariant with the given signature after that step. The returned
// kind says which sides did.
func withBreaches(step verdict.Step, signature failure.Signature, breaches []execute.Breach) (verdict.Step, breachKind) {
	kind := breachKind{signature: signature}
	with := func(a *verdict.Answer, side verdict.Source) (_ *verdict.Answer, isBroken bool) {
		at := slices.IndexFunc(breaches, func(b execute.Breach) bool { return b.Side == side && b.Line == step.Line && b.Signature == signature })
		if at < 0 {
			return a, false
		}
		faulty := *a
		faulty.Fault = &breaches[at].Fault
		return &faulty, true
	}
	step.Oracle, kind.inReference = with(step.Oracle, verdict.Oracle)
	step.Target, kind.inTarget = with(step.Target, verdict.Target)
	return step, kind
}

package triage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file begins the triage of a case. Only running the case shows which causes it has. Each cause gets a name (case_name.go) and becomes a failure
// with an input (case_input.go), which is then confirmed (case_confirm.go), reduced (case_reduce.go) and saved (case_save.go).

// caseCause is one cause of a case that is being triaged.
type caseCause struct {
	cause     named
	candidate Candidate
	original  *scenario.Case
	reduced   *scenario.Case
	result    *verdict.Result // of the smallest case that was seen to show the cause
	report    reduce.Report
	tally     judge.Tally
	rates     string // how often each build failed or differed in the last trial
	trials    outcome.Trials
	alone     bool // the cause was seen in a run of the reference alone
	// end says whether the finding's latest trial also ran the checks after the last step.
	end bool
	// runCauses are all causes of the run that first showed this one.
	runCauses []named
	// ruled becomes [Finding.Ruling], such as inherited. survival says what the other side did with the same case, such as "lives".
	ruled    outcome.Outcome
	survival string
	// onReference is the signature of the reference's failure on the same case, if the reference has failed in another way than the target.
	onReference failure.Signature
	// These two are for a case on which both builds fail, with different signatures. minimal is set if the case is fully reduced, so that both
	// failures must come from the same input. ambiguous is set if it is not.
	minimal, ambiguous bool
	// once is set if the cause needs no confirmation, because it cannot fail the campaign.
	once bool
	// remembered is set if the [Memory] of an earlier campaign says that the reference has this failure too.
	remembered bool
	// alwaysReduce is set if the finding is to be reduced even if the reference has it too, as for slotdiff reduce.
	alwaysReduce bool
	// previewed becomes [Finding].Previewed.
	previewed bool
	// open is the stored bug that the finding belongs to, if that was clear before any trial.
	open *tracker.Bug
}

func (f *caseCause) runOptions(end bool) runOptions {
	return runOptions{seed: f.candidate.runSeed(), end: end, alone: f.alone}
}

// shownBy returns the index of the finding's cause among causes, or -1.
func (f *caseCause) shownBy(causes []named) int {
	return slices.IndexFunc(causes, func(n named) bool { return n.Same(f.cause.Cause) && !n.signature.HasOtherFrames(f.cause.signature) })
}

// add runs a candidate's case, files each cause that it shows, and returns the [Finding] in which the first cause is counted.
func (t *Triage) add(ctx context.Context, c Candidate) (first *Finding, err error) {
	original, err := prepare(c, fmt.Sprintf("slotdiff fuzz, seed %d, episode %d", c.Seed, c.Episode))
	if err != nil {
		return nil, err
	}
	needsNoRun := c.settled() || c.onBoth() && t.planFor(confirm.NewCase, classOfKind(c.Kind)).SharedRunSettles
	if needsNoRun && c.Result == nil {
		return t.saveOnce(ctx, &caseCause{candidate: c, original: original, reduced: original})
	}
	res, causes, alone, missed := t.reproduce(ctx, original, c)
	if c.onBoth() { // both sides had the failure, so the question is only whether the target has it more often
		causes = slices.DeleteFunc(causes, func(n named) bool { return n.Kind != c.Kind })
	}
	if !slices.ContainsFunc(causes, func(n named) bool { return t.standsFor(n, c) }) {
		once := caseCause{candidate: c, original: original, reduced: original, result: res, tally: missed.Until(ctx), trials: missed.Saved()}
		if first, err = t.saveOnce(ctx, &once); err != nil {
			return nil, err
		}
	}
	for _, ca := range causes {
		f := &caseCause{cause: ca, candidate: c, original: original, result: res, alone: alone, runCauses: causes}
		g, err := t.tryOrCount("key "+ca.Key(), Candidate{Episode: c.Episode, rerun: c.rerun}, func() (*Finding, error) { return t.addFinding(ctx, f) })
		if err != nil {
			return nil, err
		}
		first = cmp.Or(first, g)
	}
	if c.Stable && t.copy(first).ruling() == judge.Noise {
		return t.saveOnce(ctx, &caseCause{candidate: c, original: original, reduced: original, result: res})
	}
	return first, nil
}

// standsFor reports whether n, a cause that a run of the candidate's case shows, may be filed in place of what the engine saw. If not, the engine's
// observation is filed too. A different answer does not stand for a crash or a missing reply, and a difference that the baseline accepts does not
// stand for any other difference.
func (t *Triage) standsFor(n named, c Candidate) bool {
	engineSawFailure := c.Kind == causekey.TargetCrash || c.Kind == causekey.TargetHang || c.Report != ""
	switch {
	case c.Asked != nil && n.Kind != c.Kind: // the failure that the engine saw may be inherited, and this one not
		return false
	case c.Result != nil || n.fault != nil:
		return true
	case engineSawFailure, c.Late:
		return false
	}
	return reasonToAccept(t.opts.Baseline, n.parts) == "" || slices.ContainsFunc(n.parts, func(p verdict.Cause) bool { return strings.HasPrefix(p.Key, c.Key) })
}

// reproduce runs a candidate's case until it fails, at most as often as its plan says. alone is set if the failing run had only the reference. If no
// run fails, missed is the trial of those runs. res is nil if ctx ended first.
func (t *Triage) reproduce(ctx context.Context, original *scenario.Case, c Candidate) (
	res *verdict.Result, causes []named, alone bool, missed judge.Trial,
) {
	if c.Result != nil {
		res = renumbered(c.Result, c.Case, original)
		if causes = name(t.opts.Baseline, original, res); causes != nil {
			return res, causes, false, missed
		}
	}
	plan := t.planFor(confirm.NewCase, classOfKind(c.Kind))
	if plan.Reruns == confirm.ReferenceThenBoth && c.Undefined { // the input's effect is undefined, so a difference would not count
		plan.Reruns = confirm.Reference
	}
	for _, alone := range []bool{true, false} {
		if alone && plan.Reruns == confirm.Both { // the plan has no runs of the reference alone
			continue
		}
		if !alone && plan.Reruns == confirm.Reference { // the plan has no other runs
			continue
		}
		var mu sync.Mutex
		rerun := func(ctx context.Context, _ subject.Request) (target, reference subject.Run) {
			run, shown := t.run(ctx, original, runOptions{seed: c.runSeed(), end: true, alone: alone})
			mu.Lock()
			defer mu.Unlock()
			if causes == nil {
				res, causes = run, shown
			}
			return subject.Run{Hit: shown != nil}, reference
		}
		in := reruns{input: runFunc(rerun), plan: plan}.forJudge()
		in.Settled = func() bool { return causes != nil }
		sought := caseCause{cause: named{Cause: cause.Cause{Kind: c.Kind, Core: c.Note}}}
		if missed = t.try(ctx, &sought, in, judge.Observation{Class: judge.Difference}, plan.Policy(t.opts.Times)); causes != nil {
			return res, causes, alone, judge.Trial{}
		}
		if missed.OutOfTime {
			return nil, nil, false, missed
		}
	}
	return res, nil, false, missed
}

// addFinding confirms, reduces and files a finding, and returns the [Finding] in which it is counted.
func (t *Triage) addFinding(ctx context.Context, f *caseCause) (*Finding, error) {
	j := t.newJob(ctx, subject.Format{}, f.candidate)
	g := j.triage(ctx, caseInput{t, f}.failure())
	return g, j.wait()
}

// caseRules implements [rules], the steps of triage that depend on the kind of input, for cases. That includes streams of packets or commands once
// they have been written as cases.
type caseRules struct{ *job }

func (j caseRules) proofOf(f *caseCause) proof {
	failure := caseInput{j.Triage, f}.failure()
	return proof{failure: failure, original: failure, asSeen: f.once}
}

func (j caseRules) prove(ctx context.Context, seen *subject.Failure) proof {
	f := caseCauseOf(seen)
	f.once = !f.alwaysReduce && j.isSettled(ctx, f)
	var complete bool
	f.reduced, complete = cut(f.original, f.result)
	if f.once {
		return j.proofOf(f)
	}
	end := complete || j.asksReference(f) // without the final checks, a crash at the last step is noticed only now and then
	*f = j.confirmCase(ctx, *f, end, true)
	mayFailLater := f.cause.Kind != causekey.Divergence && !complete
	// A server may fail a while after its input.
	if neither := f.tally.Hits+f.tally.Shared == 0; neither && mayFailLater && ctx.Err() == nil {
		f.reduced = f.original
		*f = j.confirmCase(ctx, *f, true, true)
	}
	return j.proofOf(f)
}

// isSettled reports whether a finding needs no confirmation, because it cannot fail the campaign: for example, it is accepted, inherited or an open
// bug. On the way, it notes in f what the other side does with the same case.
func (j caseRules) isSettled(ctx context.Context, f *caseCause) bool {
	f.remembered = j.recalls(j.digestOf(f), f.candidate.Seed)
	if f.cause.Kind.OfOracle() {
		j.fail(j.askTarget(ctx, f))
	} else if f.candidate.Asked.IsInherited() || f.remembered {
		f.ruled = f.cause.asSeenOnBoth()
	}
	switch {
	case f.cause.Trigger == "" && reasonToAccept(j.opts.Baseline, f.cause.parts) != "": // reduction could change only the trigger
		return true
	case f.ruled.IsInherited():
		return true
	case f.ruled.IsFixed() && j.reference == refkind.OtherBuild: // between two builds, a fix passes
		return true
	}
	return j.onlyLists(f.cause.Kind) || j.isOpenBug(f)
}

func (j caseRules) file(ctx context.Context, p proof) *Finding {
	f := caseCauseOf(p.failure)
	f.previewed = j.shown != nil
	g, err := j.save(ctx, f)
	j.fail(err)
	return g
}

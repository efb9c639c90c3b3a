package triage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/internal/subject"
	"github.com/slotdiff/slotdiff/fuzz/internal/tracker"
	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// This file triages a case. Unlike a trace, it may differ as well as fail, and only a run says which causes it has. Each is named (case_name.go),
// confirmed (case_confirm.go), reduced and saved (case_save.go).

// finding is one cause of a case that is being triaged.
type finding struct {
	cause     named
	candidate Candidate
	original  *scenario.Case
	reduced   *scenario.Case
	result    *verdict.Result // of the smallest case that was seen to show the cause
	report    reduce.Report
	tally     judge.Tally
	rates     string // of the last trial of two builds
	trials    outcome.Trials
	alone     bool // the cause was seen on the oracle alone
	// runCauses are all causes of the run that first showed this one.
	runCauses []named
	// ruled is [Group.Ruling], and survival says how the other side handled the case.
	ruled    outcome.Outcome
	survival string
	// onReference is how the reference has failed on the case instead, if it has.
	onReference failure.Signature
	// If the case also crashes the reference or corrupts its memory, minimal says that it is fully reduced, and ambiguous that it is not.
	minimal, ambiguous bool
	// once is set if the cause needs no confirmation, because it cannot fail the campaign.
	once bool
	// remembered is set if the [Memory] has ruled on it.
	remembered bool
	// alwaysReduce is set if it is to be reduced even if the reference has it too.
	alwaysReduce bool
	// open is the bug that it belongs to, if that was known before its trial.
	open *tracker.Bug
}

func (f *finding) runOptions(end bool) runOptions {
	return runOptions{seed: f.candidate.runSeed(), end: end, alone: f.alone}
}

// shownBy returns the index of the finding's cause among causes, or -1.
func (f *finding) shownBy(causes []named) int {
	return slices.IndexFunc(causes, func(n named) bool { return n.Same(f.cause.Cause) && !n.signature.HasOtherFrames(f.cause.signature) })
}

// add runs a candidate, files its causes, and returns the group of the first.
func (t *Triage) add(ctx context.Context, c Candidate) (first *Group, err error) {
	original, err := prepare(c, fmt.Sprintf("slotdiff fuzz, seed %d, episode %d", c.Seed, c.Episode))
	if err != nil {
		return nil, err
	}
	needsNoRun := c.settled() || c.onBoth() && !t.opts.OnlyNew
	if needsNoRun && c.Result == nil { // unless two builds are compared, one hit on the reference excuses the target
		return t.saveOnce(ctx, &finding{candidate: c, original: original, reduced: original})
	}
	res, causes, alone, missed := t.reproduce(ctx, original, c)
	if c.onBoth() { // the question is only whether the target has it more often
		causes = slices.DeleteFunc(causes, func(n named) bool { return n.Kind != c.Kind })
	}
	if !slices.ContainsFunc(causes, func(n named) bool { return t.standsFor(n, c) }) {
		once := finding{candidate: c, original: original, reduced: original, result: res, tally: missed.Until(ctx), trials: missed.Saved()}
		if first, err = t.saveOnce(ctx, &once); err != nil {
			return nil, err
		}
	}
	for _, ca := range causes {
		f := &finding{cause: ca, candidate: c, original: original, result: res, alone: alone, runCauses: causes}
		g, err := t.tryOrCount("key "+ca.Key(), Candidate{Episode: c.Episode}, func() (*Group, error) { return t.file(ctx, f) })
		if err != nil {
			return nil, err
		}
		first = cmp.Or(first, g)
	}
	if c.Stable && t.copy(first).ruling() == judge.Noise {
		return t.saveOnce(ctx, &finding{candidate: c, original: original, reduced: original, result: res})
	}
	return first, nil
}

// standsFor reports whether a cause that a candidate's case shows may take the place of what the engine saw. A difference does not stand for a crash
// or a missing reply, and a difference that the baseline accepts does not stand for any other difference.
func (t *Triage) standsFor(n named, c Candidate) bool {
	engineSawFailure := c.Kind == TargetCrash || c.Kind == TargetHang || c.Report != "" || c.Late
	switch {
	case c.Asked != nil && n.Kind != c.Kind: // that may be inherited
		return false
	case c.Result != nil || n.fault != nil:
		return true
	case engineSawFailure:
		return false
	}
	return reasonToAccept(t.opts.Baseline, n.parts) == "" || slices.ContainsFunc(n.parts, func(p verdict.Cause) bool { return strings.HasPrefix(p.Key, c.Key) })
}

// reproduce runs a case until it fails: at most Times times, or as often as two builds need to call a difference rare. A suspected failure of
// the oracle is tried on the oracle alone first, because an earlier difference would end a run of both sides. If no run fails, missed is
// their trial. res is nil if ctx ended first.
func (t *Triage) reproduce(ctx context.Context, original *scenario.Case, c Candidate) (
	res *verdict.Result, causes []named, alone bool, missed judge.Trial,
) {
	if c.Result != nil {
		res = renumbered(c.Result, c.Case, original)
		if causes = name(t.opts.Baseline, original, res); causes != nil {
			return res, causes, false, missed
		}
	}
	ofOracle, policy := c.Kind.OfOracle(), judge.Retrying(t.opts.Times)
	switch {
	case t.opts.OnlyNew && ofOracle: // one run may name it, and only the target's answer counts
		policy = judge.Retrying(1)
	case t.opts.OnlyNew && c.Kind == Divergence:
		policy = judge.PolicyFor(true, 1)
	}
	for _, alone := range []bool{true, false} {
		onlyOracleMatters := ofOracle && (c.Undefined || t.opts.OnlyNew)
		skipsMode := alone && !ofOracle || !alone && onlyOracleMatters
		if skipsMode {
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
		in := reruns{input: runFunc(rerun), together: true}.forJudge()
		in.Settled = func() bool { return causes != nil }
		sought := finding{cause: named{Cause: cause.Cause{Kind: c.Kind, Core: c.Note}}}
		if missed = t.try(ctx, &sought, in, judge.Observation{Class: judge.Difference}, policy); causes != nil {
			return res, causes, alone, judge.Trial{}
		}
		if missed.OutOfTime {
			return nil, nil, false, missed
		}
	}
	return res, nil, false, missed
}

// file rules on a finding, reduces it if it may count, and returns its group.
func (t *Triage) file(ctx context.Context, f *finding) (*Group, error) {
	f.remembered = t.recalls(t.digestOf(f), f.candidate.Seed)
	if f.cause.Kind.OfOracle() {
		if err := t.askTarget(ctx, f); err != nil {
			return nil, err
		}
	} else if f.candidate.Asked.IsInherited() || f.remembered {
		f.ruled = f.cause.asSeenOnBoth()
	}
	accepted := f.cause.Trigger == "" && reasonToAccept(t.opts.Baseline, f.cause.parts) != "" // reduction could change only the trigger
	excused := f.ruled.IsInherited() || f.ruled.IsFixed() && t.opts.OnlyNew
	cannotFail := accepted || excused || t.onlyLists(f.cause.Kind)
	if cannotFail || t.isOpenBug(f) {
		f.reduced, _ = cut(f.original, f.result)
		f.once = true
	} else {
		t.reduce(ctx, f)
	}
	return t.save(f)
}

// reduce confirms a finding, reduces its case and confirms the result. If the reduced case is not confirmed, the reduction is repeated with
// a stricter test. If that fails too, or ctx ends, the unreduced case is kept.
func (t *Triage) reduce(ctx context.Context, f *finding) {
	var end bool
	f.reduced, end = cut(f.original, f.result)
	complete := end
	end = end || t.asksReference(f) // without the final checks, a crash at the last step is noticed only now and then
	*f = t.confirm(ctx, *f, end, true)
	mayFailLater := f.cause.Kind != Divergence && !complete
	// A server may fail a while after its input.
	if neither := f.tally.Hits+f.tally.Shared == 0; neither && mayFailLater && ctx.Err() == nil {
		f.reduced, end = f.original, true
		*f = t.confirm(ctx, *f, end, true)
	}
	if c := f.candidate; c.Small && c.Result != nil {
		if c.Asked != nil {
			f.onReference = cmp.Or(f.onReference, c.Asked.Reference)
		}
		t.compareByInput(ctx, f, true)
		return
	}
	if !f.confirmed() {
		return
	}
	minimal := t.minimize(ctx, f, end)
	t.compareByInput(ctx, f, minimal)
}

// minimize replaces a confirmed finding with its reduced form, if that is confirmed too. It reports whether the reduction was complete.
func (t *Triage) minimize(ctx context.Context, f *finding, end bool) bool {
	first, took := *f, waitsOf(f.result)
	shows := func(ctx context.Context, c *scenario.Case) bool {
		_, causes := t.run(ctx, took.limit(c), first.runOptions(end))
		return first.shownBy(causes) >= 0
	}
	always := func(ctx context.Context, c *scenario.Case) bool {
		for range t.opts.Times {
			if !shows(ctx, c) {
				return false
			}
		}
		return true
	}
	opts := t.reduceOptions()
	if f.candidate.Small {
		opts.Budget = min(SmallBudget, opts.Budget)
	}
	reducing, stop := until(ctx, t.reducing)
	defer stop()
	from := first.reduced
	if part, err := f.part(); err == nil && part != nil && shows(reducing, part) {
		from = part
	}
	for _, test := range []reduce.Shows{shows, always} {
		if reducing.Err() != nil {
			break
		}
		small := first
		small.reduced, small.report = reduce.Case(reducing, from, opts, test)
		if res, causes := t.run(ctx, small.reduced, first.runOptions(end)); first.cause.Kind == Divergence && first.shownBy(causes) >= 0 {
			small.reduced, _ = cut(small.reduced, res) // the budget may have left steps after the difference
		}
		t.together(ctx, &small, end)
		if small = t.confirm(ctx, small, end, false); !small.confirmed() || small.tally.OutOfTime {
			continue
		}
		// The reduction may have slipped from a new crash to an old one in the same function.
		small.onReference = ""
		if t.asksReference(&small) {
			small.onReference = shownIn(t.onReference(ctx, &small, 0)).Failure
		}
		if small.onReference == "" || small.onReference != small.cause.signature {
			*f = small
		}
		return !small.report.OutOfTime
	}
	return false
}

// compareByInput is for an input on which two builds fail under different names. A function may have been renamed, and the layout of each
// build decides how corrupt memory shows. Unless the input is minimal, another part of it could be what breaks the reference.
func (t *Triage) compareByInput(ctx context.Context, f *finding, minimal bool) {
	ours, theirs := f.cause.signature, f.onReference
	notTargetsOwn := ours == "" || f.cause.Kind.OfOracle() || f.ruled.IsInherited()
	switch {
	case !t.opts.OnlyNew || notTargetsOwn || ours == theirs:
	case !theirs.MayCause(ours) && !(theirs.Crashed() && ours.Crashed()):
	case minimal:
		f.minimal, f.runCauses, f.candidate.Asked = true, nil, nil
		*f = t.confirm(ctx, *f, true, true)
	default:
		f.ambiguous = true
	}
}

// part returns the prepared [Candidate.Part], or nil.
func (f *finding) part() (*scenario.Case, error) {
	c := f.candidate
	if c.Part == nil {
		return nil, nil
	}
	c.Case = c.Part
	return prepare(c, f.original.Header.Source)
}

// together switches a finding from the oracle alone to both sides, as a replay would run the case, if the cause shows there too.
func (t *Triage) together(ctx context.Context, f *finding, end bool) {
	if f.alone && ctx.Err() == nil {
		_, causes := t.run(ctx, f.reduced, runOptions{seed: f.candidate.runSeed(), end: end})
		f.alone = f.shownBy(causes) < 0
	}
}

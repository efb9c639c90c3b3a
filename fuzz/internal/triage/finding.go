package triage

import (
	"cmp"
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/internal/tracker"
	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// finding is a candidate that is being triaged.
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

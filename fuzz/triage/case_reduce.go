package triage

import (
	"cmp"
	"context"

	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// reduce confirms and reduces a finding without filing it.
func (t *Triage) reduce(ctx context.Context, f *caseCause) *caseCause {
	r := t.newJob(ctx, subject.Format{}, f.candidate).rules
	return caseCauseOf(r.reduceIfWorthIt(ctx, r.prove(ctx, caseInput{t, f}.failure())).failure)
}

func (j caseRules) reduceIfWorthIt(ctx context.Context, p proof) proof {
	switch f, c := caseCauseOf(p.failure), j.origin; {
	case p.asSeen:
		return p
	case c.Small && c.Result != nil:
		p.reduced = true
		if c.Asked != nil {
			f.onReference = cmp.Or(f.onReference, c.Asked.Reference)
		}
	case f.confirmed():
		p = j.reduceCase(ctx, p)
	default:
		return p
	}
	j.compareByInput(ctx, caseCauseOf(p.failure), p.reduced)
	return p
}

// reduceCase reduces a case until triage stops reducing. It sets no time budget, because [caseInput.Shrink] gives each round its own.
func (j caseRules) reduceCase(ctx context.Context, p proof) proof {
	limit, release := until(ctx, j.reducing)
	defer release()
	if f := caseCauseOf(p.failure); !f.cause.Kind.OfOracle() && f.ruled == "" && j.wantsPreview(limit) {
		j.shown = j.previewCase(*f)
	}
	return j.reduceFailure(ctx, limit, p)
}

// Shrink implements [subject.Evidence]. The smaller case keeps the result of the larger one until it has had its own trial. Other crashes that come up
// during the reduction are not reported here, because the register records them.
func (in caseInput) Shrink(ctx context.Context, p subject.Proof, _ func(*subject.Failure)) (stages []*subject.Failure, tries int, _ error) {
	t, small := in.triage, *in.finding
	took, runs, opts := waitsOf(small.result), 1, t.reduceOptions()
	if p.Strict {
		runs = t.opts.Times
	}
	if small.candidate.Small {
		opts.Budget = min(SmallBudget, opts.Budget)
	}
	shows := func(ctx context.Context, c *scenario.Case) bool {
		for range runs {
			if !in.isShownBy(ctx, took.limit(c)) {
				return false
			}
		}
		return true
	}
	if part, err := small.part(); err == nil && part != nil && shows(ctx, part) {
		small.reduced = part
	}
	small.reduced, small.report = reduce.Case(ctx, small.reduced, opts, shows)
	return []*subject.Failure{in.failure(), caseInput{t, &small}.failure()}, small.report.Tries, nil
}

// isShownBy reports whether one run of another case has the finding's cause.
func (in caseInput) isShownBy(ctx context.Context, c *scenario.Case) bool {
	f := in.finding
	if sheet := f.candidate.judged; sheet != nil {
		return sheet.shownIn(c, runner.Run(ctx, c, sheet.seeded(f.candidate.runSeed()))) != nil && ctx.Err() == nil
	}
	_, causes := in.triage.run(ctx, c, f.runOptions(f.end))
	return f.shownBy(causes) >= 0
}

func (j caseRules) confirmSmaller(ctx context.Context, old *proof, smaller *subject.Failure, _ bool) (_ proof, ok bool) {
	small := *caseCauseOf(smaller)
	if small.cause.Kind == causekey.Divergence {
		if res, causes := j.Triage.run(ctx, small.reduced, small.runOptions(small.end)); small.shownBy(causes) >= 0 {
			small.reduced, _ = cut(small.reduced, res) // a reduction that ran out of time may have left steps after the difference
		}
	}
	j.together(ctx, &small, small.end)
	if small = j.confirmCase(ctx, small, small.end, false); !small.confirmed() || small.tally.OutOfTime {
		return proof{}, false
	}
	small.onReference = ""
	if j.asksReference(&small) {
		small.onReference = shownIn(j.onReference(ctx, &small, 0)).Failure
	}
	p := j.proofOf(&small)
	// The reduction may have slipped from a new crash to an old one in the same function.
	if small.onReference != "" && small.onReference == small.cause.signature {
		p = *old
	}
	p.reduced = !small.report.OutOfTime
	return p, true
}

// compareByInput handles an input on which both builds fail, but with different signatures. That can still be one bug: a function may have been
// renamed, and the memory layout of each build decides how corruption shows. If the input is minimal, it is tried again, and the two failures may
// count as the same. Otherwise the finding is marked as ambiguous, because another part of the input could be what breaks the reference.
func (t *Triage) compareByInput(ctx context.Context, f *caseCause, minimal bool) {
	ours, theirs := f.cause.signature, f.onReference
	notTargetsOwn := ours == "" || f.cause.Kind.OfOracle() || f.ruled.IsInherited()
	switch {
	case t.reference != refkind.OtherBuild || notTargetsOwn || ours == theirs:
	case !theirs.MayCause(ours) && !(theirs.Crashed() && ours.Crashed()):
	case minimal:
		f.minimal, f.runCauses, f.candidate.Asked = true, nil, nil
		*f = t.confirmCase(ctx, *f, true, true)
	default:
		f.ambiguous = true
	}
}

// part returns [Candidate.Part], the piece of the case that a reduction tries first, ready to run. It returns nil if there is none.
func (f *caseCause) part() (*scenario.Case, error) {
	c := f.candidate
	if c.Part == nil || c.judged != nil { // a part that comes from a sheet needs no preparation
		return c.Part, nil
	}
	c.Case = c.Part
	return prepare(c, f.original.Header.Source)
}

// together switches a finding that was seen on the reference alone to runs of both sides, if the cause shows there too. A replay runs both sides, so
// the saved case should fail that way.
func (t *Triage) together(ctx context.Context, f *caseCause, end bool) {
	if f.alone && ctx.Err() == nil {
		_, causes := t.run(ctx, f.reduced, runOptions{seed: f.candidate.runSeed(), end: end})
		f.alone = f.shownBy(causes) < 0
	}
}

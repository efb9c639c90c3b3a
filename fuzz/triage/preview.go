package triage

import (
	"context"
	"crypto/sha256"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// This file shows a failure between its confirmation and its reduction. A failure gets no preview if its reduction may well excuse it.
//
// Invariant: a preview files nothing and counts nothing.

// Preview is a confirmed failure whose input is about to be reduced.
type Preview struct {
	// Finding has no directory yet, and its cause may still lack the trigger.
	Finding Finding
	// Slug names the failure in a file name.
	Slug string
	// Input is the input as it was confirmed. Replay returns the command that replays a copy of it.
	Input  evidence.File
	Replay func(path string) string
}

// followUp receives the finding in which a previewed failure is counted after its reduction, or nil if it is a known bug or a known change. A nil
// followUp stands for a failure that has not been shown.
type followUp func(*Finding)

func (f followUp) send(g *Finding) {
	if f != nil {
		f(g)
	}
}

// wantsPreview reports whether anybody takes previews, and a reduction that ends with limit has any time.
func (t *Triage) wantsPreview(limit context.Context) bool {
	return t.opts.OnPreview != nil && limit.Err() == nil
}

// mayBeAccepted reports whether the baseline may accept a cause once a reduction has found its trigger.
func (t *Triage) mayBeAccepted(c cause.Cause) bool {
	if t.opts.Baseline == nil || c.Kind != causekey.Divergence && c.Kind != cause.Invariant {
		return false
	}
	c.Trigger = ""
	return t.opts.Baseline.MayAccept(cause.Stable(c.Key()))
}

// previewOfBug shows a finding with the page of its bug, unless the finding passes or the bug is a stored one.
func (t *Triage) previewOfBug(p Preview, b *tracker.Bug) followUp {
	if !t.counts(&p.Finding) || t.match(*b) != nil {
		return nil
	}
	b.Status, b.Last = "", t.opts.Build
	p.Finding.Page = *b.Described()
	return t.opts.OnPreview(p)
}

// previewTrace shows the failure of a trace or a schedule.
func (j *job) previewTrace(p *proof) followUp {
	f := p.failure
	switch {
	case !p.counts(), j.likely, j.mayBeAccepted(f.Cause):
		return nil
	case p.trial.OfOtherSide() != "": // the smaller input may show that both failures are one
		return nil
	}
	g, bug := j.findingOfProof(p), j.asBug(p)
	g.identify(p.cause(), j.origin, resultOf(f.Cause, sha256.Sum256(bug.Text), p.began))
	j.excuseBug(&g)
	j.rejudge(&g)
	g.Cause = f.Cause.Key()
	return j.previewOfBug(Preview{g, f.Cause.Slug(), evidence.File{Name: bug.Kind.File(), Data: bug.Text}, j.replayCommand}, bug)
}

// previewCase shows the failure or the difference of a case. It works on a copy of the cause.
func (j *job) previewCase(f caseCause) followUp {
	switch {
	case j.mayBeAccepted(f.cause.Cause):
		return nil
	case f.onReference != "": // the smaller input may show that both failures are one
		return nil
	}
	f.dropStepsAfterCrash()
	g := j.describe(&f)
	g.Steps = len(f.reduced.StepList())
	files, err := j.filesOf(&g, &f)
	if err != nil { // filing the finding reports it
		return nil
	}
	replay := func(path string) string { return j.replay(path, &f) }
	return j.previewOfBug(Preview{g, f.cause.Slug(), files[0], replay}, j.bugOf(&f))
}

// holdsUnreduced reports whether the first change of a campaign holds under the seeds that confirm a reduced input, before its reduction. The
// reduction falls back to this input, so the change is then certain. A later difference may be an effect of a filed change, and a race would need
// another trial, so both wait for their reduction.
func (j *changeJob) holdsUnreduced(ctx context.Context, c *change) bool {
	switch {
	case !j.wantsPreview(ctx), j.Given, j.changes.failing > 0, c.sought.race != nil:
		return false
	case j.opts.Baseline != nil && j.opts.Baseline.MayAccept(string(causekey.Divergence)): // only the reduction finds the origin
		return false
	}
	left := j.sample(ctx, c.input, []answers.Difference{c.sought.Difference}, question{first: resultSeeds, n: judge.Seeds - 1, isOpen: isNoNoise})
	return ctx.Err() == nil && slices.ContainsFunc(left, func(s suspect) bool { return s.Rule() == judge.Confirmed })
}

// previewChange shows a change that holds unreduced.
func (j *changeJob) previewChange(c *change) followUp {
	d := c.sought.Difference
	files, page := c.input.Describe(d, c.sought.rate())
	named := causeOfChange(d, d.Title())
	g := Finding{Confirmed: judge.Seeds, Times: judge.Seeds, Steps: c.input.Steps(), Page: *page}
	g.Page.Title, g.Page.Unreduced = named.Title, g.Steps > subject.FewSteps
	g.identify(named, j.origin, new(verdict.Result))
	return j.opts.OnPreview(Preview{g, named.Slug(), files[0], j.Replay})
}

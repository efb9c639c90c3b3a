package triage

import (
	"bytes"
	"context"
	"hash/crc32"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file lets hits of known bugs skip their trial and reduction. Such hits are only counted: an input goes into a bug's folder only after it has
// been reduced, and matched by [tracker.Same].

// Screen reports whether a candidate is a hit of a known bug, which counts as a duplicate and needs no [Triage.Add]. Screening takes a few runs at
// most, so that such hits do not queue up behind a reduction. The context search ends when the campaign stops searching.
func (t *Triage) Screen(ctx, search context.Context, c *Candidate) (known bool, _ error) {
	if c.Failure == nil {
		return false, nil
	}
	ctx, cancel := until(ctx, t.running)
	defer cancel()
	c.job = t.jobFor(search, *c)
	rest := c.job.screen(ctx, c.Failure)
	err := c.job.wait()
	if rest == nil {
		c.done()
		return true, err
	}
	rest.Done, c.Failure = c.Failure.Done, rest
	return false, err
}

func (c *Candidate) done() {
	if c.Failure != nil && c.Failure.Done != nil {
		c.Failure.Done()
	}
	if c.Mismatch != nil {
		c.Mismatch.Done()
	}
}

// isProbablyOld reports whether the reference has already shown the same symptom as f, and so f is probably not new. It is false unless the input of
// f is a [subject.Separable].
func isProbablyOld(f *subject.Failure) bool {
	r := f.Engine.Format().Register
	if !isSeparable(f) {
		return false
	}
	seenOnReference := r.Excused(f.Signature) > 0 && r.Reference.Has(f.Signature)
	return seenOnReference || r.Pooled("", f.Signature).Examined
}

// screen returns nil for a hit of a known bug. Otherwise it returns the failure, if possible on an input from which the triggers of known bugs have
// been removed. A reduction of that input then cannot end up at one of those bugs.
func (j *job) screen(ctx context.Context, f *subject.Failure) *subject.Failure {
	if !isSeparable(f) || j.format.Given || j.isOnlyListed(f) {
		return f
	}
	if j.likely {
		return j.sampled(f)
	}
	j.tryTable(ctx, f)
	for _, b := range j.bugs.Unfixed(tracker.Trace) {
		if slices.ContainsFunc(j.screened, func(old *tracker.Bug) bool { return bytes.Equal(old.Text, b.Text) }) {
			continue
		}
		j.screened = append(j.screened, b)
		known, features, ok := j.resembles(ctx, b, f)
		hasStack, inherited := b.Signature.HasStack() || f.Signature.HasStack(), b.Inherited == tracker.Yes && j.format.Reference.IsLive()
		if !ok || hasStack && !b.HasStackOf(f.Signature) {
			continue
		}
		if inherited || !hasStack {
			if f, ok = j.dependsOn(ctx, f, features, 1); !ok || !j.reproducesOn(ctx, f, inherited) {
				continue
			}
		}
		j.format.Avoid.Hit(known.Avoidable(b.Signature)...)
		j.bugs.Met(b)
		judge.Enter(j.format.Register, f.Signature, outcome.Duplicate)
		if inherited || hasStack {
			return nil
		}
		j.likely, j.announced = true, j.bugs.IsStored() && b.Status == tracker.Open
		return j.sampled(f)
	}
	return f
}

// isOnlyListed reports whether a failure only has to be listed: the reference has had it in the same run, and nothing needs its trigger, because
// there is no --bugs and the search avoids no triggers.
func (j *job) isOnlyListed(f *subject.Failure) bool {
	return f.Shared != "" && j.format.Avoid == nil && !j.bugs.IsStored()
}

// sampled decides whether to reduce a failure that needs the trigger of a known bug, and so is probably that bug. It returns nil for most such
// failures, and f for a few, which are reduced anyway: a second bug may need the same trigger for its set-up.
func (j *job) sampled(f *subject.Failure) *subject.Failure {
	if !j.hasDoubled() { // each sample needs twice as many hits as the one before
		return nil
	}
	if j.search.Err() != nil { // samples are taken only beside the search
		return nil
	}
	if !j.announced || j.drawsSample(f) {
		return f
	}
	return nil
}

// certainSample is the number of hits from which on [job.drawsSample] always returns true. Below it, the chance is the number of hits divided by
// certainSample.
const certainSample = 32

// drawsSample decides at random whether to reduce one of the first hits of a bug that an earlier campaign has reported. Each campaign counts hits
// from zero, so short nightly campaigns would otherwise reduce one hit in four for as long as the bug is open. With this random choice they reduce
// about one in twenty, even of a bug that is seldom hit.
func (j *job) drawsSample(f *subject.Failure) bool {
	return int(crc32.ChecksumIEEE([]byte(f.Input.Name()))%certainSample) < j.nth
}

// resembles reports whether f has a symptom like that of the known bug b, and its input has all the features that b needs. It also returns the input
// of b and those features.
func (j *job) resembles(ctx context.Context, b *tracker.Bug, f *subject.Failure) (known subject.Separable, features []string, ok bool) {
	if !b.IsSmall() {
		return nil, nil, false
	}
	in, _ := j.format.Parse(ctx, b.Kind.File(), b.Text) // the review of the stored bugs reports an error
	if known, ok = in.(subject.Separable); ok {
		features, ok = known.Needs(b.Signature, f.Signature)
	}
	return known, features, ok && f.Input.(subject.Separable).Has(features)
}

// dependsOn reports whether removing any one of the features makes the failure disappear for the given number of runs. If the failure occurs without
// a feature, dependsOn returns the failure from that run instead of f.
func (j *job) dependsOn(ctx context.Context, f *subject.Failure, features []string, runs int) (_ *subject.Failure, depends bool) {
	for _, feature := range slices.Repeat(features, runs) {
		run, _ := j.run(ctx, f.Input.(subject.Separable).Without(feature), subject.Request{Target: true, Sought: f.Signature, Quick: true})
		if rest := run.Find(f.Signature); rest != nil {
			return rest, false
		}
		if !run.Complete {
			return f, false
		}
	}
	return f, true
}

// reproducesOn reports whether the unchanged input still fails, which rules out that the failure disappeared by chance. For an inherited bug, it must
// fail on the reference.
func (j *job) reproducesOn(ctx context.Context, f *subject.Failure, reference bool) bool {
	if f.Input.Virtual() && !reference {
		return true
	}
	ours, theirs := j.run(ctx, f.Input, subject.Request{Target: !reference, Reference: reference, Sought: f.Signature, Quick: true})
	return ours.Find(f.Signature) != nil || theirs.Find(f.Signature) != nil
}

// tryTable runs those traces in the table of known bugs that might explain the failure f, each once in a campaign. A trace on which the target fails
// is confirmed and filed like any reduced input. That takes far less time than reducing f to the same trace.
func (j *job) tryTable(ctx context.Context, f *subject.Failure) {
	var trials sync.WaitGroup
	for _, row := range tracker.Table() {
		if in, _, ok := j.resembles(ctx, row, f); ok && in.Fits() {
			once, _ := j.failures.table.LoadOrStore(row, new(sync.Once))
			trials.Go(func() { once.(*sync.Once).Do(func() { j.tryRow(ctx, row, in) }) })
		}
	}
	trials.Wait()
}

func (j *job) tryRow(ctx context.Context, row *tracker.Bug, in subject.Separable) {
	isFiled := func(b *tracker.Bug) bool { return b.Row == row.Row && slices.Equal(b.Trigger, in.Trigger()) }
	if slices.ContainsFunc(j.bugs.Unfixed(tracker.Trace), isFiled) {
		return
	}
	f := j.showRow(ctx, row, in)
	if f == nil {
		return
	}
	own := j.sighted(f)
	p := own.confirm(ctx, f, true)
	if rest, _ := own.dependsOn(ctx, f, in.Avoidable(f.Signature), 1); rest == f {
		p.row, p.ofTable, p.reduced = row.Row, true, true
	} else { // the server fails on any input, or on a command that only creates the data
		p = own.rules.reduceIfWorthIt(ctx, p)
	}
	own.rules.file(ctx, p)
}

// showRow returns the target's failure on a trace from the table of known bugs, or nil. The table only names bugs, so a crash may have any stack.
func (j *job) showRow(ctx context.Context, row *tracker.Bug, in subject.Input) *subject.Failure {
	run, _, _ := in.Run(ctx, subject.Request{Target: true, Sought: row.Signature}) // a server that cannot run it has not shown it
	for _, f := range run.Failures {
		if f.Signature == row.Signature || tracker.IsFatal(row.Signature) && tracker.IsFatal(f.Signature) {
			return f
		}
	}
	return nil
}

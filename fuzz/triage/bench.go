package triage

import (
	"context"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fuzz/caseinput"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// caseBench is the [tracker.Bench] for cases.
type caseBench struct{ *Triage }

func (caseBench) Takes(b *tracker.Bug) bool { return b.Kind == tracker.Case }

func (caseBench) Check(ctx context.Context, file string, b *tracker.Bug) error {
	c, err := caseOf(file, b)
	if err != nil {
		return err
	}
	return runner.StaysLocal(c, loopback.In(ctx))
}

func caseOf(file string, b *tracker.Bug) (*scenario.Case, error) {
	c, err := scenario.Parse(file, b.Text)
	if err != nil {
		return nil, err
	}
	c.Loose = true
	if err := runner.Check(c); err != nil {
		return nil, err
	}
	return prepare(Candidate{Case: c}, "")
}

// isAlike reports whether a failure or a difference has the symptom of a bug. A reduced case has only one thing to crash on.
func isAlike(b *tracker.Bug, key string, signature failure.Signature, reduced bool) bool {
	if b.Cause == "" { // it names no symptom, so any counts
		return true
	}
	if reduced && tracker.IsFatal(b.Signature) && tracker.IsFatal(signature) {
		return true
	}
	own, other := causekey.Parse(b.Cause), causekey.Parse(key)
	own.After, other.After = "", ""
	return own == other
}

func (caseBench) Needs(known, found *tracker.Bug) (features []string, alike bool) {
	trigger := known.Trigger
	if trigger == nil { // it has not been run
		if c, err := caseOf(tracker.Case.File(), known); err == nil {
			trigger = caseinput.Trigger(c, 0, readsState(known.Cause))
		}
	}
	// Two parts of a packet or a command may crash a server in two places, and the trigger does not tell them apart.
	return trigger, isAlike(known, found.Cause, found.Signature, false) && slices.Equal(trigger, found.Trigger)
}

func readsState(key string) bool {
	return causekey.Parse(key).Kind == causekey.Divergence && causekey.SeverityOf(key) == causekey.Data
}

func (t caseBench) Show(ctx context.Context, b *tracker.Bug, without ...string) (_ *tracker.Bug, reached bool) {
	f, reached := t.sight(ctx, b, without)
	if f == nil {
		return nil, reached
	}
	return t.bugOf(f), true
}

// sight runs the case of a bug. A failure needs only the target, and one of the reference must not end its run.
func (t caseBench) sight(ctx context.Context, b *tracker.Bug, without []string) (_ *finding, reached bool) {
	c, err := caseOf(tracker.Case.File(), b)
	if err != nil || b.Signature == "" && t.opts.Oracle == nil {
		return nil, false
	}
	names := caseinput.Names(c)
	c.Keep(func(i int, _ *scenario.Step) bool { return !slices.Contains(without, names[i]) })
	c.Header.TargetOnly = c.Header.TargetOnly || b.Signature != "" && len(c.Header.Mixes) == 0
	if c, err = reparse(c); err != nil {
		return nil, without != nil // the other steps depend on those
	}
	res, causes := t.run(ctx, c, runOptions{seed: b.Seed, end: true})
	at := slices.IndexFunc(causes, func(n named) bool { return !n.Kind.OfOracle() && isAlike(b, n.Key(), n.signature, b.Reduced) })
	if at < 0 {
		return nil, res.Verdict == verdict.Pass || without != nil && ctx.Err() == nil
	}
	if b.ID != "" && causes[at].signature != "" {
		judge.Enter(t.register, causes[at].signature, outcome.Duplicate)
	}
	return &finding{cause: causes[at], candidate: Candidate{Case: c, Seed: b.Seed}, original: c, reduced: c, result: res, whoever: true}, true
}

func (t caseBench) Shrink(ctx context.Context, b *tracker.Bug) *tracker.Bug {
	f, _ := t.sight(ctx, b, nil)
	if f == nil {
		return nil
	}
	if t.reduce(ctx, f); f.report.Tries == 0 {
		return nil
	}
	return t.bugOf(f)
}

// bugOf returns a finding for a collection.
func (t *Triage) bugOf(f *finding) *tracker.Bug {
	c, err := record(f.reduced, f.result, t.opts.Oracle)
	if err != nil {
		c = f.reduced // publish reports it
	}
	b := tracker.OfText(scenario.Format(c))
	b.Cause, b.Signature, b.Row = f.cause.Key(), f.cause.signature, f.candidate.Inherited()
	b.Seed, b.Hits, b.Runs = f.candidate.runSeed(), f.tally.Hits, f.tally.Runs
	b.Reduced = f.candidate.Small || f.report.Tries > 0 && !f.report.OutOfTime
	b.Trigger = caseinput.Trigger(f.reduced, f.cause.step, readsState(b.Cause))
	b.Page = pageOf(f)
	b.Title = tracker.Title(slices.DeleteFunc(slices.Clone(b.Trigger), func(name string) bool { return strings.HasPrefix(f.cause.Core, name) }), f.cause.Core)
	return b
}

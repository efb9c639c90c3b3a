package swarm

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// proof is the trial of one trace.
type proof struct {
	// sighting is a run with the violation.
	sighting
	judge.Trial
	// trials also has those of the traces that were tried before.
	trials outcome.Trials
	// referenceFailed is set if the reference has had any violation on the trace.
	referenceFailed bool
}

// then returns a later proof with the samples of both.
func (p proof) then(later proof) proof {
	later.trials = slices.Concat(p.trials, later.trials)
	return later
}

// excused reports whether the reference has the violation too, and the campaign does not fail for it.
func (p *proof) excused() bool {
	return p.Ruling == judge.Inherited && p.Outcome() != outcome.InheritedUnsafe
}

// returns reports whether the trace has shown the violation again, on either side.
func (p *proof) returns() bool { return p.Hits+p.Shared > 0 }

// counts reports whether the violation has come again, and fails the campaign.
func (p *proof) counts() bool {
	return p.Outcome() == outcome.InheritedUnsafe || p.Ruling == judge.Confirmed && p.Hits > 0
}

const (
	// firstRound is enough reruns for a violation that both builds always have.
	firstRound = 3
	// laterRound gets one that never returns through its trial in two more rounds. Each waits two seconds for its new clusters.
	laterRound = (judge.LoneReruns - firstRound + 1) / 2
)

// width is how many reruns go on at once, over all trials.
func (e *Engine) width() int { return min(laterRound, firstRound*e.Parallel) }

// prove has the judge try a violation. A cluster keeps something of its earlier episodes, such as a rewritten append-only file, so one that
// does not return on new servers is tried again behind them. Before that, it is tried with I/O threads that need no load to wake them.
func (in *inquiry) prove(s sighting) proof {
	p := in.try(s, false)
	retry := func(t *trace.Trace) {
		if t != nil && !p.returns() && !p.OutOfTime {
			other := *s.Result
			other.Trace, other.History, other.Clients = t, nil, nil
			p = p.then(in.try(sighting{&other, s.Violation}, false))
		}
	}
	retry(in.withAwakeThreads(s.Trace))
	if len(s.History) > 0 {
		retry(s.Trace.After(s.History))
	}
	return p
}

// try has the judge try one trace on new clusters. A reduced one has only one thing to crash on, whatever each build calls it.
func (in *inquiry) try(s sighting, reduced bool) proof {
	t := &trial{inquiry: in, seen: s, last: s}
	input := judge.Input{Register: in.register, Name: nameOf(s.Trace), Parallel: in.width(), Slow: !in.Beside}
	if in.obstacles.abound() && in.register.Reference.Has(s.Signature()) { // some such trial is always open, so the search cannot wait for them
		input.Register, input.Slow = in.register.Apart(), false
	}
	policy := judge.PolicyFor(in.env.OnlyNew, firstRound)
	policy.Sights = policy.TwoBuilds
	input.Rerun = func(ctx context.Context) judge.Sample { return t.sample(ctx, true, policy.TwoBuilds) }
	if !policy.TwoBuilds && in.reference != nil {
		input.Control = func(ctx context.Context, _ int, _ bool) judge.Sample { return t.sample(ctx, false, true) }
	}
	tried := judge.Try(in.ctx, input, judge.Observation{
		Place: string(s.Check), Class: classOf(s.Violation), Duty: in.dutyOf(s.Violation), Fuzzed: reduced && s.Fatal(), Reduced: reduced,
		Seen: judge.Sample{Hit: true, Target: judge.Shown{Failure: s.Signature()}, Reference: judge.Shown{Unfinished: in.reference != nil}},
	}, policy)
	p := proof{sighting: sighting{new(*t.last.Result), t.last.Violation}, Trial: tried, trials: tried.Saved()}
	p.Trace, p.referenceFailed = s.Trace, in.register.Reference.On(input.Name) != nil
	return p
}

// classOf says how much proof a violation needs. A busy machine can cause one that is only a wait, so that has to come again.
func classOf(v *drive.Violation) judge.Class {
	if v.Fatal() && !v.Waited {
		return judge.Fatal
	}
	return judge.Broken
}

func (e *Engine) dutyOf(v *drive.Violation) judge.Duty {
	switch {
	case e.env.OnlyNew || v.OfReference:
		return judge.Conform
	case v.Fatal() || v.Check == drive.Durable:
		return judge.Survive
	}
	return judge.Hold
}

// trial is the runs of one proof.
type trial struct {
	*inquiry
	seen sighting

	mu   sync.Mutex
	last sighting
}

// sample runs the trace on one build, or on both at once, so that they meet the same load.
func (t *trial) sample(ctx context.Context, onTarget, onReference bool) (s judge.Sample) {
	if t.trying.Acquire(ctx, 1) != nil {
		return s // the judge leaves out a run during which ctx has ended
	}
	defer t.trying.Release(1)
	o, wanted := drive.Options{Fresh: true, Only: t.seen.Check}, t.seen.Signature()
	ours, theirs := sighting{Result: &drive.Result{Complete: true}}, &drive.Result{Complete: true}
	var both sync.WaitGroup
	if onReference {
		both.Go(func() { theirs = t.rerun(ctx, t.reference, t.seen.Trace, o) })
	}
	if onTarget {
		ours = t.onTarget(ctx, t.seen.Trace, o, wanted)
	}
	both.Wait()
	// A report that the target logs too is another failure. A crash ends the run, so it may have taken the place of this one.
	besides := slices.DeleteFunc(t.alike(ours.Result), failure.Signature.Ended)
	s.Reference.Failure = judge.Counterpart(wanted, besides, t.alike(theirs))
	s.Target.Unfinished, s.Reference.Unfinished = !ours.CouldShow(t.seen.Violation), !theirs.CouldShow(t.seen.Violation)
	if s.Hit = ours.Violation != nil; !s.Hit {
		return s
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last, s.Target.Failure = ours, wanted
	return s
}

// alike returns the violations of a run that the judge may take for the one in question.
func (t *trial) alike(res *drive.Result) (signatures []failure.Signature) {
	for _, v := range res.Violations {
		if v.Signature() == t.seen.Signature() || v.Fatal() && t.seen.Fatal() {
			signatures = append(signatures, v.Signature())
		}
	}
	return signatures
}

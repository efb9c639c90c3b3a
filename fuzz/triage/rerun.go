package triage

import (
	"context"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file turns the runs of an input into the judge's samples. Cases, streams, traces and schedules are all confirmed through it.

// reruns says how a trial repeats an input.
type reruns struct {
	input subject.Repeatable
	plan  confirm.Plan
	// ofReference is set if it is the reference that has failed. The runs of the other side alone (the controls) then go to the
	// target.
	ofReference bool
	// mayEndEarly is set if a run can end before the place of the failure. Such a run is no evidence that its side survives the input.
	mayEndEarly bool
}

// forJudge returns the functions by which the judge takes its samples.
func (r reruns) forJudge() (in judge.Input) {
	var seeds atomic.Int32
	in.Rerun = func(ctx context.Context) judge.Sample {
		request := subject.Request{Target: true, Reference: r.plan.Reruns == confirm.Both}
		if r.plan.Reseeds {
			request.Reseed = int(seeds.Add(1))
		}
		return r.sample(ctx, request)
	}
	if r.plan.Controls {
		in.Control = func(ctx context.Context, n int, unstable bool) judge.Sample {
			return r.sample(ctx, subject.Request{Target: r.ofReference, Reference: !r.ofReference, Reseed: n, Unstable: unstable})
		}
	}
	return in
}

func (r reruns) sample(ctx context.Context, request subject.Request) judge.Sample {
	target, reference, _ := r.input.Run(ctx, request) // whoever owns the input reports its errors
	s := sampleOf(target, reference)
	if r.mayEndEarly {
		s.Target.Unfinished, s.Reference.Unfinished = request.Target && !target.Reached, request.Reference && !reference.Reached
	}
	return s
}

func sampleOf(target, reference subject.Run) judge.Sample {
	return judge.Sample{Hit: target.Hit, Shifted: reference.Shifted, Target: shownIn(target), Reference: shownIn(reference)}
}

// shownIn returns the answer and the first failure of a run.
func shownIn(r subject.Run) judge.Shown {
	s := judge.Shown{Answer: r.Answer}
	if len(r.Failures) > 0 {
		s.Failure, s.Step = r.Failures[0].Signature, r.Failures[0].Step
	}
	return s
}

// seenOnBoth rules, without a rerun, on a failure of the target that the reference has had on the same input.
func seenOnBoth(s failure.Signature) judge.Trial {
	return judge.AsSeen(judge.Observation{Duty: judge.Survive, Seen: sampleOf(subject.Failed(s), subject.Failed(s))})
}

// ofReference rules, without a rerun, on a failure of the reference. target is empty if the target has survived the input.
func ofReference(reference, target failure.Signature) outcome.Outcome {
	seen := sampleOf(subject.Failed(target), subject.Failed(reference))
	return judge.AsSeen(judge.Observation{Class: judge.Fatal, OfReference: true, Seen: seen}).Outcome()
}

// runFunc is a function that is a [subject.Repeatable].
type runFunc func(context.Context, subject.Request) (target, reference subject.Run)

func (f runFunc) Run(ctx context.Context, r subject.Request) (target, reference subject.Run, _ error) {
	target, reference = f(ctx, r)
	return target, reference, nil
}

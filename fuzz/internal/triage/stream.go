package triage

import (
	"context"

	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/register"
)

// This file confirms what an engine has seen in a stream of packets or commands. The trials run on the engine's own servers, because a case
// sends at another pace and may not have the same race. The engine puts the [Answer] into its candidate, so that nothing is asked twice.

// Answer is what an engine has seen the reference do with an input.
type Answer struct {
	// Tally and Trials are those of the judge, if the engine has had a trial of a failure.
	judge.Tally
	Trials outcome.Trials
	// OnBoth is set instead if the reference has failed in the same way in one run. That is a sample, and no ruling.
	OnBoth bool
	// Varies is set for a difference if the reference gives the target's answer too.
	Varies bool
	// Reference is how the reference failed in the trial, if it did.
	Reference failure.Signature
}

// IsInherited reports whether the judge has ruled the failure inherited. a may be nil.
func (a *Answer) IsInherited() bool { return a != nil && a.Ruling == judge.Inherited }

// SeenOnBoth returns the judge's answer for a failure that both builds have had on one input, and that is to get no rerun.
func SeenOnBoth(s failure.Signature) *Answer {
	both := judge.Shown{Failure: s}
	return &Answer{Tally: judge.AsSeen(judge.Observation{Duty: judge.Survive, Seen: judge.Sample{Reference: both, Target: both}}).Tally}
}

// Unchecked counts the checks that an engine has left out, because it has seen the reference violate their policy.
func Unchecked(n int) outcome.Tally { return judge.Unchecked(n) }

// tryStream runs a trial as a task of the queue. Trials with the same key, unless it is empty, run one at a time.
func tryStream(ctx context.Context, key string, in judge.Input, o judge.Observation, p judge.Policy) (trial judge.Trial) {
	sourceIn(ctx).runOnEngine(key, func() { trial = tryUrgently(ctx, in, o, p) })
	return trial
}

// StreamRun sends a stream to a new server, and returns how that fails.
type StreamRun func(context.Context) failure.Signature

// StreamFailure is a failure of the target on a stream of packets.
type StreamFailure struct {
	Kind      Kind
	Place     string
	Signature failure.Signature
	// Compared is set if the reference has got the stream too, and OnBoth if it has failed in the same way.
	Compared, OnBoth bool
	// Repeated is set if the stream has the trigger of an earlier failure with the signature.
	Repeated bool
	// OnReference is nil if the reference cannot be asked.
	OnTarget, OnReference StreamRun
	// Shrink reduces the stream, and returns a function that tests whether the reference fails the same way on the result. The function is nil if
	// nothing was reduced.
	Shrink func() (isShared func(context.Context) bool)
	// Announce shows the failure to the user.
	Announce func()
}

// Examine confirms the failure, and has it shrunk unless it is inherited. reduced says whether the shrunk stream replaces the original.
// The answer is nil if the reference has yet to be asked, which then happens with the candidate's case.
func (f StreamFailure) Examine(ctx context.Context, r register.Register, twoBuilds bool) (answer *Answer, reduced bool) {
	if f.needsTrial() {
		answer = f.try(ctx, r, twoBuilds)
	}
	if answer.IsInherited() {
		return answer, false
	}
	if f.Compared { // the stream lacks the queries of the comparison, so surviving it proves nothing
		answer = nil
	}
	if answer == nil || answer.Reference == "" { // otherwise the reduced case may yet turn out to be inherited
		f.Announce()
	}
	isShared := f.Shrink()
	if isShared == nil {
		return answer, false
	}
	slippedToOldBug := answer != nil && isShared(ctx)
	return answer, !slippedToOldBug
}

func (f StreamFailure) needsTrial() bool {
	showsWithoutQueries := !f.Compared || f.Kind == TargetCrash
	return f.OnReference != nil && (f.OnBoth || showsWithoutQueries && !f.Repeated)
}

// try sends the stream to both sides. It returns nil if the trial is inconclusive.
func (f StreamFailure) try(ctx context.Context, r register.Register, twoBuilds bool) *Answer {
	in := judge.Input{Register: r, Control: func(ctx context.Context, _ int, _ bool) judge.Sample {
		return judge.Sample{Reference: judge.Shown{Failure: f.OnReference(ctx)}}
	}}
	in.Rerun = func(ctx context.Context) (s judge.Sample) {
		if twoBuilds {
			s = in.Control(ctx, 0, false)
		}
		s.Target.Failure = f.OnTarget(ctx)
		return s
	}
	policy := judge.PolicyFor(twoBuilds, DefaultTimes)
	if f.Kind == TargetHang { // each rerun would take seconds
		policy = judge.Retrying(0)
	}
	seen := judge.Sample{Target: judge.Shown{Failure: f.Signature}, Reference: judge.Shown{Unfinished: !f.Compared}}
	if f.OnBoth {
		seen.Reference = seen.Target
	}
	var key string
	if policy.TwoBuilds { // a race takes dozens of reruns, each of which waits for a cron tick
		in.Parallel = DefaultTimes
		key = "stream " + f.Signature.Place() // trials that share their servers would all end late
	}
	trial := tryStream(ctx, key, in, judge.Observation{Place: f.Place, Class: judge.Fatal, Duty: judge.Survive, Seen: seen, Fuzzed: true}, policy)
	if trial.Outcome() == outcome.Unasked || trial.Ruling == judge.Unconfirmed {
		return nil
	}
	if trial.Ruling == judge.Inherited { // triage may only count it under another name
		judge.Enter(r, f.Signature, trial.Outcome())
	}
	return &Answer{Tally: trial.Tally, Reference: trial.OfOtherSide(), Trials: trial.Saved()}
}

// Answers holds both sides' answers at one point of a stream. Either is nil if its run did not get there.
type Answers struct {
	Reference, Target []string
	Differ            bool
}

func (a Answers) sample() judge.Sample {
	return judge.Sample{Hit: a.Differ, Reference: judge.Shown{Answer: a.Reference}, Target: judge.Shown{Answer: a.Target}}
}

// StreamDifference is a different answer to a stream of packets.
type StreamDifference struct {
	Place string
	Seen  Answers
	// Rerun sends the stream to both sides. Parallel is how many calls may go on at once.
	Rerun    func(context.Context) Answers
	Parallel int
}

// Ask returns nil unless the reference gives the target's answer too.
func (d StreamDifference) Ask(ctx context.Context, twoBuilds bool) *Answer {
	in := judge.Input{
		Parallel: d.Parallel,
		Rerun:    func(ctx context.Context) judge.Sample { return d.Rerun(ctx).sample() },
		Control: func(ctx context.Context, _ int, _ bool) judge.Sample {
			return Answers{Reference: d.Rerun(ctx).Reference}.sample()
		},
	}
	o := judge.Observation{Place: d.Place, Class: judge.Difference, Seen: d.Seen.sample(), Exact: true}
	if trial := tryStream(ctx, "", in, o, judge.PolicyFor(twoBuilds, DefaultTimes)); trial.Ruling == judge.Noise {
		return &Answer{Varies: true, Trials: trial.Saved()}
	}
	return nil
}

// StreamStall is a missing reply from the target in a stream of commands.
type StreamStall struct {
	// Quick is set if the stall shows within a second. Replays then continue until it is unlikely that only the target stalled by chance.
	Quick bool
	// Replay sends the stream to both sides, and says which have stalled. After an error, it is neither counted nor called again.
	Replay func() (target, reference bool, err error)
}

// IsShared reports whether the reference stalls too. Its budget counts replays, so that a busy machine gets the same answer.
func (s StreamStall) IsShared(ctx context.Context) bool {
	const quickReplays, slowReplays = 32, 8
	policy := judge.Retrying(slowReplays)
	if s.Quick {
		policy = judge.PolicyFor(true, 1)
		policy.Limit = quickReplays
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	silent := judge.Shown{Failure: "no reply"}
	in := judge.Input{Rerun: func(context.Context) (run judge.Sample) {
		target, reference, err := s.Replay()
		if err != nil {
			stop() // the judge leaves this run out
		}
		if reference {
			run.Reference = silent
		}
		run.Hit = target
		return run
	}}
	return tryStream(ctx, "", in, judge.Observation{Class: judge.Broken, Seen: judge.Sample{Target: silent}}, policy).Ruling == judge.Inherited
}

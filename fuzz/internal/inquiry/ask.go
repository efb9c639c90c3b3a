package inquiry

import (
	"context"

	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/register"
)

// round is how many reruns a trial begins with.
const round = 3

// Failure is one of the target, on a stream of packets.
type Failure struct {
	Place     string
	Signature failure.Signature
	// Hang is set if each rerun would take seconds. Triage then asks again.
	Hang bool
	// Compared is set if the reference has got the stream too, and OnBoth if it has failed in the same way.
	Compared, OnBoth bool
	// OnTarget and OnReference send the stream to a new server, and return how that fails.
	OnTarget, OnReference func(context.Context) failure.Signature
}

// Ask gives both sides the stream. It returns nil if the question is still open, so that triage asks it with the case.
func (f Failure) Ask(ctx context.Context, r register.Register, twoBuilds bool) *Answer {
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
	policy := judge.PolicyFor(twoBuilds, round)
	if f.Hang {
		policy = judge.Retrying(0)
	}
	seen := judge.Sample{Target: judge.Shown{Failure: f.Signature}, Reference: judge.Shown{Unfinished: !f.Compared}}
	if f.OnBoth {
		seen.Reference = seen.Target
	}
	if policy.TwoBuilds { // a race takes dozens of reruns, each of which waits for a cron tick
		in.Parallel = round
		turn := r.Turn(f.Signature) // trials that share their servers would all end late
		turn.Lock()
		defer turn.Unlock()
	}
	trial := judge.Try(ctx, in, judge.Observation{Place: f.Place, Class: judge.Fatal, Duty: judge.Survive, Seen: seen, Fuzzed: true}, policy)
	if trial.Outcome() == outcome.Unasked || trial.Ruling == judge.Unconfirmed {
		return nil
	}
	if trial.Ruling == judge.Inherited { // triage may only count it under another name
		judge.Enter(r, f.Signature, trial.Outcome())
	}
	return &Answer{Tally: trial.Tally, Reference: trial.OfOtherSide(), Trials: trial.Saved()}
}

// Answers are those of both sides in one place. Either is nil if its run did not get there.
type Answers struct {
	Reference, Target []string
	Differ            bool
}

func (a Answers) sample() judge.Sample {
	return judge.Sample{Hit: a.Differ, Reference: judge.Shown{Answer: a.Reference}, Target: judge.Shown{Answer: a.Target}}
}

// Difference is a different answer to a stream of packets.
type Difference struct {
	Place string
	Seen  Answers
	// Rerun sends the stream to both sides. Parallel is how many calls may go on at once.
	Rerun    func(context.Context) Answers
	Parallel int
}

// Ask returns nil unless the reference gives the target's answer too.
func (d Difference) Ask(ctx context.Context, twoBuilds bool) *Answer {
	in := judge.Input{
		Parallel: d.Parallel,
		Rerun:    func(ctx context.Context) judge.Sample { return d.Rerun(ctx).sample() },
		Control: func(ctx context.Context, _ int, _ bool) judge.Sample {
			return Answers{Reference: d.Rerun(ctx).Reference}.sample()
		},
	}
	o := judge.Observation{Place: d.Place, Class: judge.Difference, Seen: d.Seen.sample(), Exact: true}
	if trial := judge.Try(ctx, in, o, judge.PolicyFor(twoBuilds, round)); trial.Ruling == judge.Noise {
		return &Answer{Varies: true, Trials: trial.Saved()}
	}
	return nil
}

// Stall is a reply of the target to a stream of commands that has not come.
type Stall struct {
	// Quick is set if it is seen within a second. The replays then go on until it would be a rare accident that only the target has had it.
	Quick bool
	// Replay sends the stream to both sides, and says which have stalled. After an error, it is neither counted nor called again.
	Replay func() (target, reference bool, err error)
}

// IsShared reports whether the reference stalls too. Its budget counts replays, so that a busy machine gets the same answer.
func (s Stall) IsShared(ctx context.Context) bool {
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
	return judge.Try(ctx, in, judge.Observation{Class: judge.Broken, Seen: judge.Sample{Target: silent}}, policy).Ruling == judge.Inherited
}

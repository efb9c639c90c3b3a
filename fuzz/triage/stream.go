package triage

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file confirms what an engine has seen in a stream of packets or commands. The trials run on the engine's own servers, because a case sends at
// another pace and may not have the same race. The engine puts the [Answer] into its candidate, so that the reference need not be tried again.

// Answer is what an engine has seen the reference do with an input.
type Answer struct {
	// Tally and Trials have the judge's ruling and samples, if the engine has run a trial of the failure.
	judge.Tally
	Trials outcome.Trials
	// OnBoth is set if there was no trial, but the reference has failed in the same way in one run. That is only a sample, not a ruling.
	OnBoth bool
	// Varies is set for a difference if the reference gives the target's answer too.
	Varies bool
	// Reference is how the reference failed in the trial, if it did.
	Reference failure.Signature
}

// IsInherited reports whether the judge has ruled the failure inherited. a may be nil.
func (a *Answer) IsInherited() bool { return a != nil && a.Ruling == judge.Inherited }

// HangOfBoth returns the answer for a stream on which both builds have hung. In a campaign, the stream's case then gets a trial that compares how
// often each build hangs. A gate has no time for that, and counts the hang as inherited.
func HangOfBoth(inGate bool) *Answer {
	if inGate {
		return &Answer{Tally: seenOnBoth(failure.Hang).Tally}
	}
	return &Answer{OnBoth: true}
}

// Unchecked returns the tally for n checks that an engine has left out. Some checks, such as the spacing of votes, are policies that a correct server
// may do without, so they are dropped once the reference has broken them.
func Unchecked(n int) outcome.Tally { return judge.Unchecked(n) }

// Overloads asks the judge whether the target is to blame for a run that was given up for lack of processor time.
func Overloads(kind refkind.Kind, referenceCompletes, targetStarves func() bool) bool {
	return judge.Overloads(kind, referenceCompletes, targetStarves)
}

// Stream is a stream of packets or commands that has shown a failure or a difference.
type Stream struct {
	Input subject.Repeatable
	// Place names the failure, or the answer that differs.
	Place string
	// Reference is the kind of reference that the stream can run on.
	Reference refkind.Kind
}

// try runs a trial as a task of the queue. Trials with the same key, unless it is empty, run one at a time.
func (s Stream) try(ctx context.Context, key string, in judge.Input, o judge.Observation, plan confirm.Plan) (trial judge.Trial) {
	o.Place = s.Place
	sourceIn(ctx).runOnEngine(key, func() { trial = tryUrgently(ctx, in, o, plan.Policy(confirm.UsualRound)) })
	return trial
}

// StreamFailure is a failure of the target on a stream of packets.
type StreamFailure struct {
	Kind      cause.Kind
	Signature failure.Signature
	// Compared is set if the reference was sent the stream too. OnBoth is set if the reference has then failed in the same way.
	Compared, OnBoth bool
	// Repeated is set if an earlier failure had the same signature, and this stream contains its trigger.
	Repeated bool
	// Shrink returns a smaller stream with the signature of its failure. The stream is nil if nothing was reduced.
	Shrink func() (subject.Repeatable, failure.Signature)
	// Announce shows the failure to the user.
	Announce func()
}

// ExamineFailure confirms a failure, and has its stream shrunk unless the failure is inherited. reduced says whether the shrunk stream replaces the
// original. answer is nil if the reference still has to be tried, which triage then does with the candidate's case.
func (s Stream) ExamineFailure(ctx context.Context, r register.Register, f StreamFailure) (answer *Answer, reduced bool) {
	if plan := s.planFor(confirm.Packets, classOfFailure(f.Kind)); plan.NeedsRuns() && f.needsTrial() {
		answer = s.tryFailure(ctx, r, f, plan)
	}
	if answer.IsInherited() {
		return answer, false
	}
	if f.Compared { // a rerun lacks the queries that compared the sides, so surviving it proves nothing
		answer = nil
	}
	if answer == nil || answer.Reference == "" { // otherwise the reduced case may yet turn out to be inherited
		f.Announce()
	}
	small, signature := f.Shrink()
	if small == nil || answer == nil {
		return answer, small != nil
	}
	slippedToOldBug := reruns{input: small}.sample(ctx, subject.Request{Reference: true}).Reference.Failure == signature
	return answer, !slippedToOldBug
}

func (f StreamFailure) needsTrial() bool {
	showsWithoutQueries := !f.Compared || f.Kind == causekey.TargetCrash
	return f.OnBoth || showsWithoutQueries && !f.Repeated
}

// tryFailure sends the stream to both sides. It returns nil if the trial is inconclusive.
func (s Stream) tryFailure(ctx context.Context, r register.Register, f StreamFailure, plan confirm.Plan) *Answer {
	in := reruns{input: s.Input, plan: plan}.forJudge()
	in.Register = r
	seen := judge.Sample{Target: judge.Shown{Failure: f.Signature}, Reference: judge.Shown{Unfinished: !f.Compared}}
	if f.OnBoth {
		seen.Reference = seen.Target
	}
	var key string
	if plan.Test == confirm.Rates { // a race takes dozens of reruns, each of which waits for a cron tick
		in.Parallel = confirm.UsualRound
		key = "stream " + f.Signature.Place() // trials that share their servers would all end late
	}
	trial := s.try(ctx, key, in, judge.Observation{Class: judge.Fatal, Duty: judge.Survive, Seen: seen, Fuzzed: true}, plan)
	if trial.Outcome() == outcome.Unasked || trial.Ruling == judge.Unconfirmed {
		return nil
	}
	if trial.Ruling == judge.Inherited { // enter it now, since triage may only count it under another name
		judge.EnterFinding(r, f.Signature, trial.Outcome(), trial.OutOfTime)
	}
	return &Answer{Tally: trial.Tally, Reference: trial.OfOtherSide(), Trials: trial.Saved()}
}

// SeenOnBoth returns the answer for a fixed input on which both builds have just failed with the same cause. The input is not rerun: a fork of Redis
// has dozens of such failures, and a server that hangs may take a processor for ten seconds in each run.
func SeenOnBoth(own cause.Cause) *Answer {
	return &Answer{Tally: seenOnBoth(failure.Invariant(own.Core)).Tally}
}

// ExamineDifference reruns a stream in which the sides have given the different answers target and reference. It returns nil unless the reference
// sometimes gives the target's answer too. vanished is set if a complete trial has never shown the difference again. parallel is how many runs may go
// on at once.
func (s Stream) ExamineDifference(ctx context.Context, target, reference []string, parallel int) (_ *Answer, vanished bool) {
	plan := s.planFor(confirm.Packets, confirm.Difference)
	in := reruns{input: s.Input, plan: plan}.forJudge()
	in.Parallel = parallel
	seen := sampleOf(subject.Run{Answer: target, Hit: true}, subject.Run{Answer: reference})
	o := judge.Observation{Class: judge.Difference, Seen: seen, Exact: true}
	trial := s.try(ctx, "", in, o, plan)
	if trial.Ruling == judge.Noise {
		return &Answer{Varies: true, Trials: trial.Saved()}, false
	}
	return nil, trial.Ruling == judge.Rare && !trial.OutOfTime && trial.Hits == 0
}

// SeenOnce notes that no rerun of a stream has shown the candidate's difference. If the candidate's case does not show it either, the difference
// counts as rare.
func SeenOnce(c *Candidate) { c.seenOnce = true }

// StreamReplies is a difference or a failure in the replies to a stream of commands.
type StreamReplies struct {
	// TargetSilent and ReferenceSilent are set if that side has left a command unanswered, and the other has replied to it.
	TargetSilent, ReferenceSilent bool
	// QuickStall is set if the target has left a command unanswered in a way that shows within a second.
	QuickStall bool
	// TargetCrashed is set if the target has crashed, and the reference is another server.
	TargetCrashed bool
	// ReferenceBug is set if the reference's answer is that of a known bug, and the target has given no error.
	ReferenceBug bool
	// Shrink replays the stream, and reduces it if the replay shows the same again. target.Complete is set if the replay got to its end in time.
	// reference has the reference's failure from any replay so far.
	Shrink func() (target, reference subject.Run)
}

// ExamineReplies has a stream of commands shrunk, unless the reference stalls on it too. It returns nil unless the replays show that the reference
// varies, or that it crashes as the target did. If knownBug is set, the stream only counts as a hit of a known bug of the reference.
func (s Stream) ExamineReplies(ctx context.Context, r StreamReplies) (_ *Answer, knownBug bool) {
	if r.QuickStall && s.referenceStalls(ctx, confirm.BlockedCommands) {
		return &Answer{Varies: true}, false
	}
	target, reference := r.Shrink()
	referenceFailed := len(reference.Failures) > 0
	switch {
	case target.Hit:
	case r.ReferenceBug && target.Complete: // Redis reads ahead, so where a batch ends can undo the generator's reset of errno
		return nil, true
	case r.ReferenceSilent && target.Complete: // the reference has answered, or the target has stalled too
		return &Answer{Varies: true}, false
	case r.TargetSilent && (referenceFailed || s.referenceStalls(ctx, confirm.Commands)):
		return &Answer{Varies: true}, false
	case r.TargetCrashed && referenceFailed:
		return &Answer{OnBoth: true}, false
	}
	return nil, false
}

// referenceStalls reports whether the reference leaves a command of the stream unanswered, as the target did.
func (s Stream) referenceStalls(ctx context.Context, input confirm.Input) bool {
	plan := s.planFor(input, confirm.Hang)
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	replay := func(ctx context.Context, r subject.Request) (target, reference subject.Run) {
		target, reference, err := s.Input.Run(ctx, r)
		if err != nil {
			stop() // the judge leaves this run out
		}
		return target, reference
	}
	o := judge.Observation{Class: judge.Broken, Seen: judge.Sample{Target: judge.Shown{Failure: subject.NoReply}}}
	return s.try(ctx, "", reruns{input: runFunc(replay), plan: plan}.forJudge(), o, plan).Ruling == judge.Inherited
}

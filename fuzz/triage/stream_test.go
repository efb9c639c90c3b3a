package triage_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// stalling is a stream that the target never answers, and the reference only if answers is set.
type stalling struct{ answers bool }

func (s stalling) Run(context.Context, subject.Request) (target, reference subject.Run, _ error) {
	if !s.answers {
		reference = subject.Failed(subject.NoReply)
	}
	return subject.Run{Hit: true}, reference, nil
}

func TestExamineReplies(t *testing.T) {
	for name, tc := range map[string]struct {
		seen triage.StreamReplies
		// replay is the target's run in the shrinker, and failed is set if the reference has failed there.
		replay                 subject.Run
		failed, answers        bool
		varies, onBoth, shrunk bool
		knownBug               bool
	}{
		"both stall quickly":       {seen: triage.StreamReplies{QuickStall: true}, varies: true},
		"only the target stalls":   {seen: triage.StreamReplies{QuickStall: true, TargetSilent: true}, answers: true, shrunk: true},
		"both stall in the reruns": {seen: triage.StreamReplies{TargetSilent: true}, varies: true, shrunk: true},
		"the stall reproduces":     {seen: triage.StreamReplies{TargetSilent: true}, replay: subject.Run{Hit: true}, shrunk: true},
		"the reference answers":    {seen: triage.StreamReplies{ReferenceSilent: true}, replay: subject.Run{Complete: true}, varies: true, shrunk: true},
		"the replay is cut short":  {seen: triage.StreamReplies{ReferenceSilent: true}, shrunk: true},
		"the reference crashes":    {seen: triage.StreamReplies{TargetCrashed: true}, failed: true, onBoth: true, shrunk: true},
		"the known bug goes away":  {seen: triage.StreamReplies{ReferenceBug: true}, replay: subject.Run{Complete: true}, knownBug: true, shrunk: true},
		"the known bug stays":      {seen: triage.StreamReplies{ReferenceBug: true}, replay: subject.Run{Hit: true}, shrunk: true},
		"its replay is cut short":  {seen: triage.StreamReplies{ReferenceBug: true}, shrunk: true},
		"the reference survives":   {seen: triage.StreamReplies{TargetCrashed: true}, shrunk: true},
	} {
		shrunk := false
		tc.seen.Shrink = func() (_, reference subject.Run) {
			if shrunk = true; tc.failed {
				reference = subject.Failed("exit")
			}
			return tc.replay, reference
		}
		got, knownBug := triage.Stream{Input: stalling{tc.answers}}.ExamineReplies(t.Context(), tc.seen)
		if knownBug != tc.knownBug {
			t.Errorf("%s: it counts as a known bug: %t", name, knownBug)
		}
		if (got != nil && got.Varies) != tc.varies || (got != nil && got.OnBoth) != tc.onBoth || shrunk != tc.shrunk {
			t.Errorf("%s: the answer is %+v, and shrunk is %t", name, got, shrunk)
		}
	}
}

// rerunsOf is a stream whose reruns give the answers of a function. It gets the number of the rerun, from 1.
type rerunsOf struct {
	answers func(n int) (target, reference []string)
	runs    atomic.Int32
}

func (r *rerunsOf) Run(context.Context, subject.Request) (target, reference subject.Run, _ error) {
	target.Answer, reference.Answer = r.answers(int(r.runs.Add(1)))
	target.Hit = !slices.Equal(target.Answer, reference.Answer)
	return target, reference, nil
}

// A difference that has vanished may pass. So the reruns must have got to its place, and none may have shown it.
func TestDifferenceVanishesOnlyIfCompleteRerunsAgree(t *testing.T) {
	right, wrong := []string{"right"}, []string{"wrong"}
	for name, tc := range map[string]struct {
		// second is the target's answer in the second rerun, and stopAt the rerun in which the time runs out.
		second             []string
		stopAt             int
		endEarly, oneBuild bool
		vanished           bool
	}{
		"all reruns agree":         {second: right, vanished: true},
		"one rerun shows it":       {second: wrong},
		"all reruns end early":     {endEarly: true},
		"the time runs out":        {second: right, stopAt: 10},
		"the reference is trusted": {second: right, oneBuild: true},
	} {
		ctx, stop := context.WithCancel(t.Context())
		input := &rerunsOf{answers: func(n int) (target, reference []string) {
			switch {
			case tc.endEarly:
				return nil, nil
			case n == 2:
				return tc.second, right
			case n == tc.stopAt:
				stop()
			}
			return right, right
		}}
		answer, vanished := triage.Stream{Input: input, Reference: refkind.OfLive(!tc.oneBuild)}.ExamineDifference(ctx, wrong, right, 1)
		stop()
		if answer != nil || vanished != tc.vanished {
			t.Errorf("%s: after %d reruns, the answer is %+v, and vanished is %t", name, input.runs.Load(), answer, vanished)
		}
	}
}

// Package judge decides what an observation says about the target. Runs, recordings and all fuzzers confirm what they saw with it.
//
// It starts no server and reads no case: a [Trial] or a [Case] says how to run the input again. What a mask or a baseline excuses never
// comes before it.
package judge

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/internal/harness/noise"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// Class says how much proof an observation needs.
type Class uint8

const (
	// Difference is an answer or a state that timing could explain. It must come in every rerun, or in [OftenEnough] of them.
	Difference Class = iota
	// Broken is an invariant that no timing excuses. It must come once more.
	Broken
	// Fatal is a crash, a hang or a sanitizer's report. Once is enough.
	Fatal
)

// A difference that comes only now and then gets up to rounds rounds of reruns, and counts if OftenEnough of them show it. Meanwhile the
// other side is asked in up to controlRounds rounds. With rounds of three, and whatever its frequency, a race that both sides have is
// confirmed in fewer than 3 of 1,000 runs of its input, and left unconfirmed in fewer than 16. A crash that both have now and then is laid to
// the target in fewer than 16.
const (
	rounds        = 3
	controlRounds = 7
	OftenEnough   = 5
)

// Ruling is the judge's decision.
type Ruling uint8

const (
	// Confirmed is new: only the target has it.
	Confirmed Ruling = iota
	// Unconfirmed was seen, and the reference does not explain it: the target is unstable, or the time ran out. It is never a pass.
	Unconfirmed
	// Noise is an answer that the reference gives too.
	Noise
	// Inherited is a failure that both sides have, on the same input and in the same way.
	Inherited
	// Fixed is a failure that only the reference has.
	Fixed
)

// Run is what one run shows at the place of an observation.
type Run struct {
	// Hit is set if it shows the observation's cause.
	Hit bool
	// Shared is set if the side that is not accused fails as the accused side did in the observation.
	Shared bool
	// Reference and Target are the answers of the sides. One is nil if that side did not get there.
	Reference, Target []string
	// Shifted is set if the reference was delayed or set up in another way. Its answer then excuses only the very same answer.
	Shifted bool
}

// Trial is an observation, and the means to repeat it.
type Trial struct {
	Class Class
	// OfReference is set if the observation is a failure of the reference. The sides then swap their parts: Control runs the target.
	OfReference bool
	// Seen is the observation itself. Its answers may be unknown.
	Seen Run
	// Exact is set if a mask says how far the answer may vary, so that no variation of the reference excuses more.
	Exact bool
	// EvenHanded is set for two builds, which must pass against themselves. An irregular failure of the reference is then looked for on
	// the target just as long.
	EvenHanded bool
	// OfMemory is set if the observation is a memory error. Whether one shows depends on the layout of the process, so the other side is
	// asked for longer even if every rerun has shown it.
	OfMemory bool
	// Learn is set if only the fields in which the reference's answers differ are noise. It returns their mask.
	Learn func(answers [][]string) noise.Mask
	// Runs is the number of reruns in a round, and Parallel how many of them run at once.
	Runs, Parallel int
	// Rounds, if not zero, is the user's limit on the rounds of reruns.
	Rounds int
	// LoneRounds, if not zero, limits the rounds in which the other side is asked about what has not come again.
	LoneRounds int
	// Rerun repeats the input on fresh servers of both sides. It is nil if the caller repeats the target itself.
	Rerun func(ctx context.Context) Run
	// Control, if not nil, repeats it on the other side alone; n counts the calls. If unstable is set, the target has changed its answer,
	// and the control may disturb the reference's timing to see whether that explains it.
	Control func(ctx context.Context, n int, unstable bool) Run
}

// Tally is the evidence of a trial. Only [Trial.Confirm] makes one.
type Tally struct {
	// Runs counts the reruns, and Hits those that showed the cause.
	Runs, Hits int
	// Controls counts the runs of the other side alone, and Shared the runs of any kind in which it failed in the same way.
	Controls, Shared int
	// Noise counts the reference's answers that differ from its first, if they explain every answer of the target. Otherwise it is zero.
	Noise int
	// OfReference is that of the trial.
	OfReference bool
	// OutOfTime is set if the trial was ended before its ruling was clear.
	OutOfTime bool
}

// Rule returns what a tally means for an observation of a class.
func (t Tally) Rule(c Class) Ruling {
	switch {
	case t.Shared > 0:
		return Inherited
	case t.OfReference && t.Controls+t.Runs == 0:
		return Unconfirmed
	case t.OfReference:
		return Fixed
	case c == Fatal:
		return Confirmed
	case t.Noise > 0:
		return Noise
	case t.OutOfTime || t.Hits == 0:
		return Unconfirmed
	case c == Broken || t.Hits == t.Runs || t.Hits >= OftenEnough:
		return Confirmed
	}
	return Unconfirmed
}

// Unconfirmed returns the outcome of an observation that has not come often enough to stand. pair is set for two builds.
func (t Tally) Unconfirmed(pair bool) outcome.Outcome {
	if pair && t.Runs > 0 && t.Hits <= 1 && !t.OutOfTime {
		return outcome.Rare
	}
	return outcome.Unconfirmed
}

// Confirm repeats an observation in rounds until its ruling is clear. It asks which side changes its answer: if the reference gives the
// target's answer too, that answer is a right one, and otherwise the target is wrong or unstable.
func (tr *Trial) Confirm(ctx context.Context) Tally {
	t := Tally{OfReference: tr.OfReference}
	var runs []Run
	add := func(more ...Run) (explained bool) {
		for _, r := range more {
			if r.Shared {
				t.Shared++
			}
		}
		runs = append(runs, more...)
		t.Noise = tr.noise(runs)
		return t.Noise+t.Shared > 0
	}
	if add(tr.Seen) {
		return t
	}
	for round := 0; ; round++ {
		var reruns, controls []Run
		if tr.needsRerun(t, round) {
			reruns = Repeat(ctx, tr.Runs, tr.Parallel, func(int) Run { return tr.Rerun(ctx) })
		}
		for _, r := range reruns {
			if t.Runs++; r.Hit {
				t.Hits++
			}
		}
		if add(reruns...) {
			return t
		}
		if tr.needsControl(t, round, runs) {
			unstable := t.Hits < t.Runs
			controls = Repeat(ctx, tr.Runs, tr.Parallel, func(i int) Run { return tr.Control(ctx, round*tr.Runs+i, unstable) })
		}
		if t.Controls += len(controls); add(controls...) {
			return t
		}
		if t.OutOfTime = ctx.Err() != nil; t.OutOfTime || reruns == nil && controls == nil {
			return t
		}
	}
}

// needsRerun reports whether another round on both sides could change the ruling. An answer that came once and not again is not expected
// back: only the reference can still explain it.
func (tr *Trial) needsRerun(t Tally, round int) bool {
	if tr.Rerun == nil || round >= cmp.Or(tr.Rounds, rounds) {
		return false
	}
	return round == 0 || t.Rule(tr.Class) == Unconfirmed && (t.Hits > 0 || tr.Class == Broken)
}

// needsControl reports whether the other side is asked again. What comes only now and then on one side may be as rare on the other, and a
// reference that varies needs more runs to show all that it may answer.
func (tr *Trial) needsControl(t Tally, round int, runs []Run) bool {
	switch {
	case tr.Control == nil, round >= controlRounds, t.Hits == 0 && round >= cmp.Or(tr.LoneRounds, controlRounds):
		return false
	case round == 0 || t.Hits < t.Runs && (!tr.OfReference || tr.EvenHanded):
		return true
	}
	return round < rounds && (tr.OfMemory || noise.Varies(undisturbed(runs)))
}

// Repeat calls run n times, at most parallel at once, and returns the results in order. It leaves out the calls during which ctx ended,
// because an interrupted run proves nothing.
func Repeat[T any](ctx context.Context, n, parallel int, run func(i int) T) []T {
	results, complete := make([]T, n), make([]bool, n)
	room := make(chan struct{}, max(1, parallel))
	var wg sync.WaitGroup
	for i := 0; i < n && ctx.Err() == nil; i++ {
		room <- struct{}{}
		wg.Go(func() {
			defer func() { <-room }()
			if ctx.Err() == nil {
				results[i] = run(i)
				complete[i] = ctx.Err() == nil
			}
		})
	}
	wg.Wait()
	var out []T
	for i, r := range results {
		if complete[i] {
			out = append(out, r)
		}
	}
	return out
}

// noise returns how many answers of the reference differ from its first, or zero unless they explain the target's answer in every hit.
func (tr *Trial) noise(runs []Run) (n int) {
	var all [][]string
	for _, r := range runs {
		if r.Reference == nil {
			continue
		}
		all = append(all, r.Reference)
		if !slices.Equal(r.Reference, all[0]) {
			n++
		}
	}
	var hits [][]string
	for _, r := range runs {
		if r.Hit {
			hits = append(hits, r.Target)
		}
	}
	unseen, plain := slices.DeleteFunc(slices.Clone(hits), func(got []string) bool { return among(all, got) }), undisturbed(runs)
	switch {
	case len(hits) == 0:
	case len(unseen) == 0:
		return n
	case tr.Exact || !noise.Varies(plain):
	case tr.Learn != nil && tr.Learn(plain).Covers(plain[0], unseen),
		tr.Learn == nil && !slices.ContainsFunc(unseen, func(got []string) bool { return !noise.Explains(plain, got) }):
		return n
	}
	return 0
}

func among(answers [][]string, got []string) bool {
	return got != nil && slices.ContainsFunc(answers, func(a []string) bool { return slices.Equal(a, got) })
}

// undisturbed returns the answers that the reference gave when it ran as the case says.
func undisturbed(runs []Run) (answers [][]string) {
	for _, r := range runs {
		if r.Reference != nil && !r.Shifted {
			answers = append(answers, r.Reference)
		}
	}
	return answers
}

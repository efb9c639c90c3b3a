// Package judge decides what an observation says about the target. Runs, recordings and all fuzzers confirm what they saw with it.
//
// It starts no server and reads no case: a [Trial] says how to run the input again. What a mask, a bug of the reference or a baseline
// excuses never comes before it.
package judge

import (
	"context"
	"slices"
	"sync"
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

// A difference that comes only now and then gets up to rounds rounds of reruns, and counts if OftenEnough of them show it. With rounds of
// three, a race that both sides have passes for a finding less than once in fifty trials, whatever its frequency.
const (
	rounds      = 3
	OftenEnough = 5
)

// Ruling is the judge's decision.
type Ruling uint8

const (
	// Confirmed counts against the side that was accused.
	Confirmed Ruling = iota
	// Unconfirmed was seen, and the reference does not explain it: the target is unstable, or the time ran out. It is never a pass.
	Unconfirmed
	// Noise is an answer that the reference gives too.
	Noise
)

// Run is what one run shows at the place of an observation.
type Run struct {
	// Hit is set if it shows the observation's cause.
	Hit bool
	// Reference and Target are the answers of the sides. One is nil if that side did not get there.
	Reference, Target []string
	// Shifted is set if the reference was delayed or set up in another way. Its answer then excuses only the very same answer.
	Shifted bool
}

// Trial is an observation, and the means to repeat it.
type Trial struct {
	Class Class
	// Seen is the observation itself. Its answers may be unknown.
	Seen Run
	// Exact is set if a mask says how far the answer may vary, so that no variation of the reference excuses more.
	Exact bool
	// Runs is the number of reruns in a round, and Parallel how many of them run at once.
	Runs, Parallel int
	// Rerun repeats the input on fresh servers of both sides. It is nil if the caller repeats the target itself.
	Rerun func(ctx context.Context) Run
	// Control, if not nil, repeats it on the reference alone; n counts the calls. If unstable is set, the target has changed its answer,
	// and the control may disturb the reference's timing to see whether that explains it.
	Control func(ctx context.Context, n int, unstable bool) Run
}

// Tally is the evidence of a trial.
type Tally struct {
	// Runs counts the reruns, and Hits those that showed the cause.
	Runs, Hits int
	// Noise counts the reference's answers that differ from its first, if they explain every answer of the target. Otherwise it is zero.
	Noise int
	// OutOfTime is set if the trial was ended before its ruling was clear.
	OutOfTime bool
}

// Rule returns what a tally means for an observation of a class.
func (t Tally) Rule(c Class) Ruling {
	switch {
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

// Confirm repeats an observation in rounds until its ruling is clear. It asks which side changes its answer: if the reference gives the
// target's answer too, that answer is a right one, and otherwise the target is wrong or unstable.
func (tr *Trial) Confirm(ctx context.Context) (t Tally) {
	runs := []Run{tr.Seen}
	for round := range rounds {
		// An answer that came once and not again is not expected back. Only the reference can still explain it.
		if tr.Rerun != nil && (round == 0 || t.Rule(tr.Class) == Unconfirmed && (t.Hits > 0 || tr.Class == Broken)) {
			for _, r := range Repeat(ctx, tr.Runs, tr.Parallel, func(int) Run { return tr.Rerun(ctx) }) {
				runs = append(runs, r)
				t.Runs++
				if r.Hit {
					t.Hits++
				}
			}
		}
		if t.Noise = noise(runs, tr.Exact); t.Noise == 0 && tr.Control != nil {
			control := func(i int) Run { return tr.Control(ctx, round*tr.Runs+i, t.Hits < t.Runs) }
			runs = append(runs, Repeat(ctx, tr.Runs, tr.Parallel, control)...)
			t.Noise = noise(runs, tr.Exact)
		}
		if ctx.Err() != nil {
			t.OutOfTime = t.Noise == 0
			break
		}
		// A reference that varies needs more runs to show all that it may answer.
		if ruling := t.Rule(tr.Class); ruling == Noise || ruling == Confirmed && (tr.Control == nil || !Varies(undisturbed(runs))) {
			break
		}
	}
	return t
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
func noise(runs []Run, exact bool) (n int) {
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
	hits := slices.DeleteFunc(slices.Clone(runs), func(r Run) bool { return !r.Hit })
	wrong := func(r Run) bool {
		return !among(all, r.Target) && (exact || !withinVariation(undisturbed(runs), r.Target))
	}
	if len(hits) == 0 || slices.ContainsFunc(hits, wrong) {
		return 0
	}
	return n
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

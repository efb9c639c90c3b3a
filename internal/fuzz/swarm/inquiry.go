package swarm

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/trace"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// sighting is a run of the target. Violation is the one in question, and nil if the run has not shown it.
type sighting struct {
	*drive.Result
	*drive.Violation
}

// inquiry investigates the violations of one episode, and the crashes that come up on the way.
type inquiry struct {
	*Engine
	// ctx lasts while findings are confirmed, which is longer than episode.
	ctx, episode context.Context
	wait         sync.WaitGroup

	mu    sync.Mutex
	found []triage.Candidate
	err   error
}

func (in *inquiry) locked(f func()) {
	in.mu.Lock()
	defer in.mu.Unlock()
	f()
}

// open begins to investigate a violation.
func (in *inquiry) open(res *drive.Result, v *drive.Violation) {
	nth := in.register.Sight(v.Signature())
	in.wait.Go(func() {
		f := in.investigate(sighting{res, v}, nth)
		in.locked(func() { in.found = append(in.found, triage.Candidate{Subject: f}) })
	})
}

// onTarget runs a trace, and looks for a violation. Any crash that is new to the campaign gets an investigation of its own.
func (in *inquiry) onTarget(ctx context.Context, t *trace.Trace, o drive.Options, wanted failure.Signature) sighting {
	res := in.rerun(ctx, in.target, t, o)
	in.opening.Lock()
	defer in.opening.Unlock()
	for _, v := range res.Violations {
		certain := v.Fatal() && (!v.Waited || o.Patience == 0)
		if certain && in.register.Pooled("", v.Signature()).Sightings == 0 {
			in.open(res, v)
		}
	}
	return sighting{res, res.Find(wanted)}
}

func (in *inquiry) rerun(ctx context.Context, build runner, t *trace.Trace, o drive.Options) *drive.Result {
	res, err := in.run(ctx, build, t, o)
	if err != nil && ctx.Err() == nil {
		in.locked(func() { in.err = cmp.Or(in.err, err) })
	}
	return res
}

// alwaysExamined is how many violations with one signature are looked into in full. Two bugs may look alike until they are reduced, so
// later ones are too, whenever their number has doubled.
const alwaysExamined = 3

// investigate returns the finding that the nth violation with its signature belongs to. Only a finding that fails the campaign spares a
// later violation its trial.
func (in *inquiry) investigate(s sighting, nth int) *finding {
	turn := in.register.Turn(s.Signature())
	turn.Lock()
	release := sync.OnceFunc(turn.Unlock)
	defer release()
	explained := in.triggers.explaining(s.Trace, s.Signature())
	if known := in.lastFinding(func(f *finding) bool { return f.trigger == explained && f.reduced && f.counts() }); known != nil {
		return known
	}
	due := explained == nil && in.opts.Trace == nil && (nth <= alwaysExamined || bits.OnesCount(uint(nth)) == 1)
	blamed := in.lastFinding(func(f *finding) bool { return f.Signature() == s.Signature() && f.counts() })
	switch {
	case blamed != nil && (!due || in.episode.Err() != nil):
		return blamed
	case blamed != nil && blamed.isBetterStart(s):
		s = blamed.sighting
	case blamed == nil && in.register.Pooled("", s.Signature()).Examined:
		release() // it is probably old again, and the next one needs its own trial in any case
	}
	f := &finding{Engine: in.Engine, began: time.Now(), proof: in.prove(s)}
	f.original = f.Trace
	if in.worthReducing(f, nth, due, blamed == nil) {
		if f.excused() {
			release()
		}
		in.minimize(f)
	}
	return in.file(f, blamed)
}

// worthReducing is true for the first finding with a signature that may count. One that cannot is reduced only if it keeps getting in the way.
func (in *inquiry) worthReducing(f *finding, nth int, due, first bool) bool {
	switch {
	case in.opts.Trace != nil || !f.returns():
		return false
	case f.excused():
		return due && nth > alwaysExamined
	}
	return f.Outcome() != outcome.Sighted && (due || first)
}

// isBetterStart reports whether an unfinished reduction should go on in place of that of a new violation.
func (f *finding) isBetterStart(s sighting) bool {
	return !f.reduced && f.Hits == f.Runs && len(f.Trace.Steps) < len(s.Trace.Steps)
}

// file keeps a finding, or returns the earlier one that stands for it. blamed is the last that has failed the campaign with its signature.
func (in *inquiry) file(f, blamed *finding) *finding {
	switch {
	case f.reduced:
		f.trigger = in.triggers.learn(in.triggers.triggerOf(f.Trace, f.Signature()))
		if old := in.lastFinding(func(old *finding) bool { return old.trigger == f.trigger && old.Ruling == f.Ruling }); old != nil {
			return old
		}
	case blamed != nil && !f.excused():
		return blamed
	case !f.counts():
		return f
	}
	if f.counts() {
		f.asCase = in.caseOf(f)
	}
	in.filing.Lock()
	defer in.filing.Unlock()
	in.findings = append(in.findings, f)
	return f
}

func (e *Engine) lastFinding(is func(*finding) bool) *finding {
	e.filing.Lock()
	defer e.filing.Unlock()
	for _, f := range slices.Backward(e.findings) {
		if is(f) {
			return f
		}
	}
	return nil
}

// minimize replaces a finding's trace by the smallest one that gets the same ruling.
func (in *inquiry) minimize(f *finding) {
	runs, tries, complete := in.reduceInTurn(f)
	// A reduction may have followed a rare run, or one that only looked stuck.
	for _, at := range slices.Compact([]int{len(runs) - 1, len(runs) * 2 / 3, len(runs) / 3}) {
		if runs == nil || at == 0 && (len(runs) > 1 || !complete) {
			return
		}
		reduced := complete && at == len(runs)-1 || runs[at].Trace.Commands() <= fewCommands
		if p := in.try(runs[at], reduced); p.replaces(&f.proof) {
			f.proof, f.reduced = f.then(p), reduced
			f.reduction = fmt.Sprintf("from %d steps to %d in %d runs", len(f.original.Steps), len(f.Trace.Steps), tries)
			return
		}
	}
}

// reduceInTurn is [inquiry.reduce] once there is room for it. The search waits for what may be new in one of two builds. What is excused is
// reduced only for the sake of the search, and ends with it.
func (in *inquiry) reduceInTurn(f *finding) (runs []sighting, tries int, complete bool) {
	ctx := in.ctx
	if in.env.OnlyNew && !f.excused() {
		defer in.register.Open()()
	} else {
		if ctx = in.episode; in.reducing.Acquire(ctx, 1) != nil {
			return nil, 0, false
		}
		defer in.reducing.Release(1)
	}
	ctx, cancel := context.WithDeadline(ctx, campaign.ShrinkUntil(in.episode, in.ReduceBudget))
	defer cancel()
	return in.reduce(ctx, f.sighting)
}

// replaces reports whether the proof of a smaller trace may take the place of another. A reduction can slip from a new bug to an old one
// with the same symptom, so it excuses only a trace that the reference has not survived.
func (p *proof) replaces(old *proof) bool {
	switch {
	case !p.returns() || p.OutOfTime:
		return false
	case p.Ruling == judge.Inherited:
		return old.Ruling != judge.Confirmed || old.OfOtherSide() != ""
	}
	return p.Ruling == judge.Confirmed
}

// fewCommands is the length at which a trace counts as reduced, even if its reduction was cut short.
const fewCommands = 12

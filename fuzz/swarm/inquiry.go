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
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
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
	// alone is set for the reduction of a saved trace. It belongs to no episode, so other crashes are left to the register.
	alone bool
	mu    sync.Mutex
	found []triage.Candidate
	err   error
	// duplicates counts the violations of known bugs.
	duplicates int
}

func (in *inquiry) locked(f func()) {
	in.mu.Lock()
	defer in.mu.Unlock()
	f()
}

// open begins to investigate a violation.
func (in *inquiry) open(res *drive.Result, v *drive.Violation) {
	nth := in.register.Sight(v.Signature())
	in.wait.Go(func() { in.report(in.investigate(sighting{res, v}, nth)) })
}

// report takes nil for the violation of a known bug.
func (in *inquiry) report(f *finding) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if f == nil {
		in.duplicates++
	} else {
		in.found = append(in.found, triage.Candidate{Subject: f})
	}
}

// onTarget runs a trace, and looks for a violation. Any crash that is new to the campaign gets an investigation of its own.
func (in *inquiry) onTarget(ctx context.Context, t *trace.Trace, o drive.Options, wanted failure.Signature) sighting {
	res := in.rerun(ctx, in.target, t, o)
	in.opening.Lock()
	defer in.opening.Unlock()
	for _, v := range res.Violations {
		certain := v.Fatal() && (!v.Waited || o.Patience == 0)
		if certain && !in.alone && in.register.Pooled("", v.Signature()).Sightings == 0 {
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

// investigate returns the finding that the nth violation with its signature belongs to, or nil if it is a known bug. Otherwise only
// a finding that fails the campaign spares it its trial.
func (in *inquiry) investigate(s sighting, nth int) *finding {
	// Only what no known bug explains waits for its turn. The violation before it may then have become such a bug.
	if in.opts.Trace == nil {
		in.tryTable(s)
	}
	tried := in.suspects(nil)
	rest := in.apartFromKnown(s, tried)
	if rest == nil {
		return nil
	}
	turn := in.register.Turn(s.Signature())
	turn.Lock()
	release := sync.OnceFunc(turn.Unlock)
	defer release()
	if rest = in.apartFromKnown(*rest, in.suspects(tried)); rest == nil {
		return nil
	}
	s = *rest
	due := in.opts.Trace == nil && (nth <= alwaysExamined || bits.OnesCount(uint(nth)) == 1)
	blamed := in.lastFinding(func(f *finding) bool { return f.Signature() == s.Signature() })
	due = due || in.opts.Trace == nil && in.bugs.IsStored() // each bug is to get its folder
	continues := ""
	switch {
	case blamed != nil && (!due || in.episode.Err() != nil):
		return blamed
	case blamed != nil && blamed.isBetterStart(s):
		s, continues = blamed.sighting, blamed.filed.ID
	case blamed == nil && in.register.Pooled("", s.Signature()).Examined:
		release() // it is probably old again, and the next one needs its own trial in any case
	}
	f := &finding{Engine: in.Engine, began: time.Now(), proof: in.prove(s), continues: continues}
	f.original = f.Trace
	if f.excused() && !s.Complete {
		in.obstacles.blame(in.suspectsOf(s))
	}
	if in.worthReducing(f, nth, due, blamed == nil) {
		if f.excused() && !in.bugs.IsStored() {
			release()
		}
		in.minimize(f)
	}
	return in.file(f, blamed)
}

// worthReducing is true for the first finding with a signature that may count. One that cannot is reduced only for a stored collection,
// or if it keeps getting in the way.
func (in *inquiry) worthReducing(f *finding, nth int, due, first bool) bool {
	switch {
	case in.opts.Trace != nil || !f.returns():
		return false
	case f.excused():
		return due && (nth > alwaysExamined || in.bugs.IsStored())
	}
	return f.Outcome() != outcome.Sighted && (due || first)
}

// isBetterStart reports whether an unfinished reduction should go on in place of that of a new violation.
func (f *finding) isBetterStart(s sighting) bool {
	return !f.reduced && f.Hits == f.Runs && len(f.Trace.Steps) < len(s.Trace.Steps)
}

// file adds a finding to the collection of bugs, or returns the earlier one that stands for it. blamed is the last that has failed the
// campaign with its signature.
func (in *inquiry) file(f, blamed *finding) *finding {
	if blamed != nil && !f.isSmall() && !f.excused() {
		return blamed
	}
	if !f.isBug() {
		return f
	}
	if f.row == "" && (in.opts.Trace != nil || f.isSmall()) {
		in.name(f)
	}
	f.listed = in.listedAs(f)
	found := f.asBug()
	found.ID = f.continues
	if f.filed = in.bugs.File(in.ctx, in.Engine, found); !f.counts() || !f.filed.Status.Fails() {
		return f
	}
	f.asCase = in.caseOf(f)
	in.filing.Lock()
	defer in.filing.Unlock()
	in.findings = append(in.findings, f)
	return f
}

// isBug reports whether the target is known to have a violation, and a collection can recognize it or must report it.
func (f *finding) isBug() bool {
	if f.excused() {
		return f.isSmall() || f.bugs.IsStored() && f.Located
	}
	return f.counts() || f.Ruling == judge.Confirmed && f.Outcome() == ""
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
	if misled := in.minimizeOnce(f); misled {
		in.minimizeOnce(f)
	}
}

// minimizeOnce reports whether the reduction has ended, but only an earlier stage of it has passed its trial.
func (in *inquiry) minimizeOnce(f *finding) (misled bool) {
	runs, tries, complete := in.reduceInTurn(f)
	f.tries += tries
	// A reduction may have followed a rare run, or one that only looked stuck.
	for _, at := range slices.Compact([]int{len(runs) - 1, len(runs) * 2 / 3, len(runs) / 3}) {
		wasSmallest := len(runs) == 1 && complete
		if runs == nil || at == 0 && !wasSmallest {
			return false
		}
		reduced := complete && at == len(runs)-1
		if p := in.try(runs[at], reduced || runs[at].Trace.Commands() <= fewCommands); p.replaces(&f.proof) {
			f.proof, f.reduced = f.then(p), reduced
			f.reduction = fmt.Sprintf("from %d steps to %d in %d runs", len(f.original.Steps), len(f.Trace.Steps), f.tries)
			return complete && !reduced
		}
	}
	return false
}

// reduceInTurn is [inquiry.reduce] once there is room for it. The search waits for what may be new in one of two builds. What is excused is
// reduced only for the sake of the search, and ends with it.
func (in *inquiry) reduceInTurn(f *finding) (runs []sighting, tries int, complete bool) {
	ctx := in.ctx
	if in.env.OnlyNew && !f.excused() && !in.alone {
		defer in.register.Open()()
	} else {
		if ctx = in.episode; in.reducing.Acquire(ctx, 1) != nil {
			return nil, 0, false
		}
		defer in.reducing.Release(1)
	}
	ctx, cancel := context.WithDeadline(ctx, campaign.ShrinkUntil(in.episode, in.ReduceBudget))
	defer cancel()
	if !f.excused() || in.bugs.IsStored() {
		in.reductions.Add(1)
		defer in.reductions.Add(-1)
	}
	return in.reduce(ctx, &f.proof)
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

// fewCommands is the length at which a trace has only one thing to fail on, even if its reduction was cut short.
const fewCommands = tracker.FewSteps

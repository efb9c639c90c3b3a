package triage

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// This file matches the failure of a trace or a schedule with the known bugs, and files it. Before that, hits of known bugs are set aside
// (failure_known.go), and any other failure is confirmed (failure_confirm.go) and reduced (failure_reduce.go).

// traceRules are the [rules] for traces and schedules.
type traceRules struct{ *job }

// failures is the state that a Triage keeps across the failures of traces and schedules.
type failures struct {
	// reruns is a semaphore that limits concurrent reruns. [Triage].mu guards its creation.
	reruns chan struct{}
	// reported maps a signature to the latest failure with that signature that has failed the campaign. Its values have the type *reported.
	reported sync.Map
	// table has a *sync.Once for each trace in the table of known bugs, so that a campaign tries each trace only once.
	table sync.Map
	// beingReduced has the signatures of the excused failures under reduction. reductions counts the reductions that slow the search down.
	beingReduced sync.Map
	reductions   atomic.Int32
}

// reported is a failure that has been filed in a finding. text is its reproducer as it was filed.
type reported struct {
	proof
	group *Finding
	text  []byte
}

// sighted returns a new job for the failure f, and counts in the run's register of failures that the target has shown f's signature once more.
func (j *job) sighted(f *subject.Failure) *job {
	next := j.newJob(j.search, j.format, j.origin)
	next.others, next.err = j.others, j.err
	if !f.Cause.Kind.OfOracle() {
		next.nth = j.format.Register.Sight(f.Signature)
	}
	return next
}

func (t *Triage) jobFor(search context.Context, c Candidate) *job {
	return t.newJob(search, c.Failure.Engine.Format(), c).sighted(c.Failure)
}

// stray starts a job for a crash that has come up while another failure was being tried, if the campaign has not seen that crash before. Any crash
// that it skips stays in the run's register of failures, and [Triage.Close] judges it.
func (j *job) stray(ctx context.Context, f *subject.Failure) {
	j.mu.Lock()
	defer j.mu.Unlock()
	isSeparableCrash := isSeparable(f) && f.Kind.IsFatal()
	if j.nth > 0 && isSeparableCrash && j.format.Register.Pooled("", f.Signature).Sightings == 0 {
		j.branch(ctx, f)
	}
}

// branch triages f, a further failure that has come up during this job, in a goroutine of its own.
func (j *job) branch(ctx context.Context, f *subject.Failure) {
	if resources.Short(ctx) != nil { // the machine may have caused f; a crash from before the shortage stays in the register
		return
	}
	next := j.sighted(f)
	ruled := j.storeCandidate(Candidate{Failure: f})
	j.others.Go(func() {
		next.triage(ctx, f)
		ruled()
	})
}

func isSeparable(f *subject.Failure) bool {
	_, ok := f.Input.(subject.Separable)
	return ok
}

func (t *Triage) addFailure(ctx context.Context, c Candidate) (*Finding, error) {
	j := c.job
	if j == nil {
		j = t.jobFor(ctx, c)
	}
	g := j.triage(ctx, c.Failure)
	return g, j.wait()
}

// isBetterStart reports whether resuming r's unfinished reduction is better than reducing the new failure f.
func (r *reported) isBetterStart(f *subject.Failure) bool {
	return !r.reduced && r.trial.Hits == r.trial.Runs && r.failure.Input.Steps() < f.Input.Steps()
}

func (j *job) countAs(r *reported) *Finding {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.hit(r.group, j.origin.Episode)
	return r.group
}

// file saves a failure that has had its trial. If the input is separable, which means that single features can be removed from it, the bug is
// recorded even without --bugs, because the symptom alone does not say which bug a later failure is.
func (j traceRules) file(ctx context.Context, p proof) *Finding {
	f := p.failure
	tracked := isSeparable(f) && j.isBug(&p)
	if tracked {
		p.row, p.listed = j.rowOf(ctx, &p), j.listedAs(ctx, &p)
	}
	rated := tracked || p.counts() && !j.isOpen(&p)
	if rated {
		p.realTime = j.rateInRealTime(ctx, &p)
	}
	bug, facts := j.asBug(&p), p.forEngine()
	if rated {
		j.rateOverSeeds(ctx, &p, bug)
	}
	if tracked {
		j.generalize(ctx, &p, bug)
		filed := j.bugs.File(bug)
		bug.ID, bug.Status, bug.Row = filed.ID, filed.Status, filed.Row
	}
	if p.isSmall() && j.isBug(&p) {
		j.format.Avoid.Hit(f.Input.Avoidable(f.Signature)...)
	}
	facts.Counts = p.counts() && bug.Status.Fails()
	files := f.Files(ctx, facts)
	if samples := p.trials.Text(evidence.OmitsShipped()); samples != nil {
		files = append(files, evidence.File{Name: outcome.TrialsFile, Data: samples})
	}
	g, err := j.saveSubject(j.origin, p.cause(), &Investigation{
		Finding: j.findingOfProof(&p), Result: resultOf(p.cause(), sha256.Sum256(f.Input.Text()), p.began), Files: files, Replay: j.replayCommand, Bug: bug,
	})
	j.fail(err)
	if tracked && facts.Counts && err == nil {
		r := &reported{p, g, bug.Text}
		j.failures.reported.Store(f.Signature, r)
		j.failures.reported.Store(p.original.Signature, r)
	}
	return g
}

// replayCommand returns the command that replays a file. The simulator knows no flags, so its command gets the baselines here.
func (j *job) replayCommand(path string) string {
	line := j.format.Replay(path)
	if j.format.Simulated {
		baselines, _ := splitBaselines(j.opts.Flags)
		line += evidence.Flags(baselines, nil)
	}
	return line
}

// isOpen reports whether a failure already matches a stored bug, with its input as it is now.
func (j *job) isOpen(p *proof) bool { return j.match(*j.asBug(p)) != nil }

// isBug reports whether a failure belongs in the collection of bugs. A confirmed failure of the target does. An inherited one does only if it can be
// recognized later, by a small input or by its stack.
func (j *job) isBug(p *proof) bool {
	if p.excused() {
		return p.isSmall() || j.bugs.IsStored() && p.failure.Signature.HasStack()
	}
	return p.counts() || p.trial.Ruling == judge.Confirmed && p.outcome() == ""
}

// cause returns the failure's cause. If the input is a [subject.Separable], whose unrelated bugs may share a symptom, the cause also names the
// trigger.
func (p *proof) cause() cause.Cause {
	f, c := p.failure, p.failure.Cause
	switch {
	case f.Located || !isSeparable(f):
	case p.listed != nil:
		c.Trigger = *p.listed
	case p.isSmall():
		c.Trigger = strings.Join(slices.Sorted(slices.Values(f.Input.Trigger())), ", ")
	case p.counts(): // a baseline must not accept the symptom for other inputs
		c.Trigger = f.Input.Name()
	case c.Kind == cause.Invariant:
		c.Trigger = "a long trace"
	}
	return c
}

func (j *job) findingOfProof(p *proof) Finding {
	f, tally, class := p.failure, p.trial.Tally, p.trial.Table.Class
	if p.asSeen {
		class = judge.Fatal
	}
	g := Ruled(tally, class)
	g.Rule(p.outcome())
	if j.sidesRace() {
		g.Doubt(tally)
	}
	g.Steps, g.Reduction, g.Previewed = f.Input.Steps(), p.reduction, j.shown != nil
	g.OutOfTime = g.OutOfTime && tally.Ruling != judge.Inherited
	g.ReferenceFailed = g.ReferenceFailed || !j.sidesRace() && j.format.Register.Reference.On(f.Input.Name()) != nil
	if !f.Cause.Kind.OfOracle() || f.Control {
		g.Signature = f.Signature
	}
	// A known race in the reference excuses a target that hits it occasionally, but not one that hits it regularly.
	seldom := tally.Ruling == judge.Rare || tally.Ruling == judge.Unconfirmed && !tally.OutOfTime
	excusedByTable := seldom && j.trustsTable()
	if f.Cause.Kind.OfOracle() || p.outcome() == outcome.Waived || excusedByTable {
		g.Bug = f.Row
	}
	return g
}

// trustsTable reports whether the table of known bugs may stand in for running the reference. It may not for a build that was never recorded, nor when
// the user's own input is replayed.
func (j *job) trustsTable() bool { return !j.opts.Unrecorded && !j.format.Given }

func (p *proof) forEngine() subject.Proof {
	t := p.trial
	out := subject.Proof{Hits: t.Hits, Runs: t.Runs, Reduced: p.reduced, Small: p.isSmall(), Original: p.original, RealTime: p.realTime}
	out.Attempts = (&tracker.Reproducer{Hits: t.Hits, Runs: t.Runs}).Attempts()
	switch {
	case t.Rates != "":
		out.Rate = "seen " + t.Rates
	case t.Runs == 0 && t.Ruling == judge.Inherited:
		out.Rate = "seen once on each side"
	default:
		out.Rate = fmt.Sprintf("reproduced in %d of %d runs", t.Hits, t.Runs)
	}
	return out
}

// asBug converts a failure and its trial to a bug for the campaign's collection of bugs.
func (j *job) asBug(p *proof) *tracker.Bug {
	b := j.bugOfFailure(p.failure, p.forEngine())
	b.Fuzzer, b.Cause, b.Status = j.opts.Fuzzer, p.cause().Key(), tracker.New
	b.Row, b.OfTable, b.ReducedFrom = p.row, p.ofTable, p.reducedFrom
	if p.excused() || p.listed != nil {
		b.Status = tracker.Open
	}
	if isOld := p.trial.Ruling == judge.Inherited; j.format.Reference.IsLive() && (isOld || p.referenceRan) {
		b.Inherited = tracker.AnswerOf(isOld)
	}
	if j.format.Simulated {
		b.Hits, b.Runs = 1, 1
	}
	return b
}

func (t *Triage) bugOfFailure(f *subject.Failure, p subject.Proof) *tracker.Bug {
	d := f.Describe(p)
	b := tracker.OfText(d.Text)
	b.Cause, b.Signature, b.Steps, b.Virtual = f.Cause.Key(), f.Signature, f.Input.Steps(), f.Input.Virtual()
	b.Hits, b.Runs, b.Reduced, b.Page, b.Script, b.Timeline = p.Hits, p.Runs, p.Reduced, d.Page, d.Script, d.Timeline
	t.addCommand(b)
	if b.IsSmall() {
		b.Trigger = f.Input.Trigger()
	}
	if d.Trigger == nil {
		d.Trigger = b.Trigger
	}
	b.Title = tracker.Title(d.Trigger, d.Symptom)
	return b
}

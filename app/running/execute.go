package running

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/app/fuzzing"
	"github.com/slotdiff/slotdiff/app/running/fuzzphase"
	"github.com/slotdiff/slotdiff/app/running/locate"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause/addition"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// executed is what [execute] returns: the results of the cases, the fuzzers and the other checks. Every result in it has been added to the run
// directory.
type executed struct {
	// out is the printer, which has printed the head of the report and the lines of single cases.
	out     report.Printer
	cases   gate.Outcome
	fuzzers fuzzphase.Result
	stray   strayFailures
	tests   []swarm.Part
	// accepting has a second result for each case that differed, from a run in which its differences were accepted. A CI job is offered a baseline
	// that is made from these results.
	accepting []*verdict.Result
	// unruled has the failures of the target that have had no trial.
	unruled []register.Entry
	// crashSteps maps the cause of each new crash to the fewest steps that were found to reproduce it.
	crashSteps map[string]string
	hints      locate.Hints
	untested   *evidence.Untested
	// shortage is nil unless slotdiff itself has run out of a resource, such as open files or memory.
	shortage *resources.Shortage
	// problems joins the errors so far. unwritten is the first error in writing the run directory.
	problems, unwritten error
}

// execute is the third phase of [Run]. It runs the cases, with the fuzzers beside them, and then whatever else needs a server.
func execute(ctx context.Context, r *opened) *executed {
	e := &executed{out: r.printHead(ctx)}
	if r.replay != nil && r.replay.before != nil {
		e.out.Note(r.replay.before(ctx, r.suite))
	}
	log := newResultLog(r, e.out)
	settings, hideCounters := r.caseSettings(e.out, log.finished)
	defer hideCounters()
	began := time.Now()
	settings.Added, settings.Entries = r.addedNames(ctx), &r.carrier.Entries
	settings.Prefer = r.preferences(ctx)
	fuzzers := r.beginFuzzers(ctx, settings, e.out)
	untilFinding, release := fuzzers.UntilFinding(ctx)
	e.cases = r.suite.Run(untilFinding, r.Cases, fuzzers.Overlapping(ctx, settings, len(r.Cases)))
	release()
	fuzzers.AwaitSearch(e.cases)

	hide := report.Doing(e.out, func() string { return "preparing the report" })
	if r.Command == commandRun && (evidence.Pipeline() != "" || r.Output.IsForGitHub()) {
		e.accepting = r.suite.Accepting(ctx, r.Cases, settings, e.cases, time.Since(began))
	}
	e.crashSteps = r.reduceCrashes(ctx, e.cases, time.Since(began))
	if e.shortage = resources.Short(ctx); e.shortage != nil {
		e.cases.StoppedBy = "slotdiff ran out of " + e.shortage.Of
	}
	var errs [5]error
	e.untested, errs[0] = r.search.Find(ctx, r.suite, r.Cases, e.cases.Results, r.dir)
	errs[4] = r.search.DemandCases(ctx, r.suite, r.Cases)
	hide()

	hide = report.Doing(e.out, func() string { return "checking the servers' logs" })
	e.stray, errs[1] = r.judgeStrayFailures(ctx, e.cases, time.Since(began))
	hide()
	e.fuzzers, errs[2] = fuzzers.Finish(ctx, e.cases)
	e.tests, errs[3] = r.Tests.Run(ctx, r.suite)
	e.untested = r.search.WithHits(e.untested)
	e.unruled = r.carrier.Unruled()
	e.hints = r.locate(ctx, e, time.Since(began))

	e.problems, e.unwritten = errors.Join(errs[:]...), log.finish(slices.Concat(e.stray.parts, e.fuzzers.Parts, e.tests))
	for _, res := range e.accepting {
		r.suite.MarkPrivate(res)
	}
	return e
}

// caseSettings returns the settings with which the suite runs the cases. Until hide is called, the progress line also says how many cases are being
// rerun because a server's counter, such as one in INFO, differs between the builds.
func (r *opened) caseSettings(out report.Printer, finished func(*verdict.Result)) (_ gate.Run, hide func()) {
	var counters atomic.Int64
	isQuiet := r.Output.IsPublic() || reporting.IsTerminal(r.Output.Stdout) && !r.Output.Verbose
	settings := gate.Run{
		Seed: r.Seed, Parallel: r.Parallel, Lag: r.Lag, FailFast: r.FailFast, MaxTime: r.MaxTime, SkipSlow: r.unnamed, Skip: r.held,
		Extend: vocabulary.Extend, Started: out.Running, Pending: announceRetries(out, isQuiet), Finished: finished,
		Counting: func(cases int) { counters.Store(int64(cases)) },
	}
	settings.VariesSeed = r.Servers.Control && r.Times > 1
	if r.suite.ReferenceKind() == refkind.OtherBuild {
		settings.Extend, settings.Prepare = vocabulary.ExtendForTwoBuilds, vocabulary.Prepare
	}
	return settings, report.Doing(out, func() string { return countersStatus(counters.Load()) })
}

// addedNames returns the commands, directives and fields that only the target has. It is empty unless the reference is a live build of the same
// server.
func (r *opened) addedNames(ctx context.Context) addition.Names {
	s, kind := r.suite, r.suite.ReferenceKind()
	if r.Servers.Control || !kind.IsLive() || kind == refkind.Trusted && s.Oracle.Identity().Product != s.Target.Identity().Product {
		return addition.Names{}
	}
	return vocabulary.Added(slowdown.With(ctx, s.Slowdown()), s.Oracle, s.Target)
}

func (r *opened) beginFuzzers(ctx context.Context, cases gate.Run, out report.Printer) fuzzphase.Phases {
	return fuzzphase.Begin(ctx, r.episodes, fuzzphase.Options{
		Change: r.change, Clock: r.Rules.Clock, Suite: r.suite, Cases: cases, Out: out, Apart: r.carrier.Apart,
		Dir: cmp.Or(r.Output.Dir, evidence.DefaultDir),
		Replay: func(file string, text []byte) string {
			return r.dir.ReplayInput(file, text, verdict.Strict, cases.Seed)
		},
		Campaign:       campaign.Options{FailFlaky: r.Rules.FailFlaky, Triage: r.triageOptions()},
		AllowAdditions: r.Rules.AllowAdditions, MeasuresCoverage: r.search.HasCounters(), Public: r.Output.IsPublic(),
	})
}

func (r *opened) triageOptions() triage.Options {
	return triage.Options{
		Oracle: r.suite.Oracle, Target: r.suite.Target, ReferenceKind: r.suite.ReferenceKind(), Unrecorded: true, Baseline: r.suite.Baseline,
		ReduceBudget: fuzzing.SwarmReduceBudget,
	}
}

// reduceCrashes maps the cause of each new crash to the fewest steps that it finds to reproduce the crash. It works only between two builds. took is
// how long the run has taken so far, which counts against --max-time.
func (r *opened) reduceCrashes(ctx context.Context, cases gate.Outcome, took time.Duration) map[string]string {
	s := r.suite
	if s.ReferenceKind() != refkind.OtherBuild || r.Command != commandRun || r.FailFast {
		return nil
	}
	budget := crashStepsBudget
	if r.MaxTime > 0 {
		budget = min(budget, r.MaxTime-took)
	}
	ctx, cancel := context.WithTimeout(slowdown.With(ctx, s.Slowdown()), budget)
	defer cancel()
	return findCrashSteps(ctx, runner.Config{Oracle: s.Oracle, Target: s.Target, Probed: s.Probed}, cases.Results)
}

// locate finds out where to look for the faults behind the failed cases. Only the command run repeats cases for that. took is as for
// [opened.reduceCrashes].
func (r *opened) locate(ctx context.Context, e *executed, took time.Duration) locate.Hints {
	if r.Servers.Control {
		return locate.Hints{}
	}
	run := locate.Run{Suite: r.suite, Cases: r.Cases, Results: e.cases.Results, Findings: e.fuzzers.Parts, Armed: r.search.Armed(), Base: r.base}
	if r.Command == commandRun {
		run.Budget = locate.DefaultBudget
	}
	if r.MaxTime > 0 {
		run.Budget = min(run.Budget, r.MaxTime-took)
	}
	defer report.Doing(e.out, func() string { return "finding where to look" })()
	hints, err := locate.Find(ctx, run)
	if err != nil && ctx.Err() == nil {
		r.Output.Warn("some failures may lack their place in the changed code: " + safetext.Line(err.Error()))
	}
	return hints
}

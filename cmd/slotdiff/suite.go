package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/app/doctor"
	"github.com/slotdiff/slotdiff/internal/app/fuzzphase"
	"github.com/slotdiff/slotdiff/internal/app/vocabulary"
	"github.com/slotdiff/slotdiff/internal/base/fileutil"
	"github.com/slotdiff/slotdiff/internal/base/resources"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/oracle"
)

// session is one run of cases, with its run directory and its report.
type session struct {
	suiteOptions
	command      string
	control      bool // the target is a second oracle
	allCases     bool // every case was selected
	unnamed      bool // the cases were selected without a name or pattern
	everyProfile bool // neither a pattern nor a profile narrows the selection
	partial      bool // earlier results of the other cases complete the compatibility table
	incomplete   bool // some selected files were left out because they have errors
	untested     untested
	live         liveSelection
	fuzzers      fuzzPhases
	regressions  regressionTests
	failed       failedSelection
	// replayed is the result that a replay repeats. It may be nil.
	replayed *evidence.CaseEntry
	// acceptsFindings is set if the baseline accepts a failure that belongs to no case.
	acceptsFindings bool
	// skippedFailures has a sentence if such a failure is left out instead.
	skippedFailures []string
	stdout          io.Writer
	stderr          io.Writer
	// before runs once the sides are open, and after once the cases have run. Both return notes, and either may be nil.
	before func(context.Context, *gate.Suite) string
	after  func([]*verdict.Result) []string
	// adoptedOracle is set if the reference comes from the record of an earlier run, and not from the user.
	adoptedOracle bool
}

func newSession(cmd *cobra.Command, o suiteOptions) *session {
	return &session{suiteOptions: o, command: cmd.Name(), stdout: cmd.OutOrStdout(), stderr: cmd.ErrOrStderr()}
}

func (s *session) sides() sides.Options {
	o := sides.Options{Oracle: s.oracle, Target: s.target, Control: s.control, Pace: s.pace, Progress: lineWriter(s.stderr)}
	if o.Oracle == noOracle && s.command != "run" { // the case of a finding has its expected answers
		o.Oracle = gate.Recorded
	}
	return o
}

// openLive starts the two sides without a probe, for a command that only measures them.
func (s *session) openLive(ctx context.Context) (*sides.Sides, error) {
	opened, err := sides.Open(ctx, s.sides())
	if err == nil && opened.Oracle == nil {
		return nil, errors.Join(errors.New("needs a live reference. "+strings.Join(opened.Why, "\n")), opened.Close())
	}
	return opened, err
}

// needsReference reports whether a live reference would add anything to a run, or the user has named one. The saved inputs of bugs open their
// own servers.
func (s *session) needsReference(list []*scenario.Case) bool {
	if s.control || s.gate.New || namesReference(s.oracle) && !s.adoptedOracle {
		return true
	}
	onlySaved := len(list) == 0 && s.regressions.needNoReference()
	return !onlySaved && !needNoOracle(list)
}

// run runs the cases and returns an exitError with the run's code, or nil.
func (s *session) run(ctx context.Context, list []*scenario.Case) (err error) {
	historyFile := s.historyFile(ctx)
	if !s.needsReference(list) {
		s.oracle = gate.Recorded // Redis is neither fetched nor started
	}
	ctx, err = isolate(ctx, list, s.stderr, s.oracle, s.target)
	if err != nil {
		return err
	}
	s.gate.ProbeTLS = slices.ContainsFunc(list, runner.NeedsTLS)
	if !s.everyProfile && !s.gate.New {
		s.gate.ProbeFor = append([]*scenario.Case{}, list...) // not nil, even without cases
	}
	s.gate.Complete = s.everyProfile && !s.incomplete
	rules, err := gate.New(s.gate.Options)
	if err != nil {
		return err
	}
	base, err := s.baseCommit(ctx)
	if err != nil {
		return err
	}
	s.spend(ctx, rules, base)
	measured, end, err := s.untested.begin(ctx, s.probedBase(ctx, base))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	if s.fuzzers.Swarm.Searches() {
		s.fuzzers.change = s.changeSince(ctx, cmp.Or(base, s.untested.base))
	}
	suite, err := rules.Open(measured, s.sides())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, suite.Close()) }()
	ctx = suite.Context(ctx)
	if err := s.untested.check(ctx, suite.Target); err != nil {
		return err
	}
	held, err := skipHeld(rules.Baseline.Set)
	if err != nil {
		return err
	}
	more, err := s.gainedCases(ctx, suite)
	if err != nil {
		return err
	}
	sheets, err := s.liveSheets(ctx, suite)
	if err != nil {
		return err
	}
	list = slices.Concat(list, more, sheets)
	builds := s.builds(ctx, suite.Sides, base)
	dir, err := evidence.Create(s.evidenceOptions(ctx, suite.Sides))
	if err != nil {
		return err
	}
	list = slices.Repeat(list, max(1, s.times))
	out := s.begin(ctx, suite, list)
	if builds.Target != "" && builds.Reference != "" {
		out.Note("builds: " + builds.Target + " against " + builds.Reference)
	}
	if s.before != nil {
		out.Note(s.before(ctx, suite))
	}
	var writeErr error // is the first error in writing the run directory
	announceFixes := s.fixAnnouncer(historyFile, out)
	publish := func(r *verdict.Result) {
		markPrivate(suite, r)
		entry, err := dir.Add(r)
		if err != nil && writeErr == nil {
			writeErr = err
			out.Note(err.Error())
		}
		out.Done(entry)
		announceFixes(entry)
		if r.Verdict == verdict.Pass {
			r.Sides = nil // nothing shows the traffic and logs of a case that passed, and they would fill the heap
		}
	}
	// Until the run has ended, the reference may yet show the same failure as the target.
	public := evidence.HidesShipped(s.format == "github")
	var unpublished []*verdict.Result
	began, run := time.Now(), gate.Run{
		Seed: s.seed, Parallel: s.parallel, Lag: s.lag, FailFast: s.failFast, MaxTime: s.maxTime, SkipSlow: s.unnamed, Skip: held,
		Extend: vocabulary.Extend, Started: out.Running, Pending: announceRetries(out, public || isTerminal(s.stdout) && !s.verbose),
		Finished: func(r *verdict.Result) {
			if public && suite.Oracle != nil && r.TargetFailed() {
				report.Held(out, r.Case, r.Mode)
				unpublished = append(unpublished, r)
			} else {
				publish(r)
			}
		},
	}
	run.Added = s.added(ctx, suite)
	var counters atomic.Int64
	run.Counting = func(cases int) { counters.Store(int64(cases)) }
	defer report.Doing(out, func() string { return countersStatus(counters.Load()) })()
	fuzzing := s.beginFuzzers(ctx, suite, run, out)
	outcome := suite.Run(ctx, list, run)
	fuzzing.AwaitSearch(outcome)
	hide := report.Doing(out, func() string { return "preparing the report" })
	var accepting []*verdict.Result
	if s.command == "run" && (evidence.Pipeline() != "" || s.format == "github") {
		accepting = suite.Accepting(ctx, list, run, outcome, time.Since(began))
	}
	crashes := s.reducedCrashes(ctx, suite, outcome, time.Since(began))
	short := resources.Short(ctx)
	if short != nil {
		outcome.StoppedBy = "slotdiff ran out of " + short.Of
	}
	fullRun := s.allCases && outcome.NotRun == nil
	notTested, problems := s.untested.find(ctx, suite, list, outcome.Results, dir)
	hide()
	hide = report.Doing(out, func() string { return "checking the servers' logs" })
	unruled, unruledErr := s.judgeStrayFailures(ctx, suite, outcome, time.Since(began))
	hide()
	fuzzed, err := fuzzing.Finish(ctx, outcome)
	problems = errors.Join(problems, unruledErr, err)
	saved, err := s.regressions.parts(ctx, suite)
	problems = errors.Join(problems, err)
	notTested = s.untested.withProbed(notTested)
	for _, r := range unpublished {
		publish(r)
	}
	for _, r := range accepting {
		markPrivate(suite, r)
	}
	for _, p := range slices.Concat(unruled, fuzzed.Parts, saved) {
		_, err := dir.AddBug(p.Result, p.Files, p.Input, p.Page)
		writeErr = cmp.Or(writeErr, err)
	}
	var notes []string
	path, sum, err := dir.Finish(func(sum *evidence.Summary) {
		sum.Shard, sum.Selection, sum.Builds = s.shard, s.divided, builds
		sum.Pairs, sum.Episodes, sum.BusEpisodes = fuzzed.Pairs, fuzzed.SwarmEpisodes, fuzzed.BusEpisodes
		s.recordProgress(historyFile, sum)
		for i := range sum.Causes {
			sum.Causes[i].Steps = crashes[sum.Causes[i].Cause]
		}
		if len(list)+len(saved)+len(fuzzed.Parts) == 0 && s.shard != "" {
			sum.ExitCode = verdict.ExitOK // an empty shard has done its part
		}
		sum.Untested, sum.Offer = notTested, rules.Baseline.Offered(sum.With(accepting))
		problems = errors.Join(problems, suite.Summarize(sum, outcome, fullRun), s.untested.judge(sum, outcome))
		var unsaved error
		notes, unsaved = suite.Save(sum, fullRun)
		notes = append(notes, s.skippedFailures...)
		problems = errors.Join(problems, unsaved)
		if sum.LeftOut = slices.Concat(sum.LeftOut, s.skippedFailures, fuzzed.LeftOut); s.acceptsFindings || fuzzed.Accepts {
			note, unsaved := suite.Baseline.WriteFindings()
			notes, problems = append(notes, note), errors.Join(problems, unsaved)
		}
		if fuzzphase.HasLeftEpisodes(sum) || fuzzed.StoppedBy != "" { // what did not run does not pass
			sum.Interrupted, sum.Stopped = true, cmp.Or(sum.Stopped, fuzzed.StoppedBy)
			sum.Fail(verdict.ExitUsage)
		}
		switch {
		case short != nil: // what has differed may be due to it
			sum.ExitCode = verdict.ExitUsage
		case problems != nil || writeErr != nil || s.incomplete:
			sum.Fail(verdict.ExitUsage)
		}
	})
	writeErr = errors.Join(cmp.Or(writeErr, err), writeForCI(s.junit, sum))
	if notes = append(notes, suite.Notes(outcome, fullRun)...); s.times > 1 {
		notes = append(notes, reproduced(outcome.Results))
	}
	if s.after != nil {
		notes = append(notes, s.after(outcome.Results)...)
	}
	for _, note := range append(report.Untested(sum), notes...) {
		out.Note(note)
	}
	err = errors.Join(problems, writeErr, prefixed("print", out.End(sum, path)))
	s.warn(suite.Fallback(s.oracle))
	return exitWith(sum.ExitCode, err)
}

// countersStatus is the part of the progress line for the cases whose counters are being tried.
func countersStatus(cases int64) string {
	if cases == 0 {
		return ""
	}
	return fmt.Sprintf("counters: %d in reruns", cases)
}

// begin prints the head of the report.
func (s *session) begin(ctx context.Context, suite *gate.Suite, list []*scenario.Case) report.Printer {
	headline := suite.Headline(s.oracle)
	if allTargetOnly(list) {
		headline = suite.Target.Identity().Short() + " alone: it must survive, keep answering and restart"
	} else if needNoOracle(list) {
		headline = "oracle: the recorded answers of servers that have each fix, target: " + suite.Target.Identity().Short()
	} else if s.verbose {
		headline = suite.Details()
	}
	if transport.In(ctx) != nil {
		headline += ", over TLS"
	}
	out := newPrinter(s.stdout, s.format, s.verbose)
	out.Begin(len(list)*len(suite.Modes()), headline)
	if suite.Target.Identity().FindsLeaks {
		out.Note("the target is a sanitizer build: its servers are ended cleanly, and their leaks count")
	}
	if s.allCases && !s.fuzzers.Bus.Runs(suite) {
		out.Note(unsafeNote())
	}
	for _, line := range doctor.Problems(suite.Probed) {
		out.Note(line)
	}
	if n := suite.Slowdown(); n > 1 && s.verbose {
		out.Note(doctor.SlowNote(n))
	}
	for _, line := range suite.Baseline.OtherServers(suite.Target.Identity()) {
		out.Note(line)
	}
	return out
}

// announceRetries returns a callback that prints one line for each of the first few causes. The end of the run lists them all.
// With quiet it prints none: a terminal counts them in its progress line, and a public log must wait to see whether the reference fails too.
func announceRetries(out report.Printer, quiet bool) func(*verdict.Result) {
	const maxLines, maxCause = 5, 120
	announced := map[string]bool{}
	return func(r *verdict.Result) {
		if r.Verdict == verdict.Pass { // only a counter is in doubt
			report.Held(out, r.Case, r.Mode)
			return
		}
		report.Pending(out, r.Case, r.Mode)
		if key := cause.Shown(r); !quiet && !announced[key] && len(announced) < maxLines {
			announced[key] = true
			out.Note(fmt.Sprintf("%-12s %s [%s]  did not pass, will be retried: %s", "retry", r.Case, r.Mode,
				safetext.Ellipsis(safetext.Line(r.Cause), maxCause)))
		}
	}
}

// reproduced says how many of the runs of --times showed a difference or a fault.
func reproduced(results []*verdict.Result) string {
	n := 0
	for _, r := range results {
		if r.Verdict != verdict.Pass && r.Verdict != verdict.Skip {
			n++
		}
	}
	return fmt.Sprintf("reproduced %d of %d", n, len(results))
}

// warn prints a warning, if there is one, as the last line of a run.
func (s *session) warn(text string) {
	switch {
	case text == "":
	case s.format == "github":
		fmt.Fprintf(s.stderr, "::warning title=slotdiff::%s\n", text)
	default:
		fmt.Fprintln(s.stderr, "warning:", text)
	}
}

func (s *session) evidenceOptions(ctx context.Context, opened *sides.Sides) evidence.Options {
	target := opened.Target.Identity()
	if target.How == oracle.Command && target.Digest == "" {
		target.Digest = gate.DigestOfCommand(target.Argv)
	}
	opt := evidence.Options{
		Dir: s.out, Command: s.command, Args: slices.Concat(os.Args[1:], s.failed.adopted), Seed: s.seed, BuiltIn: !fileutil.InCheckout(), Recorded: opened.Recorded(),
		Target: &target, TargetFlags: append(s.gate.featureWords(), transport.Flags(ctx)...),
		AllowNet: loopback.In(ctx).Nets(), Baseline: s.gate.Baselines, Policy: s.gate.Policy(),
		Render: report.HTML, Markdown: report.Markdown, Table: report.Compatibility,
	}
	if s.gate.New {
		opt.TargetFlags = append(opt.TargetFlags, "--new")
	}
	if s.gate.AllowAdditions {
		opt.TargetFlags = append(opt.TargetFlags, "--allow-additions")
	}
	if opened.Oracle != nil {
		opt.Oracle = new(opened.Oracle.Identity())
	}
	opt.OracleFlag, opt.TargetFlag = s.namedServers() // a control has no target
	return opt
}

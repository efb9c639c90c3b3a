package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/checkout"
	"github.com/slotdiff/slotdiff/internal/gate"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/external"
)

// session is one run of cases on two sides, with its evidence and its report.
type session struct {
	suiteOptions
	command    string
	control    bool // the target is a second oracle
	whole      bool // every case was selected
	unnamed    bool // the cases were selected without a name or pattern
	incomplete bool // some selected files were left out because they have mistakes
	stdout     io.Writer
	stderr     io.Writer
}

func newSession(cmd *cobra.Command, o suiteOptions) *session {
	return &session{suiteOptions: o, command: cmd.Name(), stdout: cmd.OutOrStdout(), stderr: cmd.ErrOrStderr()}
}

// open starts what the flags name.
func (s *session) open(ctx context.Context) (*sides.Sides, error) {
	return sides.Open(ctx, sides.Options{Oracle: s.oracle, Target: s.target, Control: s.control, Pace: s.pace, Progress: lineWriter(s.stderr)})
}

// play runs the cases and returns an exitError with the run's code, or nil.
func (s *session) play(ctx context.Context, list []*scenario.Case) (err error) {
	if allTargetOnly(list) && !s.control {
		s.oracle = string(oracle.SpecRecorded) // Redis is neither fetched nor started
	}
	ctx = isolate(ctx, list, s.stderr, s.oracle, s.target)
	rules, err := gate.New(gate.Options{
		Baselines: s.baseline.from, Update: s.baseline.update, Mode: s.mode, Retries: s.retry.retries, FailFlaky: s.retry.failFlaky,
		TopologyHook: s.features.hook, Without: s.features.without,
	})
	if err != nil {
		return err
	}
	accepted := rules.Baseline
	sides, err := s.open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sides.Close()) }()
	var probed *runner.Probed
	if !s.control {
		if probed, err = rules.Probe(ctx, sides.Oracle, sides.Target); err != nil {
			return err
		}
	}
	opt := s.evidenceOptions(sides)
	opt.TargetFlags = s.features.words()
	opt.AllowNet, opt.Baseline = loopback.In(ctx).Nets(), s.baseline.from
	ev, err := evidence.Create(opt)
	if err != nil {
		return err
	}
	once := repeat(sides.Lay(list), s.times)
	work := repeat(once, len(rules.Modes()))
	out := s.printer()
	headline := sides.Headline(s.oracle)
	if s.verbose {
		headline = sides.Details()
	}
	if allTargetOnly(list) {
		headline = sides.Target.Identity().Short() + " alone: it must survive, keep answering and restart"
	}
	out.Begin(len(work), headline)
	if s.whole {
		out.Note(unsafeNote())
	}
	others := accepted.OtherServers(sides.Target.Identity())
	for _, line := range others {
		out.Note(line)
	}
	accepted.Hold(sides.Target.Identity(), rules.Modes()[0])
	held, err := skipHeld(accepted.Set)
	if err != nil {
		return err
	}
	cfg := runner.Config{
		Oracle: sides.Oracle, Target: sides.Target, Seed: s.seed, Pace: sides.Pace, Lag: s.lag,
		FailFast: s.failFast, TrustRecording: true, Probed: probed,
		Skip: func(c *scenario.Case) string { return cmp.Or(held(c), s.tooLong(c, sides)) },
	}
	var lost error // the first piece of evidence that could not be written
	parallel := s.parallel
	if parallel == 0 {
		parallel = suite.DefaultParallel(sides.Oracle)
	}
	if o := sides.Oracle; o != nil && o.Capabilities().Has(oracle.CapFresh) && len(work) > parallel {
		cfg.Reused = external.NewPool(o)
		defer cfg.Reused.Close()
	}
	doubted := map[string]bool{}
	playing, done := s.bound(ctx)
	defer done()
	events := gate.Events{
		Note:    out.Note,
		Started: func(c *scenario.Case, mode string) { out.Running(c.Name(), mode) },
		Pending: func(_ *scenario.Case, r *verdict.Result) {
			report.Pending(out, r.Case, r.Mode)
			key := cause.Shown(r)
			if doubted[key] || len(doubted) >= maxRetryNotes {
				return // a line a cause
			}
			doubted[key] = true
			out.Note(fmt.Sprintf("%-12s %s [%s]  did not pass, will be retried", "retry", r.Case, r.Mode))
		},
		Finished: func(_ *scenario.Case, r *verdict.Result) {
			entry, err := ev.Add(r)
			if err != nil && lost == nil {
				lost = err
				out.Note(err.Error())
			}
			out.Done(entry)
		},
	}
	results := rules.Run(playing, once, cfg, parallel, events)
	whole := s.whole && !slices.Contains(results, nil)
	problems, idle := s.problems(results, sides, accepted)
	dir, sum, err := ev.Finish(func(sum *evidence.Summary) {
		sum.IdleMasks, sum.OtherServers = idle, others
		sum.Hurried = hurried(results)
		if sides.Pace > 1 {
			sum.Pace = sides.Pace
		}
		if err := s.account(playing, sum, work, results); err != nil {
			problems = append(problems, err)
		}
		sum.ExitCode = rules.ExitCode(sum.ExitCode, results)
		accepted.Account(sum)
		if err := s.baseline.checkStale(accepted, sum, whole); err != nil {
			problems = append(problems, err)
		}
		if (len(problems) > 0 || lost != nil || s.incomplete) && sum.ExitCode == verdict.ExitOK {
			sum.ExitCode = verdict.ExitUsage
		}
	})
	if err != nil && lost == nil {
		lost = err
	}
	if s.junit != "" {
		lost = errors.Join(lost, writeJUnit(s.junit, sum))
	}
	written, err := accepted.Write(sum)
	lost = errors.Join(lost, err)
	for _, note := range written {
		out.Note(note)
	}
	for _, note := range accepted.Notes(whole) {
		out.Note(note)
	}
	lost = errors.Join(lost, writeStepSummary(sum))
	if s.times > 1 {
		out.Note(timesNote(results))
	}
	if n := endedEarly(results); n > 0 {
		out.Note(fmt.Sprintf("%d of %d cases ended before the last step because of a known difference; see ended_early in summary.json", n, len(results)))
	}
	if note := rules.NotRetried(results); note != "" {
		out.Note(note)
	}
	if err := out.End(sum, dir); err != nil {
		lost = errors.Join(lost, fmt.Errorf("print: %w", err))
	}
	s.warn(sides.Fallback(s.oracle))
	return s.verdict(sum, errors.Join(append(problems, lost)...))
}

// maxRetryNotes is how many causes are announced before they are retried. The end of the run lists them all.
const maxRetryNotes = 5

// longWait is how long a case may wait for the clocks of live servers in a run of everything.
const longWait = 30 * time.Second

// tooLong says why a case is left out of a run of everything, "" if it is not: one minute of waiting would double the time of all.
func (s *session) tooLong(c *scenario.Case, sides *sides.Sides) string {
	if !s.unnamed || sides.Oracle == nil || suite.Waits(c) <= longWait {
		return ""
	}
	return fmt.Sprintf("more than %s on a live server: name the case to run it, or use --oracle recorded", longWait)
}

// verdict is the error that carries the run's exit code.
func (s *session) verdict(sum *evidence.Summary, err error) error {
	code := sum.ExitCode
	if err != nil && code == verdict.ExitOK {
		code = verdict.ExitUsage
	}
	if code == verdict.ExitOK {
		return nil
	}
	return &exitError{code, err}
}

func (s *session) evidenceOptions(sides *sides.Sides) evidence.Options {
	opt := evidence.Options{
		Dir: s.out, Command: s.command, Args: os.Args[1:], Seed: s.seed, BuiltIn: !checkout.Here(),
		Recorded: sides.Recorded(), Render: report.HTML, Markdown: report.Markdown,
	}
	if sides.Oracle != nil {
		id := sides.Oracle.Identity()
		opt.Oracle = &id
	}
	if sides.Target != nil {
		id := sides.Target.Identity()
		if id.How == oracle.Command && id.Digest == "" {
			id.Digest = commandDigest(id.Argv)
		}
		opt.Target = &id
	}
	if s.oracle != defaultOracle {
		opt.OracleFlag = s.oracle
	}
	if s.target != defaultTarget && !s.control {
		opt.TargetFlag = s.target
	}
	return opt
}

// printer shows the run on standard output.
func (s *session) printer() report.Printer {
	opts := report.Options{}
	if f, isFile := s.stdout.(*os.File); isFile {
		opts = report.Terminal(f)
	}
	opts.Verbose = s.verbose
	opts.RepoFile = repoFile
	return report.New(report.Format(s.format), s.stdout, opts)
}

func writeJUnit(file string, sum *evidence.Summary) error {
	f, err := os.Create(file)
	if err != nil {
		return fmt.Errorf("--junit: %w", err)
	}
	return errors.Join(evidence.WriteJUnit(f, sum), f.Close())
}

func repeat(list []*scenario.Case, times int) []*scenario.Case {
	var out []*scenario.Case
	for range max(1, times) {
		out = append(out, list...)
	}
	return out
}

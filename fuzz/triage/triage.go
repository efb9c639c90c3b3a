// Package triage turns what engines have seen into findings. It has package judge confirm a candidate on fresh servers, reduces its input, matches it
// with the known bugs, and saves it with a replay command. The input is a case (case.go), or a trace or a schedule (failure.go).
// All take one path (job.go), give the judge its runs in one way (rerun.go), and are filed in one way (save.go). Only the answers that two builds
// give to a trace are triaged apart (change.go), because one episode may have many changes. The table of package confirm says who reruns an
// input, how often, and what confirms its failure (situation.go).
//
// An engine reports whatever looks wrong, whether or not it reproduces, unless a mask or the baseline excuses it. Candidates of one kind whose notes
// are equal after [safetext.Fold] count as hits of one bug: the first is run, and later ones less and less often. So a note should say what was sent and
// what each side answered, such as `GET: -MOVED 866 $p.addr, not "x"`. A candidate without a note is always run.
//
// All of that is work in the campaign's [Queue], as are the trials of streams on an engine's own servers (stream.go).
//
// Invariant: every candidate is counted in a [Finding] or as a hit of a known bug, even if the time runs out. A reduced input replaces the original
// only after its own trial.
package triage

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// Candidate is something that an engine saw and that may be a finding.
type Candidate struct {
	// Case is self-contained: it starts its nodes and puppets, builds its topology and repeats the input. Expected blocks may be empty,
	// except for the conditions of wait and hold. Missing header fields are filled in.
	Case *scenario.Case
	// Kind is the engine's guess. Running the case decides.
	Kind cause.Kind
	// Note is one line on what was sent and what each side answered.
	Note string
	// Pipeline, if not empty, is the same for differences in the replies to one batch of requests.
	Pipeline string
	// Seed is the campaign's seed and Episode the episode's index. The seed also determines the IDs of the case's puppets.
	Seed    uint64
	Episode int
	// Again is set if the engine has reported the same note before, and so has not shrunk this case. If that note is confirmed, the case is only
	// counted.
	Again bool
	// Undefined is set if Redis leaves the input's effect undefined. A different answer then does not count; only a failure of the reference does.
	Undefined bool
	// Small is set if the engine has shrunk the case. Its reduction then gets at most SmallBudget.
	Small bool
	// Result is what the engine saw when it ran this very case, or nil. Triage uses it in place of its own first run. A Small case with a Result is
	// not reduced.
	Result *verdict.Result
	// Key is the key of the cause, if the engine knows it. It decides which candidate is confirmed first.
	Key string
	// Part, if not nil, is a part of Case that may show the same cause by itself. The reduction tries it first.
	Part *scenario.Case
	// Transcript is what each side answered and Log the log of a server that failed, if there is no Result. They are kept with the finding.
	Transcript, Log string
	// Report is the key of a sanitizer's report that the server has survived, if that is what the engine saw.
	Report string
	// Late is set for a failure that is only an overdue reply so far, and must reproduce to count.
	Late bool
	// Stable is set if the engine has rerun the reference for this very difference, and has not seen its answer vary. If the answer varies in a run of
	// the case, that then does not excuse the difference.
	Stable bool
	// Asked is what the reference did when the engine sent it the input on which the target failed. It is nil if the engine has not. If the engine has
	// run a trial, triage does not try the reference again.
	Asked *Answer
	// Failure and Subject, if not nil, take the place of Case: the failure of a trace or a schedule, or something that has no input. Of the other
	// fields, only Seed and Episode are then used.
	Failure *subject.Failure
	Subject Subject
	// Mismatch, if not nil, also takes the place of Case. It is an episode in which two builds have answered differently.
	Mismatch *answers.Mismatch
	// job is the state of triage for Failure, if [Triage.Screen] has begun to work on it.
	job *job
	// judged is the ruling of a [Pair], if the candidate comes from a sheet.
	judged *judged
	// seenOnce is set, by [SeenOnce], if no rerun of the engine's stream has shown the difference.
	seenOnce bool
	// rerun is nil unless [RetryUnclear] has seen a waiting failure again.
	rerun *rerunOf
}

// SmallBudget bounds the reduction of a case that is small.
const SmallBudget = 8 * time.Second

// Options configure a Triage.
type Options struct {
	// Oracle is the reference. It may be nil if every case is for the target alone.
	Oracle, Target oracle.Driver
	// Probed is what the target lacks. It is nil if it lacks nothing.
	Probed *runner.Probed
	// Broken has the checks that only the target has broken in its probes. [Triage.Close] rules on those that no finding has.
	Broken []feature.BrokenCheck
	// If ReferenceKind is another build, its failures do not count, and no time is spent on confirming and reducing them.
	ReferenceKind refkind.Kind
	// Unrecorded is set if the reference is not one of the builds that were recorded. The table of known bugs then names its failures, but excuses
	// none without a run.
	Unrecorded bool
	Memory     Memory
	// FailuresOnly accepts every different answer, so that only crashes, hangs and broken checks count.
	FailuresOnly bool
	// Bugs has the known bugs, and gets the new ones. It may be nil.
	Bugs *tracker.Collection
	// Rows has stored the target's failures in Bugs since before the probes. It may be nil.
	Rows *RowStore
	// Engine replays the reproducers in Bugs. It is nil for an engine that reports cases. Bench, if not nil, replays them instead.
	Engine subject.Engine
	Bench  tracker.Replayer
	// Fuzzer and Build name the engine and the target for a bug's record and page.
	Fuzzer, Build string
	// Dir gets one directory for each [Finding], that is, for each distinct bug. If it is empty, nothing is saved.
	Dir string
	// ReduceBudget limits the reduction of one finding. Zero means [reduce.DefaultBudget].
	ReduceBudget time.Duration
	// Parallel is how many cases a reduction runs at once. Zero means [reduce.DefaultParallel].
	Parallel int
	// ReduceAhead is [reduce.Options].Ahead. A campaign leaves it zero, because it has other work for the processors.
	ReduceAhead int
	// Times is how often a case is run to confirm it. Zero means DefaultTimes.
	Times int
	// Quirks identifies findings that are known bugs of the reference. It may be nil.
	Quirks *quirks.List
	// Known looks a cause up among the known differences. It may be nil.
	Known func(c cause.Cause, target oracle.Identity) (reason string, ok bool)
	// Baseline accepts differences, and takes the confirmed ones if it is being updated. With it, differences are named as a run of
	// cases names them. It may be nil.
	Baseline *baseline.Baseline
	// OracleFlag and TargetFlag are repeated in replay commands; empty for the defaults.
	OracleFlag, TargetFlag string
	AllowNet               []string // repeated too
	Flags                  []string // further words of replay commands
	Seal                   string   // see [Finding]
	// Command is the subcommand in replay commands. It defaults to "replay".
	Command string
	// OnPreview, if set, is called before the reduction of a confirmed failure. If it shows the failure, it returns a function, which then receives
	// the finding in which the reduced failure is counted, or nil if that is a known bug or a known change.
	OnPreview func(Preview) (reduced func(*Finding))
	// OnFinding, if set, is called with every new finding and the result of its reduced case, one call at a time.
	OnFinding func(g Finding, res *verdict.Result)
}

// Triage collects candidates into groups, one [Finding] for each bug. It is safe for concurrent use.
type Triage struct {
	changes      changes
	reducing     context.Context // ends with StopReducing
	stopReducing context.CancelFunc
	running      context.Context // ends with Stop
	stop         context.CancelFunc

	opts Options
	// reference is the kind of the campaign's reference. An engine may run its inputs without that reference; see [job.inputReference].
	reference refkind.Kind

	announcing sync.Mutex // orders the calls of OnFinding
	byText     sync.Map   // maps the text of a note or a cause to its *seen
	register   register.Register
	bugs       *tracker.Collection // Options.Bugs, or an in-memory collection
	failures   failures

	mu     sync.Mutex
	groups []*Finding
	byKey  map[string]*Finding
	hits   map[*Finding]map[int]int // since the start or Restore, by episode
	saved  map[*Finding]Finding     // as finding.json has it
	runs   int
	budget time.Duration // the time limit of one reduction
}

// New makes an empty Triage.
func New(opts Options) *Triage {
	opts.Times = cmp.Or(opts.Times, confirm.UsualRound)
	t := &Triage{
		opts: opts, budget: opts.ReduceBudget, register: register.Of(opts.Oracle, opts.Target), bugs: cmp.Or(opts.Bugs, new(tracker.Collection)),
		reference: opts.ReferenceKind.ForFuzzer(opts.Oracle != nil), byKey: map[string]*Finding{}, hits: map[*Finding]map[int]int{}, saved: map[*Finding]Finding{},
	}
	t.running, t.stop = context.WithCancel(context.Background())
	t.reducing, t.stopReducing = context.WithCancel(t.running)
	return t
}

// StopReducing ends the reductions in progress and skips all later ones. Their cases are saved as small as they are by then.
func (t *Triage) StopReducing() { t.stopReducing() }

// Stop ends every run in progress and starts no more. Add then returns at once: a finding that was confirmed is saved without its
// reduction, and any other as [Finding.OutOfTime].
func (t *Triage) Stop() { t.stop() }

// until returns a context that also ends when limit does.
func until(ctx, limit context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	if limit.Err() != nil {
		cancel()
	}
	release := context.AfterFunc(limit, cancel)
	return ctx, func() {
		release()
		cancel()
	}
}

// LimitReductions caps the budget of reductions that start from now on.
func (t *Triage) LimitReductions(budget time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.budget = min(budget, cmp.Or(t.opts.ReduceBudget, reduce.DefaultBudget))
}

func (t *Triage) reduceOptions() reduce.Options {
	t.mu.Lock()
	defer t.mu.Unlock()
	return reduce.Options{Budget: cmp.Or(t.budget, reduce.DefaultBudget), Parallel: t.opts.Parallel, Ahead: t.opts.ReduceAhead}
}

// Runs returns how many cases have been run so far.
func (t *Triage) Runs() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.runs
}

// Text returns a key that is equal for the candidates that count as hits of one bug. It is empty for a candidate that is always run. [Triage.Add]
// handles candidates with the same key one at a time.
func (c *Candidate) Text() string {
	switch _, judged := c.Subject.(interface{ Judged() }); {
	case judged: // filing it takes no time, and its ruling may differ from that of earlier hits
		return ""
	case c.Failure != nil:
		return "failure " + c.Failure.Cause.Key()
	case c.Subject != nil:
		return "subject " + c.Subject.Cause().Key()
	case c.settled():
		return "settled " + noteKey(c.Kind, cmp.Or(c.Key, c.Note))
	case c.onBoth():
		return "both " + noteKey(c.Kind, cmp.Or(c.Key, c.Note))
	case c.Note != "":
		return noteKey(c.Kind, c.Note)
	}
	return ""
}

// onBoth reports whether the engine has seen the reference fail in the same way, without a trial.
func (c *Candidate) onBoth() bool { return c.Asked != nil && c.Asked.OnBoth }

// settled reports whether the engine's trial has shown that the target is not to blame, so that the case need not be run.
func (c *Candidate) settled() bool {
	return c.Asked != nil && (c.Asked.IsInherited() || c.Asked.Varies)
}

// Inherited names the known bug of Redis that the candidate's input triggers. It is empty if there is none.
func (c *Candidate) Inherited() string {
	if c.Case == nil {
		return ""
	}
	return c.Case.Header.RedisBug.Name
}

// isCaseOfItsRow reports whether the case is the one that the table of known bugs has for the known bug that it triggers.
func (c *Candidate) isCaseOfItsRow() bool {
	row := bugs.Named(c.Inherited())
	return row != nil && c.Case.Name() == row.Case
}

// runSeed returns the seed for reruns of the case: the seed of the run in which the engine saw the failure, or else the campaign's.
func (c *Candidate) runSeed() uint64 {
	if c.Result != nil {
		return c.Result.Seed
	}
	return c.Seed
}

// Severity estimates the severity of a candidate's cause.
func (c *Candidate) Severity() causekey.Severity {
	if c.Failure != nil {
		return c.Failure.Cause.Severity()
	}
	if c.Subject != nil {
		return c.Subject.Cause().Severity()
	}
	return causekey.SeverityOf(cmp.Or(c.Key, string(c.Kind)+" "+c.Note))
}

// Add confirms, reduces and files a candidate, unless it is another hit of a finding. It returns a copy of the finding, or nil for a
// Failure that [Triage.Screen] would now set aside. If ctx ends, the candidate is filed as after [Triage.Stop].
// The error is about an invalid candidate or a file.
func (t *Triage) Add(ctx context.Context, c Candidate) (g *Finding, err error) {
	ctx, cancel := until(ctx, t.running)
	defer cancel()
	defer c.done()
	try := func() (*Finding, error) {
		switch {
		case c.Mismatch != nil:
			return t.addMismatch(ctx, c)
		case c.Failure != nil:
			return t.addFailure(ctx, c)
		case c.Subject != nil:
			return t.addSubject(ctx, c)
		case c.judged != nil:
			return t.addFinding(ctx, &caseCause{cause: c.judged.cause, candidate: c, original: c.Case, result: c.Result})
		}
		return t.add(ctx, c)
	}
	if text := c.Text(); text != "" && (c.Failure == nil || !isSeparable(c.Failure)) {
		g, err = t.tryOrCount(text, c, try)
	} else {
		g, err = try()
	}
	return t.copy(g), err
}

// Reduce confirms and reduces one candidate without filing it. The returned case has the reference's answers. It is an error if the case does not
// fail.
func (t *Triage) Reduce(ctx context.Context, c Candidate) (*Finding, *scenario.Case, error) {
	original, err := prepare(c, "")
	if err != nil {
		return nil, nil, err
	}
	res, causes, alone, _ := t.reproduce(ctx, original, c)
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	if causes == nil {
		why := "the sides agree"
		if failed, ok := cause.HarnessFailed(res); ok {
			why = failed
		} else if res.Verdict == verdict.Skip {
			why = res.Cause
		}
		return nil, nil, fmt.Errorf("reduce: %s shows no fault: %s", c.Case.Path, why)
	}
	f := t.reduce(ctx, &caseCause{cause: causes[0], candidate: c, original: original, result: res, alone: alone, alwaysReduce: true})
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	small, err := record(f.reduced, f.result, t.opts.Oracle)
	if err != nil {
		return nil, nil, err
	}
	g := t.describe(f)
	g.Cause, g.Count, g.Reduction = f.cause.Key(), 1, f.report.String()
	return &g, small, nil
}

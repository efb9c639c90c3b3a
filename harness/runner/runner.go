// Package runner runs a case on the reference and the target in lockstep. Both sides execute each step at the same
// time, their answers are folded, masked and compared, and the next step starts when both are done. To fold is to replace ids, addresses and
// ports with symbolic names such as $a.id.
//
// This package decides whether and how often a case runs, and leads the case through four packages: verb parses it, plan derives
// what it needs, execute runs the steps, and compare gives the answers a first verdict.
//
// It uses servers only through the interfaces of package oracle, and peers only through package puppet. It has no notion of a right answer
// other than the oracle's, live or recorded.
package runner

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/runner/compare"
	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// prepared is a case with all that is derived from its text. A case is prepared once, however often [Run] has to try it.
type prepared struct {
	c      *verb.Case
	traits *plan.Traits
	plan   *plan.Plan // nil unless the features of the target or the reference are known
}

func prepare(source *scenario.Case, cfg attempt) prepared {
	c := verb.Parse(source)
	p := prepared{c: c, traits: plan.TraitsOf(c)}
	if cfg.probedTarget() && cfg.Probed.buildsBoth() {
		p.plan = plan.NewForAnySetUp(c)
	} else if cfg.probedTarget() || cfg.ReferenceLacks != 0 {
		p.plan = plan.New(c)
	}
	return p
}

// run is what an attempt builds up while its case runs.
type run struct {
	prepared
	cfg      attempt
	foreign  bool                                // the case's recorded answers need not hold for this oracle
	builders map[verdict.Source]*execute.Builder // set up the topology; only for sides that were probed
	missing  feature.Set                         // what the case needs and a side lacks
	setUp    []execute.SideConfig                // the configuration of each side; the oracle's first, if there is one
	sides    *execute.Lockstep                   // nil until the case is known to run
	judge    *compare.Judge
	facts    *state.Comparison // the comparison of the last snapshot of all nodes
	res      *verdict.Result
	// replacedLines has the lines of the set-up steps that the target did not run as written, because its topology was built in another way and the
	// builder gave the answer. breachLines has the lines of the steps that passed at first, and were failed afterward to report an invariant that
	// the probe has already found broken, and that one case reports for all.
	replacedLines, breachLines []int
}

// Run runs c and returns its result. It has no error: any problem with the case, a server or the harness becomes a verdict with a cause.
// Everything that it started has stopped when it returns.
//
// A case that does not pass with an accelerated clock is rerun in real time, and that result counts, because a short delay of the machine
// is seconds on a fast clock. Result.Hurried records this. A crash, hang or broken invariant does not depend on the clock, and is not
// rerun.
func Run(ctx context.Context, c *scenario.Case, cfg Config) *verdict.Result {
	return attempt{Config: cfg}.run(ctx, c)
}

// RunUntil is like [Run], but stops after the step on a line, and leaves out the checks at the end.
func RunUntil(ctx context.Context, c *scenario.Case, cfg Config, line int) *verdict.Result {
	cfg.SkipEnd = true
	return attempt{Config: cfg, until: line}.run(ctx, c)
}

func (cfg attempt) run(ctx context.Context, c *scenario.Case) *verdict.Result {
	if (c.Header.TargetOnly || c.Header.OwnAnswers) && cfg.Target != nil || cfg.byRecording(c) {
		cfg.Oracle, cfg.Reused = nil, nil
	}
	if verb.NeedsTLS(c) {
		ctx, cfg.Reused = transport.With(ctx, transport.Trusted()), nil
	}
	if cfg.tls = transport.In(ctx); cfg.tls != nil {
		c = verb.OverTLS(c)
	}
	if cfg.OmitIn != nil {
		cfg.Omit = cfg.OmitIn(c)
	}
	p := prepare(c, cfg)
	if res := refused(ctx, p, cfg); res != nil {
		return res
	}
	if res := runReusing(ctx, p, cfg); res != nil {
		return res
	}
	res := runOnce(ctx, p, cfg)
	if res.Changed != "" && res.Verdict == verdict.Unknown && ctx.Err() == nil {
		return runRecorded(ctx, p, cfg, res.Changed)
	}
	if cfg.Pace <= 1 || ctx.Err() != nil || !mayBeTiming(res) {
		return res
	}
	cfg.Pace = 1
	rerun := runOnce(ctx, p, cfg)
	rerun.Hurried = string(res.Verdict) + ": " + res.Cause
	if n := len(res.Steps); n > 0 && n <= len(rerun.Steps) && rerun.Steps[n-1].Verdict == verdict.Pass {
		rerun.Steps[n-1].Outcome = outcome.FastClock
	}
	return rerun
}

// mayBeTiming reports whether an accelerated clock could have caused a result.
func mayBeTiming(r *verdict.Result) bool {
	if r.Verdict == verdict.Pass || r.Verdict == verdict.Skip && !r.SetupFailed() {
		return false
	}
	return !slices.ContainsFunc(r.Steps, func(st verdict.Step) bool {
		return st.Target != nil && st.Target.Fault != nil && st.Target.Fault.Kind != verdict.FaultHarness
	})
}

func newRun(p prepared, cfg attempt) *run {
	c := p.c.Case
	foreign := !cfg.Explore && cfg.Target != nil && isForeign(c, cfg.Oracle) || cfg.referenceKind() == refkind.OtherBuild && cfg.Oracle != nil
	r := &run{prepared: p, cfg: cfg, foreign: foreign, builders: map[verdict.Source]*execute.Builder{}, res: &verdict.Result{
		Case: c.Name(), Scenario: cmp.Or(c.Header.Scenario, contract.NoScenario), Contract: c.Header.Contract,
		Mode: cfg.Mode, Seed: cfg.Seed, Started: time.Now(), CaseText: scenario.Format(c),
		Sides: map[verdict.Source]*verdict.Side{}, Planned: len(p.c.Steps),
	}}
	r.res.InputDigest = r.inputDigest()
	r.judge = compare.New(p.c, r.res, r.comparison())
	return r
}

func (r *run) chooseSides() {
	if r.cfg.Oracle != nil {
		r.setUp = append(r.setUp, r.side(verdict.Oracle, r.cfg.Oracle))
	}
	if r.cfg.Target != nil {
		r.setUp = append(r.setUp, r.side(verdict.Target, r.cfg.Target))
	}
}

func runOnce(ctx context.Context, p prepared, cfg attempt) *verdict.Result {
	r := newRun(p, cfg)
	r.chooseSides()
	if cfg.Skip != nil {
		if why := cfg.Skip(r.c.Case); why != "" {
			return r.skip(why, outcome.Skipped)
		}
	}
	if cfg.Beyond != nil {
		if why, reason := cfg.Beyond(r.c.Case); why != "" {
			return r.skip(why, reason)
		}
	}
	if need, reason := r.unmetNeed(); need != "" {
		r.res.Inconsistent = reason == outcome.Unstable
		return r.skip("needs "+need, reason)
	}
	if res := r.lacking(ctx); res != nil {
		return res
	}
	defer oracle.AvoidPorts(names.PortLike(r.res.CaseText)...)()
	r.openRecordings()
	r.sides = execute.New(r.c, r.traits, r.execution(ctx))
	ctx = register.Begin(ctx, r.input())
	r.runSteps(ctx)
	register.At(ctx, 0)
	snapshot := r.finalSnapshot(ctx)
	r.close(ctx, snapshot == nil || !snapshot.Faulty())
	r.registerFaults(ctx)
	r.judgeSnapshot(ctx, snapshot)
	r.judgeFiltered(ctx)
	r.explainDigests(ctx)
	r.res.Facts.Add(outcome.Denied, r.sides.Denied())
	r.res.Facts.Add(outcome.Unavailable, r.sides.Unchecked())
	r.judge.Conclude(r.referenceLacks())
	r.reportBreaches()
	return r.finish()
}

// endAllowance is how long the end-of-case invariants may take. It is separate from the case's deadline, which may be nearly spent, and has
// room for one start that times out and a second attempt.
const endAllowance = 60 * time.Second

// runSteps executes the steps until one ends the case.
func (r *run) runSteps(ctx context.Context) {
	deadline := r.c.Deadline()
	if r.foreign || r.judge.HasAlternatives() || r.cfg.referenceKind() == refkind.OtherBuild {
		deadline *= foreignSlowdown
	}
	ctx, cancel := r.sides.Within(ctx, deadline)
	defer cancel()
	number := 0
	for phase := range r.c.Case.Steps() {
		st := r.c.Steps[number]
		number++
		if r.cfg.until != 0 && st.Step.Line > r.cfg.until {
			return
		}
		if !r.holds(st.Step.Conds) || r.cfg.onlySetUp && r.plan.Of(st).Role == plan.RoleNone {
			r.res.Inapplicable++
			continue
		}
		if slices.Contains(r.cfg.leftOut, st.Step.Line) {
			r.sides.Omit()
			continue
		}
		if !r.judge.Reaches(number) {
			return
		}
		r.sides.Allow(r.judge.Alternatives(number))
		register.At(ctx, st.Step.Line)
		step, seen := r.step(ctx, phase, st)
		if r.judge.Step(number, step, seen) && r.cfg.OnStep != nil {
			r.cfg.OnStep(step)
		}
		if r.judge.Over() {
			return
		}
		r.sides.NoteReported(step)
	}
	r.judge.Reaches(number + 1) // one past the last step stands for the checks at the end of the case
}

// step runs a step of the case.
func (r *run) step(ctx context.Context, phase string, st *verb.Reading) (*verdict.Step, compare.Observed) {
	if verb.Has[*verb.FullSnapshot](st) && !r.c.Header.TargetOnly {
		return r.fullSnapshot(ctx, phase, st)
	}
	return r.lockstep(ctx, phase, st)
}

// lockstep runs one step on all sides at once. It returns the step with each side's answer and the wanted answer, and what else was observed.
func (r *run) lockstep(ctx context.Context, phase string, st *verb.Reading) (*verdict.Step, compare.Observed) {
	step, remarks := r.sides.Step(ctx, phase, st)
	seen := compare.Observed{Unreadable: remarks.Unreadable, Impossible: remarks.Impossible, LastLogLine: remarks.LastLogLine, Needs: remarks.Needs}
	if remarks.Replaced {
		r.replacedLines = append(r.replacedLines, step.Line)
	}
	seen.Unbuilt, seen.ReferenceUnbuilt = r.builders[verdict.Target].Failure(), r.builders[verdict.Oracle].Failure()
	if b := r.builders[verdict.Target]; b != nil && r.cfg.Explore && step.Oracle != nil {
		b.Align(step)
	}
	r.maskBuilds(step)
	r.judge.SetWant(st, step)
	r.keepAcceptedLoss(st, step)
	return step, seen
}

// close stops the sides. If they are healthy, it first checks the end-of-case invariants.
func (r *run) close(ctx context.Context, healthy bool) {
	ctx, cancel := r.sides.Within(ctx, endAllowance)
	defer cancel()
	passing := r.res.Verdict == verdict.Pass || r.res.Verdict == verdict.Known || r.res.Verdict == verdict.Unknown && r.cfg.asked ||
		r.cfg.referenceKind() == refkind.OtherBuild
	var step *verdict.Step
	step, r.res.Sides = r.sides.Close(ctx, execute.Ending{
		Check: healthy && passing && !r.judge.Over() && !r.cfg.SkipEnd, KillOracle: r.suspectsReused(), Count: healthy && r.readsCounts(ctx),
	})
	r.judge.Check(step)
	if step.Verdict != verdict.Pass {
		r.res.Steps = append(r.res.Steps, *step)
	}
}

func (r *run) skip(why string, reason outcome.Outcome) *verdict.Result {
	judge.Skip(r.res, why, reason)
	return r.finish()
}

// finish fills in the duration, digest and reason code.
func (r *run) finish() *verdict.Result {
	res := r.res
	res.Duration = time.Since(res.Started)
	res.OutputDigest = r.outputDigest()
	r.judge.Finish()
	r.addGrids()
	r.score()
	return res
}

// inputDigest returns a hash of what was sent: the steps without their expected blocks, the seed and the mode.
func (r *run) inputDigest() string {
	h := sha256.New()
	fmt.Fprintf(h, "seed=%d mode=%s\n", r.cfg.Seed, r.cfg.Mode)
	for _, st := range r.c.Steps {
		fmt.Fprintf(h, "%s\n", st.Step.Text())
	}
	return hex.EncodeToString(h.Sum(nil))
}

// outputDigest returns a hash of the folded and masked answers of the target, or of the oracle where there is no target.
func (r *run) outputDigest() string {
	h := sha256.New()
	for i := range r.res.Steps {
		a := cmp.Or(r.res.Steps[i].Target, r.res.Steps[i].Oracle)
		if a == nil {
			continue
		}
		for _, l := range a.Lines {
			fmt.Fprintf(h, "%s\n", l)
		}
		if a.Fault != nil {
			fmt.Fprintf(h, "fault %s %s\n", a.Fault.Kind, a.Fault.Node)
		}
		fmt.Fprintln(h, "----")
	}
	return hex.EncodeToString(h.Sum(nil))
}

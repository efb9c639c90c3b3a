// Package runner plays a case on the sides of a run in lockstep: every step is
// executed by the oracle and the target at the same time, their answers are
// folded, masked and compared, and the next step starts when both are done.
//
// It knows servers only through package oracle's interfaces and peers only
// through package puppet. It refuses to know what a right answer is: that is
// what the oracle said, live or recorded.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package runner

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/liar"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Config says what a case is run against.
type Config struct {
	// Oracle starts real Redis. Nil: the recorded blocks stand in for it.
	Oracle oracle.Driver
	// Target starts the server under test. Nil only for recording.
	Target oracle.Driver
	// Seed determines the ids of puppets. Equal seeds give equal streams.
	Seed uint64
	// Mode is strict or hardened; it is part of the digests. The target's nodes are started with the directive `mode hardened` for the latter,
	// and may then differ where their ledger says why.
	Mode string
	// Pace is how many times as fast as the wall's the clock of the target's nodes may
	// run while a step waits, where its driver can; 0 is 1. Real Redis has the wall's
	// clock: with an oracle it must be 1.
	Pace int
	// Known accepts a failed case whole, whatever it shows. It may be nil.
	//
	// Deprecated: Causes accepts one difference and not what else a case shows.
	Known func(c *scenario.Case, target oracle.Identity, mode string) (reason string, ok bool)
	// Causes names what a step shows that is no pass, and says of each cause why it is known. A difference of which all
	// is known does not end the case: the case goes on to what it is about. Nil: nothing is named, and all ends the case.
	Causes func(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause
	// Skip says why a case is not played; empty if it is. Nil: all are.
	Skip func(c *scenario.Case) string
	// Omit is left out of the packets that puppets receive before answers are compared.
	Omit bus.Omit
	// Proven remembers which nodes.conf a server has already started from, so that
	// cases which end in the same state do not prove it again. Nil: each case does.
	Proven *Proven
	// TrustRecording skips what recording has already proven about an oracle of the recorded version: its invariants, the restart from
	// its last nodes.conf and most polls of a hold. Its answers are still compared. It does not apply to loose files, which may be
	// findings of exactly these faults.
	TrustRecording bool
	// Reused, if set, has servers of the oracle's kind that earlier cases may have used. Where TrustRecording applies, it stands in for Oracle
	// in simple cases. If it does not answer as recorded, the case is played again with Oracle. The target is always fresh.
	Reused oracle.Driver
	// Explore holds the target against the oracle alone: no answer is held against the expected blocks, which only
	// tell wait and hold what to look for. Where the oracle itself does not come to what a wait or hold looks for, what
	// follows depends on time, and the case ends as unknown. Without a live oracle it has no meaning.
	Explore bool
	// Patience is how much longer a side may take to come to what a wait looks for, or to receive anything, once another has. It has no
	// meaning but with Explore.
	Patience time.Duration
	// Lag makes each side late by chance, by as much as this: steps that read what they have not waited for then read
	// it too early, and those that count on a quick harness fail. It finds races of cases, not of servers.
	Lag time.Duration
	// Lie changes what the target's nodes say to clients and puppets: a fault on purpose. Nil: nothing.
	Lie *liar.Lie
	// SkipEnd leaves out the invariants of the end, which start every node once more.
	SkipEnd bool
	// Again says how RunAll plays those cases again that did not pass. Nil: it does not.
	Again *suite.Again
	// FailFast ends RunAll with the first failure that comes again, or with the first where nothing is played again.
	FailFast bool
	// Probed is what is known about the target. If it is nil, the target is taken to have everything, and set-up steps are like any other.
	Probed *Probed
	// OnStep, if set, is called after every step, from the goroutine of Run.
	OnStep func(*verdict.Step)

	starts         suite.Gate
	retry          bool // the case did not pass before, so no wait is cut short on the word of other cases
	despiteMissing bool // see [Probed.TryAnyway]
}

// run is one case in progress.
type run struct {
	cfg       Config
	own       bool // the oracle is a reference of its own
	unknown   unknownCommand
	outOfStep outOfStep
	c         *scenario.Case
	steps     []*Reading  // of c
	plan      *plan       // nil unless the target was probed
	missing   feature.Set // what the case needs and the target lacks
	res       *verdict.Result
	sides     []*side // oracle first, where there is one
	over      bool    // a step has ended the case
	unsent    int     // the line of the first packet that a target-only case could not send, or 0
}

// Run plays c and returns what it came to. It never fails: what goes wrong with
// the case, a server or the harness is a verdict with its cause. Everything it
// started is gone when it returns.
//
// What did not pass while the clock ran fast is played once more with the wall's, and
// that counts: a machine that is late by so little that nobody notices is late by
// seconds of a fast clock. The result says so (Hurried). A server that crashed, hung or
// broke an invariant did so whatever the clock, and is not asked again.
func Run(ctx context.Context, c *scenario.Case, cfg Config) *verdict.Result {
	if c.Header.TargetOnly && cfg.Target != nil {
		cfg.Oracle, cfg.Reused = nil, nil
	}
	if res := newRun(c, cfg).refused(ctx); res != nil {
		return res
	}
	if res := playReusing(ctx, c, cfg); res != nil {
		return res
	}
	res := playOnce(ctx, c, cfg)
	if cfg.Pace <= 1 || ctx.Err() != nil || !mayBeLateness(res) {
		return res
	}
	cfg.Pace = 1
	again := playOnce(ctx, c, cfg)
	again.Hurried = string(res.Verdict) + ": " + res.Cause
	return again
}

// mayBeLateness reports whether a result may come of a clock that ran fast.
func mayBeLateness(r *verdict.Result) bool {
	if r.Verdict == verdict.Pass || r.Verdict == verdict.Skip && !(r.NotRun && len(r.Steps) > 0) {
		return false
	}
	for _, st := range r.Steps {
		if st.Target != nil && st.Target.Fault != nil && st.Target.Fault.Kind != verdict.FaultHarness {
			return false
		}
	}
	return true
}

func newRun(c *scenario.Case, cfg Config) *run {
	r := &run{cfg: cfg, own: !cfg.Explore && reference(c, cfg.Oracle), c: c, steps: readMasked(c), res: &verdict.Result{
		Case: c.Name(), Scenario: cmp.Or(c.Header.Scenario, contract.NoScenario), Contract: c.Header.Contract,
		Mode: cfg.Mode, Seed: cfg.Seed, Verdict: verdict.Pass, Started: time.Now(), CaseText: scenario.Format(c),
		Sides: map[verdict.Witness]*verdict.Side{},
	}}
	r.res.InputDigest = r.inputDigest()
	return r
}

func playOnce(ctx context.Context, c *scenario.Case, cfg Config) *verdict.Result {
	r := newRun(c, cfg)
	if cfg.Oracle != nil {
		r.sides = append(r.sides, newSide(verdict.Oracle, cfg.Oracle, cfg, c, r.steps))
	}
	if cfg.Target != nil {
		target := newSide(verdict.Target, cfg.Target, cfg, c, r.steps)
		if cfg.Probed != nil {
			r.plan = newPlan(c, r.steps)
			r.res.Profile = r.plan.profile(c, r.steps)
			var w way
			w, r.missing = r.plan.choose(cfg.Probed.Server, cfg.Probed.Hook != "", canStartPeers(cfg.Target))
			if c.Header.TargetOnly && c.Loose { // a finding was made on this target, whatever it lacks
				w, r.missing = asWritten, 0
			}
			target.adapt(cfg, newBuilder(w, r.plan, cfg.Probed))
		}
		r.sides = append(r.sides, target)
	}
	if len(r.sides) > 1 {
		r.sides[0].trusted = cfg.trusts(c, cfg.Oracle)
	}
	if cfg.Skip != nil {
		if why := cfg.Skip(c); why != "" {
			r.res.Verdict, r.res.Cause = verdict.Skip, why
			return r.finish()
		}
	}
	if need := r.unmetNeed(); need != "" {
		r.res.Verdict, r.res.Cause = verdict.Skip, "needs "+need
		return r.finish()
	}
	if res := r.lacking(ctx); res != nil {
		return res
	}
	defer oracle.AvoidPorts(portLike(r.res.CaseText)...)()
	r.play(ctx)
	r.close(ctx)
	return r.finish()
}

// endAllowance is how long the invariants at the end of a case may take. They have
// nothing to do with the case's own deadline, which may be all but spent by then. It has room for a start that fails late, and another.
const endAllowance = 60 * time.Second

// within starts the clock of the case's next part.
func (r *run) within(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, b, cancel := withBudget(ctx, d)
	for _, s := range r.sides {
		s.budget = b
	}
	return ctx, cancel
}

// play executes the steps until the first that ends the case.
func (r *run) play(ctx context.Context) {
	deadline := r.c.Deadline()
	if r.own {
		deadline *= slower
	}
	ctx, cancel := r.within(ctx, deadline)
	defer cancel()
	next := 0
	for phase, st := range r.c.Steps() {
		op := r.steps[next]
		next++
		if !r.holds(st.Conds) {
			continue
		}
		step := r.lockstep(ctx, phase, op)
		r.leaveOut(op, step)
		if r.c.Header.TargetOnly {
			r.judgeSurvival(op, step)
		} else if !r.judgeUnbuilt(step) {
			r.judgeFit(step)
			r.judgeSetup(op, step)
			r.judgeSilence(op, step)
		}
		r.res.Steps = append(r.res.Steps, *step)
		if r.cfg.OnStep != nil {
			r.cfg.OnStep(step)
		}
		if r.over {
			return
		}
	}
}

// lockstep runs one step on every side at the same time and waits for all. Only servers
// are started in turn, see turn.
func (r *run) lockstep(ctx context.Context, phase string, op *Reading) *verdict.Step {
	st := op.Step
	step := &verdict.Step{Line: st.Line, Phase: phase, Text: st.Text(), Want: st.Expect}
	answers := make([]*verdict.Answer, len(r.sides))
	var wg sync.WaitGroup
	var last *turn
	together, lead := newPeers(r.cfg, len(r.sides), st), newLead(r.own)
	for i, s := range r.sides {
		s.turn = newTurn(last)
		last = s.turn
		s.waiter, s.lead = together.waiter(), lead
		wg.Go(func() {
			defer s.turn.end()
			answers[i] = s.perform(ctx, op)
			s.waiter.answer(answers[i])
			lead.settle(s.witness, answers[i])
		})
	}
	wg.Wait()
	last.leave()
	for i, s := range r.sides {
		if s.witness == verdict.Oracle {
			step.Oracle = answers[i]
		} else {
			step.Target = answers[i]
		}
	}
	if target := r.sides[len(r.sides)-1]; r.cfg.Explore && step.Oracle != nil {
		target.builder.align(target, step)
	}
	if r.own {
		refusesToStart(st, step.Oracle, r.cfg.Oracle.Identity())
		staysSilent(op, step.Oracle, r.cfg.Oracle.Identity())
		r.unknown.note(op, step.Oracle, r.cfg.Oracle.Identity())
		r.outOfStep.note(op, step, r.cfg.Oracle.Identity())
	}
	if step.Oracle != nil && step.Oracle.Lacks == "" && (r.own || r.cfg.Explore && !(st.Conditional() && st.Expect != nil)) {
		step.Want = step.Oracle.Lines
	}
	return step
}

// close ends the sides, after the invariants that only the end of a case can check.
func (r *run) close(ctx context.Context) {
	ctx, cancel := r.within(ctx, endAllowance)
	defer cancel()
	defer oracle.KeepPorts()() // what startSaved starts dials the ports of those who are gone
	var wg sync.WaitGroup
	evidence := make([]*verdict.Side, len(r.sides))
	faults := make([]*verdict.Fault, len(r.sides))
	for i, s := range r.sides {
		wg.Go(func() {
			var files []saved
			if (r.res.Verdict == verdict.Pass || r.res.Verdict == verdict.Known) && !r.over && !r.cfg.SkipEnd {
				faults[i] = s.checkOwed(ctx)
				if faults[i] == nil && !s.trusted {
					files, faults[i] = s.saveAll(ctx)
				}
			}
			r.discardStrays(s)
			evidence[i] = s.close()
			if faults[i] == nil {
				faults[i] = s.startSaved(ctx, files, r.cfg.Proven)
			}
			if faults[i] == nil {
				faults[i] = ledgersWhole(evidence[i])
			}
		})
	}
	wg.Wait()
	step := &verdict.Step{Phase: "invariants at the end", Text: "every node serves a new client, and starts again from the nodes.conf it wrote"}
	for i, s := range r.sides {
		r.res.Sides[s.witness] = evidence[i]
		a := &verdict.Answer{Fault: faults[i]}
		if s.witness == verdict.Oracle {
			step.Oracle = a
		} else {
			step.Target = a
		}
	}
	r.judge(step)
	if step.Verdict != verdict.Pass {
		r.res.Steps = append(r.res.Steps, *step)
	}
}

// trusts reports whether [Config.TrustRecording] applies to an oracle. Another reference than Redis 8.6 gets the same checks as the target,
// because their commands can change its answers: Valkey lists slots twice in the first CLUSTER NODES after CLUSTER SHARDS.
func (cfg Config) trusts(c *scenario.Case, d oracle.Driver) bool {
	return cfg.TrustRecording && !c.Loose && c.Header.Recorded == d.Identity().Short() && !reference(c, d)
}

// finish closes the books: reason code, known divergences, digest and duration.
func (r *run) finish() *verdict.Result {
	res := r.res
	res.Duration = time.Since(res.Started)
	res.OutputDigest = r.outputDigest()
	r.nameFaults()
	r.finishSurvival()
	if res.Verdict == verdict.Fail || res.Verdict == verdict.Known || res.NotRun && len(res.Steps) > 0 {
		res.Reason = r.reason()
	}
	if res.Verdict == verdict.Fail {
		if r.cfg.Known != nil && r.cfg.Target != nil {
			if why, ok := r.cfg.Known(r.c, r.cfg.Target.Identity(), r.cfg.Mode); ok {
				res.Verdict, res.Cause = verdict.Known, why
			}
		}
	}
	return res
}

// inputDigest covers what was sent: the steps without their expected blocks, the
// seed and the mode.
func (r *run) inputDigest() string {
	h := sha256.New()
	fmt.Fprintf(h, "seed=%d mode=%s\n", r.cfg.Seed, r.cfg.Mode)
	for _, sec := range r.c.Sections {
		for i := range sec.Steps {
			fmt.Fprintf(h, "%s\n", sec.Steps[i].Text())
		}
	}
	return hex.EncodeToString(h.Sum(nil))
}

// outputDigest covers what the judged side answered, in canonical text: the
// target's answers, or the oracle's where there is no target.
func (r *run) outputDigest() string {
	h := sha256.New()
	for i := range r.res.Steps {
		a := r.res.Steps[i].Target
		if a == nil {
			a = r.res.Steps[i].Oracle
		}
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

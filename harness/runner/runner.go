// Package runner runs a case on the oracle and the target in lockstep. Both sides execute each step at the same time, their answers are
// folded, masked and compared, and the next step starts when both are done. To fold is to replace ids, addresses and ports with symbolic
// names such as $a.id.
//
// It uses servers only through the interfaces of package oracle, and peers only through package puppet. It has no notion of a right answer
// other than the oracle's, live or recorded.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package runner

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/liar"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/internal/reference/panel"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Config says what a case is run against.
type Config struct {
	// Oracle starts real Redis. If it is nil, the recorded answers are used instead.
	Oracle oracle.Driver
	// Target starts the server under test. It is nil only when recording.
	Target oracle.Driver
	// Seed determines the ids of puppets. Equal seeds give equal traffic.
	Seed uint64
	// Mode is strict or hardened, and is part of the digests. In hardened mode the target's nodes start with the directive `mode hardened`,
	// and may differ from the oracle where their ledger gives a reason.
	Mode string
	// Pace is how many times faster than real time the target's clock may run while a step waits, if its driver supports that. Zero means
	// 1. It must be 1 with a live oracle, because Redis runs in real time.
	Pace int
	// Known accepts a failed case entirely, whatever its differences. It may be nil.
	//
	// Deprecated: Use Causes, which accepts one difference without hiding the others.
	Known func(c *scenario.Case, target oracle.Identity, mode string) (reason string, ok bool)
	// Causes names the differences of a step that did not pass, each with the reason why it is accepted, if it is. The case continues after
	// a step whose differences are all accepted. If Causes is nil, nothing is named and any failure ends the case.
	Causes func(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause
	// Skip returns the reason to skip a case, or "" to run it. If Skip is nil, all cases run.
	Skip func(c *scenario.Case) string
	// Any returns the recordings of a case from all real servers. If it is set, the target may answer the case as any one of them did,
	// and Oracle must be nil.
	Any func(c *scenario.Case) []*panel.Recording
	// Like returns the recordings of a case from the servers whose answers Causes accepts. The case stops where they have none. It may
	// be nil.
	Like func(c *scenario.Case) []*panel.Recording
	// ReferenceLacks are features that the reference does not have. A case that needs one cannot pass, whatever both sides answer.
	ReferenceLacks feature.Set
	// Omit is removed from the packets that puppets receive before answers are compared.
	Omit bus.Omit
	// OmitIn, if set, replaces Omit with what it returns for the case.
	OmitIn func(c *scenario.Case) bus.Omit
	// Proven caches the nodes.conf files that a server has already started from, so that cases which end in the same state skip that check.
	// If it is nil, every case makes the check.
	Proven *Proven
	// TrustRecording skips what recording has already proven about an oracle of the recorded version: its invariants, the restart from
	// its last nodes.conf and most polls of a hold. Its answers are still compared. It does not apply to loose files, which may be
	// findings of exactly these faults.
	TrustRecording bool
	// Reused, if set, has servers of the oracle's kind that earlier cases may have used. Where TrustRecording applies, it replaces Oracle
	// in simple cases. If it does not answer as recorded, the case is rerun with Oracle. The target is always fresh.
	Reused oracle.Driver
	// Explore compares the target with the oracle alone. Expected blocks then serve only as the conditions of wait and hold. If the oracle
	// itself does not meet such a condition, later steps depend on timing, and the case ends as unknown. Explore needs a live oracle.
	Explore bool
	// Patience is the extra time that a side gets to meet a wait's condition, or to receive anything, once the other side has. It applies
	// only with Explore.
	Patience time.Duration
	// Lag delays each side at random by up to this much. Steps that read state without waiting for it, or that rely on a fast harness, then
	// fail. It finds races in cases, not in servers.
	Lag time.Duration
	// Lie injects a fault into what the target's nodes send to clients and puppets. It may be nil.
	Lie *liar.Fault
	// Snapshot compares the facts of all nodes after the last step. It needs a live oracle.
	Snapshot bool
	// SkipEnd skips the end-of-case invariants, which restart every node.
	SkipEnd bool
	// Again configures how RunAll retries the cases that did not pass. If it is nil, there are no retries.
	Again *suite.Retry
	// FailFast stops RunAll at the first failure that reproduces, or at the first failure if there are no retries.
	FailFast bool
	// Probed is what is known about the target. If it is nil, the target is taken to have everything, and set-up steps are like any other.
	Probed *Probed
	// OnStep, if set, is called after every step, from the goroutine of Run.
	OnStep func(*verdict.Step)

	starts         suite.Gate
	tls            *transport.TLS // the transport of the case's context
	retry          bool           // this is a retry, so no wait is cut short because of other cases
	setUpUntil     int            // if not zero, only the steps up to this line run, and of those only the ones that build the topology
	despiteMissing bool           // see [Probed.TryAnyway]
}

// run is one case in progress.
type run struct {
	cfg            Config
	foreign        bool // the oracle is a foreign reference
	missingCommand missingCommand
	recordings     recordings
	outOfStep      outOfStep
	c              *scenario.Case
	steps          []*Reading
	plan           *plan       // nil unless the target was probed
	missing        feature.Set // what the case needs and the target lacks
	res            *verdict.Result
	sides          []*side // the oracle first, if there is one
	over           bool    // a step has ended the case
	unsent         int     // the line of the first packet that a target-only case could not send, or 0
}

// Run runs c and returns its result. It has no error: any problem with the case, a server or the harness becomes a verdict with a cause.
// Everything that it started has stopped when it returns.
//
// A case that does not pass with an accelerated clock is rerun in real time, and that result counts, because a short delay of the machine
// is seconds on a fast clock. Result.Hurried records this. A crash, hang or broken invariant does not depend on the clock, and is not
// rerun.
func Run(ctx context.Context, c *scenario.Case, cfg Config) *verdict.Result {
	if (c.Header.TargetOnly || c.Header.OwnAnswers) && cfg.Target != nil || cfg.byRecording(c) {
		cfg.Oracle, cfg.Reused = nil, nil
	}
	if NeedsTLS(c) {
		ctx, cfg.Reused = transport.With(ctx, transport.Trusted()), nil
	}
	if cfg.tls = transport.In(ctx); cfg.tls != nil {
		c = overTLS(c)
	}
	if cfg.OmitIn != nil {
		cfg.Omit = cfg.OmitIn(c)
	}
	if res := newRun(c, cfg).refused(ctx); res != nil {
		return res
	}
	if res := runReusing(ctx, c, cfg); res != nil {
		return res
	}
	res := runOnce(ctx, c, cfg)
	if cfg.Pace <= 1 || ctx.Err() != nil || !mayBeTiming(res) {
		return res
	}
	cfg.Pace = 1
	rerun := runOnce(ctx, c, cfg)
	rerun.Hurried = string(res.Verdict) + ": " + res.Cause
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

func newRun(c *scenario.Case, cfg Config) *run {
	r := &run{cfg: cfg, foreign: !cfg.Explore && cfg.Target != nil && isForeign(c, cfg.Oracle), c: c, steps: readMasked(c), res: &verdict.Result{
		Case: c.Name(), Scenario: cmp.Or(c.Header.Scenario, contract.NoScenario), Contract: c.Header.Contract,
		Mode: cfg.Mode, Seed: cfg.Seed, Verdict: verdict.Pass, Started: time.Now(), CaseText: scenario.Format(c),
		Sides: map[verdict.Source]*verdict.Side{},
	}}
	r.res.InputDigest = r.inputDigest()
	return r
}

func runOnce(ctx context.Context, c *scenario.Case, cfg Config) *verdict.Result {
	r := newRun(c, cfg)
	if cfg.Oracle != nil {
		r.sides = append(r.sides, newSide(verdict.Oracle, cfg.Oracle, cfg, c, r.steps))
	}
	if cfg.Target != nil {
		target := newSide(verdict.Target, cfg.Target, cfg, c, r.steps)
		if cfg.Probed != nil {
			r.plan = newPlan(c, r.steps)
			r.res.Profile = r.plan.profile(c, r.steps)
			var w setupMethod
			w, r.missing = r.plan.choose(cfg.Probed.Server, cfg.Probed.Hook != "", canStartPeers(cfg.Target))
			if c.Header.TargetOnly && c.Loose { // a finding was made on this target, whatever it lacks
				w, r.missing = asWritten, 0
			}
			target.adapt(cfg, newBuilder(w, r.plan, cfg))
		}
		r.sides = append(r.sides, target)
	}
	if len(r.sides) > 1 {
		r.sides[0].trusted = cfg.trusts(c, cfg.Oracle)
	}
	if cfg.Skip != nil {
		if why := cfg.Skip(c); why != "" {
			return r.skip(why)
		}
	}
	if need := r.unmetNeed(); need != "" {
		return r.skip("needs " + need)
	}
	if res := r.lacking(ctx); res != nil {
		return res
	}
	defer oracle.AvoidPorts(portLike(r.res.CaseText)...)()
	r.openRecordings()
	r.runSteps(ctx)
	snapshot := r.finalSnapshot(ctx)
	r.close(ctx, snapshot == nil || !snapshot.Faulty())
	r.judgeSnapshot(ctx, snapshot)
	r.concludeRecordings()
	return r.finish()
}

// endAllowance is how long the end-of-case invariants may take. It is separate from the case's deadline, which may be nearly spent, and has
// room for one start that times out and a second attempt.
const endAllowance = 60 * time.Second

// within starts the time budget for the next part of the case.
func (r *run) within(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, b, cancel := withBudget(ctx, slowdown.Limit(ctx, d))
	for _, s := range r.sides {
		s.budget = b
	}
	return ctx, cancel
}

// runSteps executes the steps until one ends the case.
func (r *run) runSteps(ctx context.Context) {
	deadline := r.c.Deadline()
	if r.foreign || r.recordings.differ() {
		deadline *= foreignSlowdown
	}
	ctx, cancel := r.within(ctx, deadline)
	defer cancel()
	next := 0
	for phase, st := range r.c.Steps() {
		op := r.steps[next]
		next++
		if r.cfg.setUpUntil != 0 && st.Line > r.cfg.setUpUntil {
			return
		}
		if !r.holds(st.Conds) || r.cfg.setUpUntil != 0 && r.plan.steps[op].role == roleNone {
			continue
		}
		if why := cmp.Or(r.beyondReference(next, op), r.recordings.stop(next)); why != "" {
			r.stopEarly(why)
			return
		}
		r.lastSide().alternatives = r.recordings.alternatives(next)
		step := r.step(ctx, phase, op)
		noVote, unjudged := r.noteMissingCommand(op, step)
		if unjudged = cmp.Or(unjudged, r.consultRecordings(next, op, step)); unjudged != "" {
			step.Verdict = verdict.Skip
			r.res.Steps = append(r.res.Steps, *step)
			r.stopEarly(unjudged)
			return
		}
		r.applyOmit(op, step)
		switch {
		case noVote:
			step.Verdict = verdict.Pass
		case r.c.Header.TargetOnly:
			r.judgeSurvival(op, step)
		case !r.judgeUnbuilt(step):
			r.judgeImpossible(step)
			r.judgeSetup(op, step)
			r.judgeSilence(op, step)
			r.carryOn(op, r.stepAt(next), step)
		}
		r.res.Steps = append(r.res.Steps, *step)
		if r.cfg.OnStep != nil {
			r.cfg.OnStep(step)
		}
		if r.over {
			return
		}
	}
	if why := cmp.Or(r.unrecorded(next+1), r.recordings.stop(next+1)); why != "" { // about the checks after the last step
		r.stopEarly(why)
	}
}

// step runs a step of the case.
func (r *run) step(ctx context.Context, phase string, op *Reading) *verdict.Step {
	if takesFullSnapshot(op) && !r.c.Header.TargetOnly {
		return r.fullSnapshot(ctx, phase, op)
	}
	return r.lockstep(ctx, phase, op)
}

// lockstep runs one step on all sides concurrently and waits for them. Only server starts are sequential; see turn.
func (r *run) lockstep(ctx context.Context, phase string, op *Reading) *verdict.Step {
	st := op.Step
	step := &verdict.Step{Line: st.Line, Phase: phase, Text: st.Text(), Want: st.Expect}
	var wg sync.WaitGroup
	var before chan struct{}
	inGate := false
	together, reference := newRendezvous(r.cfg, len(r.sides), st), newReferenceAnswer(r.foreign)
	for _, s := range r.sides {
		over := make(chan struct{})
		s.turn, before = turn{before, sync.OnceFunc(func() { close(over) }), &inGate}, over
		s.waiter, s.reference = together.waiter(), reference
		wg.Go(func() {
			defer s.turn.end()
			a := s.perform(ctx, op)
			s.setAnswer(step, a)
			s.waiter.answer(a)
			reference.publish(s.role, a)
		})
	}
	wg.Wait()
	if inGate {
		r.cfg.starts.Leave()
	}
	if target := r.lastSide(); r.cfg.Explore && step.Oracle != nil {
		target.builder.align(target, step)
	}
	if r.foreign {
		noteRefusedStart(st, step, r.cfg.Oracle.Identity())
		noteMissingReply(op, step.Oracle, r.cfg.Oracle.Identity())
		r.outOfStep.note(op, step, r.cfg.Oracle.Identity())
	}
	if step.Oracle != nil && step.Oracle.Lacks == "" && (r.foreign || r.cfg.Explore && !(st.Conditional() && st.Expect != nil)) {
		step.Want = step.Oracle.Lines
	}
	return step
}

// lastSide is the target, or the oracle while recording.
func (r *run) lastSide() *side { return r.sides[len(r.sides)-1] }

// setAnswer stores the side's answer in a step. The sides may call it concurrently.
func (s *side) setAnswer(step *verdict.Step, a *verdict.Answer) {
	if s.role == verdict.Oracle {
		step.Oracle = a
	} else {
		step.Target = a
	}
}

// close stops the sides. If they are healthy, it first checks the end-of-case invariants.
func (r *run) close(ctx context.Context, healthy bool) {
	ctx, cancel := r.within(ctx, endAllowance)
	defer cancel()
	defer oracle.KeepPorts()() // servers started by startSaved dial the ports of their dead peers
	var wg sync.WaitGroup
	evidence := make([]*verdict.Side, len(r.sides))
	faults := make([]*verdict.Fault, len(r.sides))
	for i, s := range r.sides {
		wg.Go(func() {
			var files []saved
			if healthy && (r.res.Verdict == verdict.Pass || r.res.Verdict == verdict.Known) && !r.over && !r.cfg.SkipEnd {
				faults[i] = s.checkDeferred(ctx)
				if faults[i] == nil && !s.trusted {
					files, faults[i] = s.saveAll(ctx)
				}
			}
			r.discardSuspect(s)
			evidence[i] = s.close()
			if faults[i] == nil {
				faults[i] = s.startSaved(ctx, files, r.cfg.Proven)
			}
			if faults[i] == nil {
				faults[i] = checkLedgers(evidence[i])
			}
		})
	}
	wg.Wait()
	step := &verdict.Step{
		Phase: "invariants at the end",
		Text:  "every node serves a new client, and starts again from the nodes.conf it wrote",
	}
	for i, s := range r.sides {
		r.res.Sides[s.role] = evidence[i]
		s.setAnswer(step, &verdict.Answer{Fault: faults[i]})
	}
	r.judge(step)
	if step.Verdict != verdict.Pass {
		r.res.Steps = append(r.res.Steps, *step)
	}
}

// trusts reports whether [Config.TrustRecording] applies to an oracle. Another reference than Redis 8.6 gets the same checks as the target,
// because their commands can change its answers: Valkey lists slots twice in the first CLUSTER NODES after CLUSTER SHARDS.
func (cfg Config) trusts(c *scenario.Case, d oracle.Driver) bool {
	return cfg.TrustRecording && !c.Loose && c.Header.Recorded == d.Identity().Short() && !isForeign(c, d)
}

func (r *run) skip(why string) *verdict.Result {
	r.res.Verdict, r.res.Cause = verdict.Skip, why
	return r.finish()
}

// finish fills in the duration, digest, reason code and accepted differences.
func (r *run) finish() *verdict.Result {
	res := r.res
	res.Duration = time.Since(res.Started)
	res.OutputDigest = r.outputDigest()
	r.nameFaults()
	r.finishSurvival()
	if res.Verdict == verdict.Fail || res.Verdict == verdict.Known || res.SetupFailed() {
		res.Reason = r.reason()
	}
	if res.Verdict == verdict.Fail && r.cfg.Known != nil && r.cfg.Target != nil {
		if why, ok := r.cfg.Known(r.c, r.cfg.Target.Identity(), r.cfg.Mode); ok {
			res.Verdict, res.Cause = verdict.Known, why
		}
	}
	return res
}

// inputDigest covers what was sent: the steps without their expected blocks, the
// seed and the mode.
func (r *run) inputDigest() string {
	h := sha256.New()
	fmt.Fprintf(h, "seed=%d mode=%s\n", r.cfg.Seed, r.cfg.Mode)
	for _, st := range r.c.Steps() {
		fmt.Fprintf(h, "%s\n", st.Text())
	}
	return hex.EncodeToString(h.Sum(nil))
}

// outputDigest covers what the judged side answered, in canonical text: the
// target's answers, or the oracle's where there is no target.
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

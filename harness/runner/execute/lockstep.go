// Package execute runs the steps of a case on its sides, in lockstep. It starts and stops their nodes, puppets and relays, folds and masks the
// answers, and checks the invariants of every node. [Lockstep] is the way in.
//
// The package reports what each side answered, and which server failed. Package compare decides what that means.
//
// Limits:
//   - Directives of a case that only tune timers are left out if the server refuses them.
//   - A step that waits for the effect of a refused command gets three seconds. A wait that has timed out three times with the same answer, and has
//     never succeeded, may end after three seconds in later cases.
//   - Between two builds, so may a wait in which both show an unexpected word that three waits have ended with, and any wait of a case in which both
//     have already waited in vain.
//   - An invariant that only a replica, a peer or a restart breaks fails every case that has one, even if it is set aside. Of the invariants on
//     keys, only the first that fails is seen.
//   - If digests differ, the key can be named only with a live reference.
package execute

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/counts"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/liar"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/ownbug"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Config says how a case is executed.
type Config struct {
	// Sides are the reference, the target, or both in that order.
	Sides []SideConfig
	// Seed determines the ids of puppets.
	Seed uint64
	// Pace is how many times faster than real time the clock of a node may run while a step waits, if its driver supports that.
	Pace int
	// Lag delays each side at random by up to this much.
	Lag time.Duration
	// Patience is the extra time that a side gets to meet a wait's condition, or to receive anything, once the other side has succeeded.
	Patience time.Duration
	// Foreign is set if the case was not recorded from the reference. The target then waits for the reference's answers.
	Foreign bool
	// Reference is the kind of the reference. Two builds are treated alike, so neither leads the other, and either may run alone.
	Reference refkind.Kind
	// TargetFirst lets the target begin each step, and start its servers, before the reference.
	TargetFirst bool
	// LeftOut are the lines of the steps that the case runs without.
	LeftOut []int
	// RetryPing pings a node once more if it seems to hang, to tell a passing freeze from a lasting hang.
	RetryPing bool
	// FinalSnapshot is set if a full snapshot may follow the last step.
	FinalSnapshot bool
	// Strict makes it a broken invariant that a server refuses the query of a check without a reason; see [client.Conn].Strict. It is for servers
	// whose missing commands are known.
	Strict bool
	// AlwaysBroken are the invariants that even a new node breaks. Their failed checks are only noted, from the first step on; see [Breach].
	AlwaysBroken []failure.Signature
	// ReferenceBugs detects the calls in a sheet that trigger a known bug of the reference. Those calls are sent to neither side.
	ReferenceBugs bugs.Detectors
	// TLS is the transport of the case. It is nil for plain TCP.
	TLS *transport.TLS
	// Starts limits how many servers start at once. It is shared with other cases, and may be nil.
	Starts suite.Gate
	// Proofs caches passed checks, and is shared with other cases. If it is nil, this case makes every check itself.
	Proofs *Proofs
}

// SideConfig is what differs between the sides.
type SideConfig struct {
	Role verdict.Source
	// Driver starts the side's nodes, which speak Dialect.
	Driver  oracle.Driver
	Dialect bus.Dialect
	// Trusted skips what recording has proven about the server: its invariants, the restart from its last nodes.conf and most polls of a hold step.
	Trusted bool
	// Hardened starts the driver's nodes in hardened mode.
	Hardened bool
	// Lie is injected into what the nodes send to clients and puppets. It may be nil.
	Lie *liar.Fault
	// Server is what the probe found out about the side's server. The zero value stands for a server with every feature.
	Server feature.Server
	// Builder is nil if the steps run as written.
	Builder *Builder
	// Waits is nil if no wait is cut short.
	Waits *WaitRecord
}

// Remarks are what the answer of the last side to a step does not show. The last side is the target, or the reference while recording.
type Remarks struct {
	// Unreadable is set if the reply was malformed or too large.
	Unreadable bool
	// Impossible says what the server did not do, if that is why the harness could not do the step. It is one line of an answer.
	Impossible string
	// LastLogLine is the last line in the log of a server that has refused to start, in this step or before.
	LastLogLine string
	// Replaced is set if the answer comes from the builder, or if the server has answered another command than the step's, such as an older form.
	Replaced bool
	// Needs is the line of a refused command whose effect the step has waited for, and only briefly. It is zero for any other step.
	Needs int
}

// Lockstep is the sides of one case. Only one goroutine may use it.
type Lockstep struct {
	cfg      Config
	sides    []*side
	refusals refusals
	name     string // of the case
	// redisTimes has how long Redis took in each wait of the case, by line. It has only the recorded waits, and is nil if waits must not be
	// shortened.
	redisTimes map[int]time.Duration
	hasPeers   bool
}

// New returns sides on which nothing has started. The caller must call [Lockstep.Close].
func New(c *verb.Case, traits *plan.Traits, cfg Config) *Lockstep {
	l := &Lockstep{cfg: cfg, name: c.Name(), redisTimes: RecordedWait(c.Case), hasPeers: traits.Members > 1}
	for _, own := range cfg.Sides {
		l.sides = append(l.sides, newSide(c, traits, cfg, own))
	}
	return l
}

func (l *Lockstep) last() *side { return l.sides[len(l.sides)-1] }

// isAdrift reports whether one of two builds has failed to do something that the later steps of the case rely on.
func (l *Lockstep) isAdrift() bool { return l.sides[0].adrift || l.last().adrift }

// Within starts the time budget for the next part of the case.
func (l *Lockstep) Within(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, b, cancel := withBudget(ctx, slowdown.Limit(ctx, d))
	b.watch(ctx, l.addrs())
	for _, s := range l.sides {
		s.budget = b
	}
	return ctx, cancel
}

// Denied returns how many nodes of the last side (the target, if there is one) have refused the query of an invariant.
func (l *Lockstep) Denied() (nodes int) {
	for _, n := range l.last().nodes {
		if n.denied {
			nodes++
		}
	}
	return nodes
}

// Omit notes that a step is left out, so that later steps may lack something that they need.
func (l *Lockstep) Omit() {
	for _, s := range l.sides {
		s.departed = true
	}
}

// Allow sets the answers of other servers that the last side (the target, if there is one) may also give in a hold step, from the next step on.
func (l *Lockstep) Allow(alternatives [][]string) { l.last().alternatives = alternatives }

// Step runs one step on all sides concurrently and returns their answers. Only server starts are sequential; see turn.
func (l *Lockstep) Step(ctx context.Context, phase string, st *verb.Reading) (*verdict.Step, Remarks) {
	step := &verdict.Step{Line: st.Step.Line, Phase: phase, Text: st.Step.Text(), Want: st.Step.Expect}
	defer slowdown.BeginWait(ctx, "the step "+step.Text)()
	var remarks Remarks
	var wg sync.WaitGroup
	var before chan struct{}
	var leaveGate func()
	patience, needs := l.cfg.Patience, l.refusals.neededBy(st)
	// If a wait is shortened, the target gets more time once the live reference has got what the step waits for. That does not apply if the reference
	// got there by executing a command that the target has refused.
	shortened := l.ration(st, needs != 0) && (needs == 0 || l.cfg.Reference == refkind.OtherBuild)
	switch {
	case l.isAdrift() || shortened && needs != 0:
		patience = slowdown.Limit(ctx, minWait)
	case shortened:
		patience = max(patience, slowdown.Limit(ctx, minWait))
	}
	together, reference := newRendezvous(patience, len(l.sides), st), newReferenceAnswer(l.cfg.Foreign && l.cfg.Reference != refkind.OtherBuild)
	var seen *sightings
	if l.cfg.Reference == refkind.OtherBuild {
		seen = &sightings{last: map[*side][]string{}}
		seen.usual, seen.isRecorded = l.redisTimes[st.Step.Line]
	}
	order := l.sides
	if l.cfg.TargetFirst && len(order) == 2 {
		order = []*side{order[1], order[0]}
	}
	for i, s := range order {
		over := make(chan struct{})
		s.turn, before = turn{before, sync.OnceFunc(func() { close(over) }), &leaveGate}, over
		s.waiter, s.reference, s.sightings = together.waiter(), reference, seen
		perform := func() {
			defer s.turn.end()
			a, own := s.perform(ctx, st)
			if s == l.last() {
				remarks = own
			}
			s.setAnswer(step, a)
			s.waiter.answer(a)
			reference.publish(s.role, a)
		}
		if i == len(order)-1 {
			perform() // a new goroutine would have to grow its stack in every step
		} else {
			wg.Go(func() {
				defer ownbug.Recover()
				perform()
			})
		}
	}
	wg.Wait()
	if leaveGate != nil { // the step has started a server
		leaveGate()
		l.last().budget.watch(ctx, l.addrs())
	}
	if o, t := step.Oracle, step.Target; l.cfg.Reference == refkind.OtherBuild && o != nil && t != nil && (o.Surplus || t.Surplus) && l.allHaveSurplus(st) {
		o.Surplus, t.Surplus = false, false
	}
	remarks.Needs = needs
	l.noteRefusal(st, step)
	l.noteArrival(st, step)
	return step, remarks
}

// Ending says what [Lockstep.Close] does before it stops the sides.
type Ending struct {
	// Check checks the end-of-case invariants.
	Check bool
	// Count reads the counters of the nodes.
	Count bool
	// KillOracle keeps the reference's servers from being used again.
	KillOracle bool
}

// Close stops the sides. It returns the end-of-case invariants as a step, whose answers have only failures, and each side's evidence.
func (l *Lockstep) Close(ctx context.Context, how Ending) (*verdict.Step, map[verdict.Source]*verdict.Side) {
	defer oracle.KeepPorts()() // servers started by startSaved dial the ports of their dead peers
	var wg sync.WaitGroup
	evidence := make([]*verdict.Side, len(l.sides))
	faults := make([]*verdict.Fault, len(l.sides))
	for i, s := range l.sides {
		wg.Go(func() { evidence[i], faults[i] = s.end(ctx, how) })
	}
	wg.Wait()
	step := &verdict.Step{
		Phase: "invariants at the end",
		Text:  "every node serves a new client, and starts again from the nodes.conf it wrote",
	}
	if leaks := l.leakFaults(); how.Check && cmp.Or(faults...) == nil && cmp.Or(leaks...) != nil {
		faults, step.Text = leaks, "every node ends without a report of its sanitizer"
	}
	sides := map[verdict.Source]*verdict.Side{}
	for i, s := range l.sides {
		sides[s.role] = evidence[i]
		s.setAnswer(step, &verdict.Answer{Fault: faults[i]})
	}
	return step, sides
}

// end is [Lockstep.Close] for one side.
func (s *side) end(ctx context.Context, how Ending) (evidence *verdict.Side, fault *verdict.Fault) {
	var readings map[string]counts.Reading
	if how.Count {
		readings = s.readCounts(ctx)
	}
	var files []saved
	s.line = 0
	if how.Check {
		fault = s.checkDeferred(ctx)
		if fault == nil && !s.trusted {
			files, fault = s.saveAll(ctx)
		}
	}
	if how.KillOracle && s.role == verdict.Oracle {
		for _, n := range s.nodes {
			_ = n.live.Kill() // closing the side reports a server that does not exit
		}
	}
	evidence = s.close()
	evidence.Counts = readings
	if fault == nil {
		fault = s.startSaved(ctx, files, s.proven)
	}
	if fault == nil {
		fault = checkLedgers(evidence)
	}
	return evidence, fault
}

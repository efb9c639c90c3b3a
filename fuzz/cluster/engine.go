// Package cluster is the engine of `slotdiff fuzz cluster`. An episode runs one fault schedule on a cluster of the
// target and, unless invariants decide, on one of the oracle. Every violation is reported, and triage decides whether it counts.
//
// The packages below it draw the schedules (plan), run them (live) and hold the rules (check). The clients and the check of
// their history are in fuzz/cluster/workload.
//
// A schedule consists of rounds, each with new keys, so that a write lost in one round cannot be put down to a failover in the next. In
// virtual time, four schedules in five are storms of ten to thirty faults and commands in a few seconds. A broken rule of the protocol does
// not end such a run, so that a frequent bug hides no other.
//
// In real time, a schedule does not fix the timing. So a violation that comes only now and then is also excused if the reference has shown
// it under another schedule of the campaign.
//
// Invariant: two runs that are compared start together, so that they run under the same load.
//
// Limits:
//   - If the machine holds a node up for half its node timeout, the run's violations prove nothing, and the schedule runs again. After three such
//     runs it is given up and counted. The target is blamed only if it is also held up alone, and the reference is not.
//   - recovery-time and lost-writes compare only rounds with the same failovers on both sides.
//   - A node with another IP address announces it, and still listens on 127.0.0.1. So no node has to learn an address from a connection.
//   - The majority for a FAIL is not checked if a node involved was reset, or may have lost its address.
package cluster

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/semaphore"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/live"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/effort"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
)

// Engine is a [campaign.Engine].
type Engine struct {
	opts           Options
	oracle, target live.Side
	baseline       *baseline.Baseline
	// avoid is nil without a stored collection, so that a schedule depends only on its seed.
	avoid         *avoid.List
	referenceKind refkind.Kind
	// control is set if the target is the oracle's own server, so that its crashes are the oracle's.
	control  bool
	register register.Register
	// without are the features that some server lacks, so that all clients do the same.
	without feature.Set
	// LeftOut says which of the requested faults are skipped, in lines that begin with "KINDS faults", and why there is no virtual time or
	// no change of IP addresses. lost are the faults that are skipped because of the target.
	LeftOut []string
	lost    []campaign.Lack
	// clock is the value of --clock.
	clock clock.Choice
	// means is what the schedules may use.
	means plan.Means
	// reference detects the known bugs of the oracle.
	reference bugs.Detectors
	// waivers are the policies that the oracle does not follow.
	waivers live.Waivers
	// probed has what the probe of the clock has found, until an episode reports it.
	probed triage.Pending
	// Replay returns the command that runs the schedule in a file. It must be set if findings are saved.
	Replay func(path string) string
	// Workers is how many episodes run at once at most.
	Workers int
	// room limits the nodes that run in real time, and processors the runs in virtual time.
	room, processors *semaphore.Weighted
	// run is live.Run, except in tests.
	run func(context.Context, *sim.Schedule, live.Side, live.Options) (*record.Run, error)
}

// New probes the servers. Without an oracle, the checks alone decide.
func New(ctx context.Context, env campaign.Env, opts Options) (_ *Engine, err error) {
	e := &Engine{opts: opts, clock: env.Clock, baseline: env.Baseline, run: live.Run, register: register.Of(env.Oracle, env.Target)}
	if env.Oracle != nil {
		e.referenceKind = env.ReferenceKind.ForFuzzer(true)
	}
	if env.Bugs.IsStored() {
		e.avoid = env.Bugs.Avoidance(e.Name())
	}
	e.opts.Plan.Upgrade = opts.Old != nil
	if e.referenceKind == refkind.None {
		err = e.probeAlone(ctx, env)
	} else {
		err = e.probeBoth(ctx, env)
	}
	if err == nil && opts.Old != nil {
		err = e.probeOld(ctx)
	}
	if err == nil {
		err = e.chooseMeans(ctx)
	}
	if err == nil && opts.Schedule != nil {
		e.opts.Schedule = e.onChosenClock(opts.Schedule)
		err = e.validate(e.opts.Schedule)
	}
	if err != nil {
		return nil, err
	}
	e.makeRoom()
	return e, nil
}

// Lacks implements [campaign.Lacking]. A kind of fault that cannot be injected into the target fails the campaign until it is accepted.
// A given schedule needs only its own faults, and New has checked those.
func (e *Engine) Lacks() []campaign.Lack {
	if e.opts.Schedule != nil {
		return nil
	}
	return campaign.AcceptLacks(e.baseline, e.Name(), e.lost)
}

// Needs returns the features that the faults need. The target's substitute for a feature will do.
func (e *Engine) Needs(faults plan.Faults) feature.Set {
	return faults.Features() &^ (e.target.New.Lacks &^ e.target.New.Wants())
}

// Period implements [campaign.Rotating].
func (*Engine) Period() uint64 { return plan.Themes }

// Name implements [campaign.Engine].
func (*Engine) Name() string { return "cluster" }

// Digest identifies all that governs the schedules, apart from the seed. Shards and resumed campaigns must agree in it.
func (e *Engine) Digest() string {
	text := fmt.Sprintf("%+v %s", e.opts.Plan, e.target.Old.Driver.Identity())
	if e.opts.Schedule != nil {
		text += string(marshal(e.opts.Schedule))
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
}

// AllTokens implements [campaign.Total]. It lists what the enabled faults are meant to bring about.
func (e *Engine) AllTokens() []string {
	tokens := []string{"event:restart-with-data"}
	for token, needs := range map[string]plan.Faults{
		"event:failover": plan.Kill | plan.Failover, "event:manual-failover": plan.Failover,
		"event:migration": plan.Migrate, "event:atomic-migration": plan.AtomicMigrate,
	} {
		if e.opts.Plan.Faults.Has(needs) && e.opts.Schedule == nil {
			tokens = append(tokens, token)
		}
	}
	return tokens
}

// Episode implements [campaign.Engine].
func (e *Engine) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	s := e.opts.Schedule
	var held map[string]uint64
	if s == nil {
		s, held = schedule.Avoid(e.avoid, plan.Generate(seed, e.opts.Plan, e.means), seed)
	}
	sides := []live.Side{e.target}
	if e.needsReference(s) {
		sides = append(sides, e.oracle)
	}
	target, reference, err := e.runOn(ctx, s, live.Options{}, sides...)
	var discounted []string
	for err == nil && provesNothing(target) && len(discounted) < starvedReruns {
		discounted = append(discounted, remarkOnHoldUp(target))
		target, reference, err = e.runOn(ctx, s, live.Options{}, sides...)
	}
	if err == nil && provesNothing(target) && e.overloads(ctx, s) {
		target.Starved, target.Violations = false, []*record.Violation{target.Awaited}
	}
	stats := campaign.Stats{Packets: target.Packets, Digest: sha256.Sum256(marshal(s)), Measures: measures(target, reference), Held: held}
	if err == nil {
		stats.Tokens, stats.Timeline = target.Tokens, timelinePage("Episode", marshal(s), target, reference)
	}
	if target.Complete || len(target.Violations) > 0 {
		stats.Commands = target.Operations
	} else if err != nil {
		stats.Stopped = stats.Packets
	}
	if len(sides) == 1 {
		stats.Facts.Add(outcome.InvariantsOnly, check.Measurements*len(target.Rounds))
	} else {
		_, stats.Facts = check.Compare(target, reference)
	}
	stats.Facts.Merge(triage.Unchecked(len(e.waivers.Keys())))
	stats.Facts.Add(outcome.Busy, len(discounted))
	stats.Remarks = append(stats.Remarks, discounted...)
	if target.Starved {
		stats.Abandoned = 1
	}
	if target.Undecided > 0 {
		stats.Undecided = uint64(target.Undecided)
		stats.Remarks = append(stats.Remarks, "the search for a linearizable order of a key's operations ran out of time")
	}
	found := e.probed.Take()
	for _, v := range reference.Violations {
		if v.Check == record.Crash {
			found = append(found, e.candidateOf(s, v, reference, target, true))
		} else if bug := e.knownBug(v); bug != "" {
			stats.Remarks = append(stats.Remarks, "the reference showed its bug "+bug)
		} else {
			stats.Remarks = append(stats.Remarks, "the reference itself failed "+v.Name())
		}
	}
	for _, key := range e.waivers.Keys() {
		stats.Remarks = append(stats.Remarks, "this was not checked, because "+e.whyWaived()+": "+key)
	}
	for _, v := range target.Violations {
		found = append(found, e.candidateOf(s, v, target, reference, v.Check == record.Crash && e.control))
	}
	return stats, found, err
}

// starvedReruns is how often a schedule runs again because the machine has held up a node.
const starvedReruns = 2

// provesNothing reports whether all that has gone wrong in a run may be the machine's doing.
func provesNothing(run *record.Run) bool { return run.Starved && len(run.Violations) == 0 }

// remarkOnHoldUp names what has gone wrong in a run that proves nothing, so that a reader can see what was set aside.
func remarkOnHoldUp(run *record.Run) string {
	const remark = "a schedule ran again because the machine had held up a node"
	if run.Awaited == nil {
		return remark
	}
	return remark + ", after the target had failed " + run.Awaited.Name()
}

// needsReference reports whether an episode runs on the reference too. Otherwise that runs only in triage, if a check fails. In virtual time the
// older of two builds always runs, so that it gets as many chances to show a rare bug.
func (e *Engine) needsReference(s *sim.Schedule) bool {
	twoBuildsTakeTurns := e.referenceKind == refkind.OtherBuild && e.means.Virtual
	return e.referenceKind.IsLive() && (e.opts.Schedule != nil || plan.NeedsReference(s) || twoBuildsTakeTurns)
}

func (e *Engine) whyWaived() string {
	if e.referenceKind == refkind.None {
		return "the target always does so, as Valkey does by design"
	}
	return "the reference does it too"
}

// overloads runs a schedule on each side alone, so that the judge can say whether the target is to blame for a lack of processor time.
func (e *Engine) overloads(ctx context.Context, s *sim.Schedule) bool {
	return triage.Overloads(e.referenceKind, func() bool {
		run, _, err := e.runOn(ctx, s, live.Options{}, e.oracle)
		wasHeldUp := run.Starved || slices.ContainsFunc(run.Rounds, func(r record.Round) bool { return r.Busy })
		return err == nil && run.Complete && !wasHeldUp
	}, func() bool {
		run, _, _ := e.runOn(ctx, s, live.Options{}, e.target)
		return run.Starved
	})
}

// measures counts the failovers in the rounds that were checked, and compares the sides if both got to the end.
func measures(target, judge *record.Run) map[string]float64 {
	m := map[string]float64{}
	for _, round := range target.Rounds {
		m["checked failovers, automatic or forced"] += float64(round.Failovers - round.Manual)
		m["checked failovers, manual"] += float64(round.Manual)
	}
	if !target.Complete || !judge.Complete {
		return m
	}
	for side, run := range map[string]*record.Run{"target": target, "oracle": judge} {
		m["acknowledged writes lost, "+side] = float64(len(run.Lost))
		m["client errors, "+side] = float64(len(run.Errors))
		if target.Recovery > 0 && judge.Recovery > 0 {
			m["seconds to recover, "+side] = run.Recovery.Seconds()
		}
	}
	return m
}

// nodesPerCPU bounds the nodes that run at once. Many more would starve the relays, and the clusters would fail by themselves.
const nodesPerCPU = 24

// makeRoom sets how many episodes and nodes may run at once. Confirmation and reduction share the same limit.
func (e *Engine) makeRoom() {
	least, most := e.opts.Plan.Sizes()
	if s := e.opts.Schedule; s != nil {
		least, most = s.Nodes, s.Nodes
	}
	nodes := cmp.Or(2*most*e.opts.Workers, nodesPerCPU*resources.CPUs())
	nodes = max(2*most, min(nodes, resources.Files()/resources.SideFiles(most)*most))
	e.room, e.Workers = semaphore.NewWeighted(int64(nodes)), cmp.Or(e.opts.Workers, nodes/(2*least))
	e.processors = semaphore.NewWeighted(int64(resources.CPUs()))
	if e.means.Virtual { // a run never waits there
		e.Workers = cmp.Or(e.opts.Workers, resources.CPUs())
	}
}

// runOn runs a schedule on one side or two, and adds a violation to a run that did much worse than the other. They start together, so that they run
// under the same machine load. The record of a side that did not run is empty.
func (e *Engine) runOn(ctx context.Context, s *sim.Schedule, opts live.Options, sides ...live.Side) (first, second *record.Run, _ error) {
	opts.Without = e.without
	opts.Waivers = e.waiversFor(opts.Sought)
	opts.GoesOn = opts.GoesOn || s.Engine == plan.Virtual
	runs, errs := [2]*record.Run{{}, {}}, make([]error, len(sides))
	inRealTime := slices.DeleteFunc(slices.Clone(sides), func(side live.Side) bool { return runsVirtually(s, side) })
	if err := e.room.Acquire(ctx, int64(s.Nodes*len(inRealTime))); err != nil {
		return runs[0], runs[1], err
	}
	var wg sync.WaitGroup
	for i, side := range sides {
		wg.Go(func() {
			if !runsVirtually(s, side) {
				defer e.room.Release(int64(s.Nodes))
				runs[i], errs[i] = e.runSide(ctx, plan.InRealTime(s), side, opts)
			} else if errs[i] = e.processors.Acquire(ctx, 1); errs[i] == nil {
				defer e.processors.Release(1)
				runs[i], errs[i] = e.runSide(ctx, s, side, opts)
			}
		})
	}
	wg.Wait()
	for i, run := range runs {
		worse, _ := check.Compare(run, runs[1-i])
		run.Violations = append(slices.DeleteFunc(run.Violations, opts.Waivers.Has), worse...)
	}
	return runs[0], runs[1], errors.Join(errs...)
}

// runsVirtually reports whether a side runs a schedule in virtual time. One that cannot take turns runs the closest schedule in real time.
func runsVirtually(s *sim.Schedule, side live.Side) bool {
	return s.Engine == plan.Virtual && side.Virtual
}

// runSide runs a schedule on one side, and adds its violations to the register.
func (e *Engine) runSide(ctx context.Context, s *sim.Schedule, side live.Side, opts live.Options) (*record.Run, error) {
	ctx = register.Begin(ctx, register.Input{
		Name: e.inputOf(s).Name(), File: func() (string, []byte) { return scheduleFile, saved(s) },
		Repeat: func(ctx context.Context, d oracle.Driver) {
			side := e.target
			if e.referenceKind.IsLive() && d == e.oracle.New.Driver {
				side = e.oracle
			}
			_, _, _ = e.runOn(ctx, s, opts, side) // the register has its failures
		},
	})
	working, end := effort.Begin(ctx)
	run, err := e.run(working, s, side, opts)
	end()
	build := e.register.Target
	if side.Reference {
		build = e.register.Reference
	}
	for _, v := range run.Violations {
		if v.Identity == "" || side.Old == side.New { // in an upgrade, only the drivers know which build has crashed
			register.At(ctx, v.Step)
			build.Add(ctx, v.Signature(), v.Detail)
		}
	}
	return run, err
}

// scheduleFile is the name of a finding's schedule.
const scheduleFile = "repro.schedule"

// knownBug returns the bug of the reference that a violation shows, or "". The cause of a crash is the server's own report.
func (e *Engine) knownBug(v *record.Violation) string {
	if e.reference.Has(v.Resembles) {
		return v.Resembles
	}
	return e.reference.Shown(v.Cause)
}

func marshal(s *sim.Schedule) []byte { return schedule.Base{Schedule: s}.Text() }

// saved returns the text of a schedule's file, which names this engine.
func saved(s *sim.Schedule) []byte {
	named := *s
	if s.Engine != plan.Virtual {
		named.Engine = sim.Servers
	}
	return marshal(&named)
}

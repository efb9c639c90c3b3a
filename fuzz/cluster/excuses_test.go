//go:build linux && slow

package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/cluster/live"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/tests/excusetest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// The replica n3 is elected in the last round, and has the fault of a cell. In the longer schedules, n4 is elected before that, once its master
// has been stopped for a while or killed.
const (
	oneElection  = "cluster engine=virtual seed=1 nodes=6 masters=3 timeout=500\n" + lastRound
	twoElections = "cluster engine=virtual seed=1 nodes=6 masters=3 timeout=500\n+0 pause host=n1 ms=3000\n+3000 converge within=15000\n" + lastRound
	twoDeaths    = "cluster engine=virtual seed=1 nodes=6 masters=3 timeout=500\n+0 behead slot=6000\n+0 converge within=15000\n" + lastRound
	lastRound    = "+0 behead slot=0\n+0 converge within=15000\n"
	noElection   = "cluster engine=virtual seed=1 nodes=3 masters=3 timeout=500\n"
	// In these two, n3 is elected by a manual failover, or before its master returns.
	manualElection = "cluster engine=virtual seed=1 nodes=6 masters=3 timeout=500\n+0 failover host=n3\n+0 converge within=15000\n"
	masterReturns  = "cluster engine=virtual seed=1 nodes=6 masters=3 timeout=500\n+0 kill host=n0\n+5000 start host=n0\n+0 converge within=15000\n"
)

// faults has a fault of testdata/onvote.c, or staysReplica, by the name of a node.
type faults map[string]string

const staysReplica = "stays-replica"

// scene is a schedule with two builds of Redis. The zero value has one election, and only the fault of the cell.
type scene struct {
	// schedule is oneElection if it is empty.
	schedule string
	// reference and target are the other faults of each build.
	reference, target faults
	// first is the faults that only the target's first run has. The engine then takes the schedule for one in real time, which has races.
	first faults
	// once limits the fault of the cell to the target's first run that has an election.
	once bool
	// drawn makes it a drawn schedule that invariants decide, and not a saved one.
	drawn bool
	// load, if not nil, changes each record as a busy machine would. No test can make the machine busy at the right moments.
	load func(*record.Run)
	// calm is how many episodes come before it, without that load and without a fault.
	calm uint64
	// accepts runs an earlier campaign without the fault of the cell, which updates the baseline, or files its bugs if there are nights.
	accepts bool
	// nights is how many campaigns share a directory of bugs. All but the first have a schedule without an election. With returns, the
	// fault comes once in each night.
	nights  int
	returns bool
	// stopped ends the time in the episode after the calm ones, when n0 starts again.
	stopped bool
	// lack, if not empty, excuses that the target has no manual failovers. The schedule keeps its events only if the engine may draw those.
	lack outcome.Outcome
}

// starved gives up a run that has not ended with a failure of a process.
func starved(r *record.Run) {
	r.Violations = slices.DeleteFunc(r.Violations, func(v *record.Violation) bool { return v.Check != record.Crash && v.Check != record.Hang })
	r.Complete, r.Starved, r.Rounds = false, true, nil
	r.Awaited = record.Violated(record.Converges, "slots are not served", "")
}

func busyRounds(r *record.Run) {
	for i := range r.Rounds {
		r.Rounds[i].Busy = true
	}
}

var scenes = map[string]scene{
	"plain":           {},
	"once":            {once: true},
	"other-course":    {schedule: twoElections, reference: faults{"n4": staysReplica}},
	"invariants-only": {drawn: true},
	"busy-round":      {load: busyRounds},
	"starved":         {load: starved},
	"one-starved":     {load: starved, calm: 1},
	"after-stall":     {schedule: twoElections, target: faults{"n4": "stall"}},
	"after-old-check": {schedule: twoElections, reference: faults{"n4": "error"}, target: faults{"n4": "error"}},
	"after-old-crash": {schedule: twoElections, reference: faults{"n4": "old-crash"}, target: faults{"n4": "old-crash"}},
	"after-fixed":     {schedule: twoElections, reference: faults{"n4": "old-crash"}},
	"after-listed":    {schedule: twoElections, reference: faults{"n4": "isPausedActions"}},
	"after-rare":      {schedule: twoDeaths, first: faults{"n4": staysReplica}},
	"after-accepted":  {schedule: twoElections, target: faults{"n4": "error"}, accepts: true},
	"after-open-bug":  {schedule: twoElections, target: faults{"n4": "old-crash"}, accepts: true, nights: 1},
	"one-night":       {once: true, nights: 2},
	"each-night":      {once: true, nights: 2, returns: true},
	"stopped":         {schedule: masterReturns, calm: 1, stopped: true},
	"accepted-lack":   {schedule: manualElection, drawn: true, lack: outcome.AcceptedLack},
	"both-lack":       {schedule: manualElection, drawn: true, lack: outcome.ReferenceLacks},
}

func TestExcuses(t *testing.T) {
	t.Parallel()
	excusetest.Cross(t, excusetest.Cluster, scenes, excusetest.Once(newRedis(t).runScene))
}

// redis starts servers that take their fault from the directive syslog-ident.
type redis struct {
	oracle.Driver
	found *feature.Server
	// runs has a *firstRun for each schedule in virtual time and its faults. Such a run repeats exactly, and the trials need thousands.
	runs sync.Map
}

func newRedis(t *testing.T) *redis {
	t.Helper()
	dir := t.TempDir()
	library := filepath.Join(dir, "onvote.so")
	if out, err := exec.CommandContext(t.Context(), "cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", library, "testdata/onvote.c", "-ldl").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	script := fmt.Sprintf(`#!/bin/sh
[ -f "$1" ] && while read -r name value; do [ "$name" = syslog-ident ] && export FAULT="$value"; done <"$1"
export LD_PRELOAD="$LD_PRELOAD:%s"
exec %s "$@"
`, library, shellquote.Join(oracletest.Binary(t).Argv...))
	program := setuptest.WriteProgram(t, filepath.Join(dir, "redis"), script)
	d, err := process.Open(t.Context(), process.Options{Binary: process.Binary{Argv: []string{program}}})
	if err != nil {
		t.Fatal(err)
	}
	r := &redis{Driver: setuptest.CloseAtEnd(t, d)}
	if r.found, err = feature.Of(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	return r
}

// with returns a side whose nodes get the faults that a function returns.
func (r *redis) with(side live.Side, faultOf func(node string) string) live.Side {
	server := *side.New
	server.Driver = register.BuildOf(server.Driver).Watch(fuzztest.StartWith(r.Driver, func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
		directive := [2]string{"syslog-ident", cmp.Or(faultOf(spec.Name), "none")}
		if directive[1] == staysReplica {
			directive = [2]string{"cluster-replica-no-failover", "yes"}
		}
		spec.Directives = append(slices.Clip(spec.Directives), directive)
		return r.Start(ctx, spec)
	}))
	side.Old, side.New = &server, &server
	return side
}

// firstRun is locked while it runs. Its record is nil until it has ended without an error.
type firstRun struct {
	sync.Mutex
	record *record.Run
}

// run is [live.Run] with some faults, and runs each schedule only once. Real time would make the result depend on the machine, so virtual time
// without the stalls stands in for it.
func (r *redis) run(ctx context.Context, s *sim.Schedule, side live.Side, opts live.Options, all faults) (*record.Run, error) {
	if s.Engine != plan.Virtual {
		s, all = plan.InVirtualTime(s, 0), maps.Clone(all)
		maps.DeleteFunc(all, func(_, fault string) bool { return fault == "stall" })
	}
	side = r.with(side, func(node string) string { return all[node] })
	entry, _ := r.runs.LoadOrStore(fmt.Sprint(string(marshal(s)), opts.NoRestart, all), new(firstRun))
	first := entry.(*firstRun)
	first.Lock()
	defer first.Unlock()
	if first.record == nil {
		run, err := live.Run(ctx, s, side, opts)
		if err != nil {
			return run, err
		}
		first.record = run
	}
	own := *first.record
	own.Rounds, own.Violations = slices.Clone(own.Rounds), slices.Clone(own.Violations)
	return &own, nil
}

// runWithOneFault is [live.Run], in which only the first server that starts as n3 has a fault.
func (r *redis) runWithOneFault(ctx context.Context, s *sim.Schedule, side live.Side, opts live.Options, fault string) (*record.Run, error) {
	var spent atomic.Bool
	return live.Run(ctx, s, r.with(side, func(node string) string {
		if node != "n3" || spent.Swap(true) {
			return ""
		}
		return fault
	}), opts)
}

// runUntilRestart is [live.Run] with a fault of n3, in a context that ends at the first restart of a node.
func (r *redis) runUntilRestart(ctx context.Context, s *sim.Schedule, side live.Side, opts live.Options, fault string) (*record.Run, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	side = r.with(side, func(node string) string { return faults{"n3": fault}[node] })
	side.New.Driver = fuzztest.Wrapping(side.New.Driver, func(n oracle.Node) oracle.Node { return stopsAtRestart{n, stop} })
	return live.Run(ctx, s, side, opts)
}

type stopsAtRestart struct {
	oracle.Node
	stop context.CancelFunc
}

func (n stopsAtRestart) Restart(context.Context) error {
	n.stop()
	return context.Canceled
}

// faultIn returns the fault of a cell in the target's nth run. The value that a fault changes is the time to recover.
func faultIn(fault excusetest.Fault, n int32) string {
	switch {
	case fault == excusetest.VaryingValue && n%2 == 0:
		return "slower"
	case fault == excusetest.VaryingValue, fault == excusetest.WrongValue:
		return "slow"
	}
	return string(fault)
}

func (r *redis) runScene(t *testing.T, s scene, kind refkind.Kind, fault excusetest.Fault) (result excusetest.Result) {
	t.Helper()
	dir, text := t.TempDir(), cmp.Or(s.schedule, oneElection)
	setuptest.Write(t, filepath.Join(dir, "baseline.txt"), "")
	if s.accepts {
		r.campaign(t, dir, s, text, kind, "", s.nights == 0)
	}
	for night := 0; night < max(1, s.nights) && result.ExitCode == outcome.ExitOK; night++ {
		sum := r.campaign(t, dir, s, text, kind, fault, false)
		var report strings.Builder
		sum.WriteText(&report)
		result.Merge(sum.Outcomes)
		result.ExitCode, result.Report, text = sum.ExitCode, result.Report+report.String(), noElection
		if !s.returns {
			fault = ""
		}
	}
	return result
}

// campaign runs a schedule with the baseline and the bugs in a directory.
func (r *redis) campaign(t *testing.T, dir string, s scene, text string, kind refkind.Kind, fault excusetest.Fault, update bool) *campaign.Summary {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	counted, schedule := new(churning), new(sim.Schedule)
	must(schedule.UnmarshalText([]byte(text)))
	env := campaign.Env{Target: triage.Watch(r.Driver), Server: *r.found, ReferenceKind: kind}
	if kind.IsLive() {
		env.Oracle = triage.Watch(r.Driver)
	}
	collection, err := bugs.InMemory(false), error(nil)
	if s.nights > 0 {
		collection, err = bugs.Load(filepath.Join(dir, "bugs"), false, nil)
	}
	must(err)
	env.Bugs = collection.ForCampaign()
	env.Baseline, err = baseline.Load([]string{filepath.Join(dir, "baseline.txt")}, update)
	must(err)
	env.Baseline.Bind(r.Identity(), "strict")

	opts := campaign.Options{Seed: 1, Execs: s.calm + 1, Dir: t.TempDir(), Serial: true}
	saved := *schedule
	if s.lack != "" {
		opts.Lacks = excusetest.Lacking(t, &env, kind, feature.Failover, s.lack)
		saved.Events = nil // New refuses an event that the target lacks
	}
	e, err := New(t.Context(), env, Options{Plan: plan.Options{Shards: 3, Replicas: 1, Faults: plan.All}, Schedule: &saved})
	must(err)
	if s.lack != "" && !e.opts.Plan.Faults.Has(plan.Failover) {
		schedule.Events = nil
	}
	if !e.means.Virtual {
		t.Fatalf("no virtual time: %q", e.LeftOut)
	}
	counted.Engine, e.control, e.Replay = e, false, func(path string) string { return path } // both builds have one identity
	e.target.New.TurnLimit = 2 * time.Second                                                 // each hang takes that long
	if s.drawn {
		e.opts.Schedule, e.means.Virtual = nil, kind != refkind.OtherBuild // two builds both run all that is drawn for virtual time
	}
	if s.first != nil {
		e.opts.Schedule = plan.InRealTime(schedule)
	}
	var runs atomic.Int32
	e.run = func(ctx context.Context, next *sim.Schedule, side live.Side, opts live.Options) (run *record.Run, err error) {
		if s.drawn { // a drawn schedule takes long, and need not have an election
			next = schedule
		}
		isCalm := s.calm > 0 && counted.episodes.Load() <= s.calm
		isCutOff := s.stopped && !isCalm && counted.running.Load() // the reruns of triage have time
		switch {
		case isCutOff && side.Reference:
			run, err = r.runUntilRestart(ctx, next, side, opts, "")
		case isCutOff:
			run, err = r.runUntilRestart(ctx, next, side, opts, faultIn(fault, 1))
		case side.Reference:
			run, err = r.run(ctx, next, side, opts, s.reference)
		case s.first != nil && runs.Add(1) == 1:
			all := faults{"n3": faultIn(fault, 1)}
			maps.Copy(all, s.first)
			run, err = r.run(ctx, next, side, opts, all)
		case s.once && fault != "" && len(next.Events) > 0 && runs.Add(1) == 1:
			run, err = r.runWithOneFault(ctx, next, side, opts, faultIn(fault, 1))
		case s.once || fault == "" || isCalm:
			run, err = r.run(ctx, next, side, opts, s.target)
		default:
			all := faults{"n3": faultIn(fault, runs.Add(1))}
			maps.Copy(all, s.target)
			run, err = r.run(ctx, next, side, opts, all)
		}
		if s.load != nil && !isCalm {
			s.load(run)
		}
		return run, err
	}

	opts.Triage = triage.Options{
		Oracle: env.Oracle, Target: env.Target, ReferenceKind: env.ReferenceKind, Bugs: env.Bugs, Baseline: env.Baseline, ReduceBudget: time.Nanosecond,
	}
	sum, err := campaign.Run(t.Context(), counted, opts)
	must(err)
	must(collection.Reported())
	if update {
		_, err = env.Baseline.WriteFindings()
		must(err)
	}
	return sum
}

// churning counts the episodes, and gives each the seed of a schedule that invariants decide. A saved schedule needs no seed.
type churning struct {
	*Engine
	episodes atomic.Uint64
	running  atomic.Bool
}

func (e *churning) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	const churn = 3
	e.episodes.Add(1)
	e.running.Store(true)
	defer e.running.Store(false)
	return excusetest.OutOfTime(e.Engine.Episode(ctx, churn))
}

package cluster

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cluster/internal/live"
	"github.com/slotdiff/slotdiff/fuzz/cluster/internal/plan"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/harness/refkind"
	"github.com/slotdiff/slotdiff/internal/harness/workload/record"
	"github.com/slotdiff/slotdiff/internal/test/excusetest"
	"github.com/slotdiff/slotdiff/oracle"
)

// scene is a schedule with the records of its runs on two builds. The zero value has one round, which takes the same course on both.
type scene struct {
	// once limits the fault to the target's first run.
	once bool
	// drawn makes it a drawn schedule that invariants decide, and not a saved one.
	drawn bool
	// healthy is how many episodes come before it, in which neither build has a change or a fault.
	healthy int64
	// reference and target, if not nil, change each run of a build.
	reference, target func(*record.Run)
}

func starved(r *record.Run) {
	r.Complete, r.Starved, r.Rounds = false, true, nil
	r.Awaited = record.Violated(record.Converges, "slots are not served", "")
}

var scenes = map[string]scene{
	"plain":           {},
	"outlier":         {once: true},
	"other-course":    {target: func(r *record.Run) { r.Rounds[0].Course = "another failover" }},
	"invariants-only": {drawn: true},
	"busy-round":      {reference: func(r *record.Run) { r.Rounds[0].Busy = true }},
	"starved":         {reference: starved, target: starved},
	"one-starved":     {reference: starved, target: starved, healthy: 1},
}

func TestExcuses(t *testing.T) {
	t.Parallel()
	excusetest.Cross(t, excusetest.Cluster, scenes, runScene)
}

// recordOf returns a run as package live would record it. The number that a fault changes is that of the lost writes.
func recordOf(fault excusetest.Fault, random int64, change func(*record.Run)) *record.Run {
	round := record.Round{Recovery: time.Second, Replaced: true, Bounded: true, Lost: int(fault.Number(5, random))}
	run := &record.Run{Complete: true, Operations: 100, Rounds: []record.Round{round}}
	if change != nil {
		change(run)
	}
	check, fails := map[excusetest.Fault]record.Check{
		excusetest.Error: record.Serves, excusetest.Crash: record.Crash, excusetest.Hang: record.Hang,
	}[fault]
	if fails {
		run.Complete, run.Violations = false, []*record.Violation{record.Violated(check, string(fault), "")}
	}
	return run
}

// churning counts the episodes, and gives each the seed of a schedule that invariants decide. A saved schedule needs no seed.
type churning struct {
	campaign.Engine
	episodes atomic.Int64
}

func (e *churning) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	const churn = 3
	e.episodes.Add(1)
	return e.Engine.Episode(ctx, churn)
}

func runScene(t *testing.T, s scene, kind refkind.Kind, fault excusetest.Fault) (r excusetest.Result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		e := fakeEngine(0)
		e.oracle.Reference, e.opts.Plan = true, plan.Options{Shards: 3, Replicas: 1, Faults: plan.All}
		if !s.drawn {
			e.opts.Schedule = &sim.Schedule{Setup: sim.Setup{Nodes: 3}}
		}
		counted := &churning{Engine: e}
		var runs atomic.Int64
		e.run = func(_ context.Context, _ *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
			if counted.episodes.Load() <= s.healthy {
				return recordOf("", 0, nil), nil
			}
			if side.Reference {
				return recordOf("", 0, s.reference), nil
			}
			n := runs.Add(1)
			if s.once && n > 1 {
				return recordOf("", 0, s.target), nil
			}
			return recordOf(fault, n, s.target), nil
		}
		opts := campaign.Options{Seed: 1, Execs: uint64(s.healthy) + 1, Dir: t.TempDir(), Serial: true, Target: oracle.Identity{How: oracle.Bundled}}
		opts.Triage.OnlyNew = kind == refkind.OtherBuild
		sum, err := campaign.Run(t.Context(), counted, opts)
		if err != nil {
			t.Fatal(err)
		}
		var report strings.Builder
		sum.WriteText(&report)
		r = excusetest.Result{Counts: sum.Outcomes, ExitCode: sum.ExitCode, Report: report.String()}
	})
	return r
}

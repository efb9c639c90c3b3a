package cluster

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/semaphore"

	"github.com/slotdiff/slotdiff/fuzz/cluster/live"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// narrow returns an engine without a reference. Its target fails a check in virtual time, under the seed 1, if a schedule has an op.
func narrow(check record.Check, op string) *Engine {
	e := fakeEngine(0)
	e.referenceKind, e.opts.Plan, e.means = refkind.None, plan.Options{Shards: 3, Replicas: 1, Faults: plan.All}, plan.Means{Virtual: true}
	e.target.Virtual, e.oracle.Virtual = true, true
	e.processors = semaphore.NewWeighted(1)
	e.run = func(_ context.Context, s *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
		run := &record.Run{Complete: true}
		if side.New != nil && s.Engine == plan.Virtual && s.Seed == 1 && strings.Contains(string(marshal(s)), op) {
			run.Violations = append(run.Violations, record.Violated(check, "broken", ""))
			run.Violations[0].Step = len(s.Events)
		}
		return run, nil
	}
	return e
}

// opsOfSeedOne returns two kinds of op in the storm of that seed.
func opsOfSeedOne() (first, other string) {
	for _, ev := range plan.Generate(1, narrow("", "").opts.Plan, plan.Means{Virtual: true}).Events {
		if verb, _, _ := strings.Cut(sim.FormatOp(ev.Op), " "); first == "" {
			first = verb
		} else if !strings.Contains(verb, first) && !strings.Contains(first, verb) {
			other = verb
		}
	}
	return first, other
}

func TestOneRunInVirtualTimeIsTheProof(t *testing.T) {
	op, _ := opsOfSeedOne()
	g := investigate(t, narrow(record.Converges, op))
	text, err := os.ReadFile(g.Path)
	if err != nil || g.Verdict() != verdict.Fail || g.Steps != 1 {
		t.Fatalf("%+v, %v", g, err)
	}
	if got := string(text); !strings.Contains(got, "# in real time: 0 of 3 runs\n") || !strings.Contains(got, " engine=virtual seed=1 ") || strings.Contains(got, "hasty") {
		t.Errorf("want the rate in real time, the clock, the seed and no needless habit:\n%s", got)
	}
}

// Two builds may not run alike under one seed. So a failure that the older has had too must come under other seeds before it is called new.
func TestFailureThatTheReferenceHasShownNeedsOtherSeeds(t *testing.T) {
	op, _ := opsOfSeedOne()
	for _, shown := range []bool{false, true} {
		e := narrow(record.Saved, op)
		if e.referenceKind = refkind.Trusted; shown {
			e.register.Reference.Add(t.Context(), record.Violated(record.Saved, "broken", "").Signature(), "")
		}
		if g := investigateWith(t, e, true); (g.Verdict() == verdict.Fail) == shown {
			t.Errorf("the reference has shown it: %t; %s, %+v", shown, g.Outcome(), g)
		}
	}
}

func TestFailureOfBothBuildsNeedsNoRerun(t *testing.T) {
	e := narrow(record.Saved, "")
	var runs atomic.Int32
	e.referenceKind = refkind.OtherBuild
	e.run = func(context.Context, *sim.Schedule, live.Side, live.Options) (*record.Run, error) {
		runs.Add(1)
		return &record.Run{Complete: true, Violations: []*record.Violation{record.Violated(record.Saved, "broken", "")}}, nil
	}
	if g := investigateWith(t, e, true); g.Verdict() != verdict.Known || runs.Load() != 2 {
		t.Errorf("%d runs: %s, %+v", runs.Load(), g.Outcome(), g)
	}
}

// A broken rule is one bug under any faults. What merely does not converge is another bug under other faults.
func TestWhichSchedulesShowOneBug(t *testing.T) {
	first, other := opsOfSeedOne()
	for check, want := range map[record.Check]int{record.Saved: 1, record.Converges: 2} {
		dir := t.TempDir()
		for _, op := range []string{first, other} {
			bugs, err := tracker.Load(dir)
			if err != nil {
				t.Fatal(err)
			}
			_, found, _ := narrow(check, op).Episode(t.Context(), 1)
			if _, err := triage.New(triage.Options{Dir: t.TempDir(), Bugs: bugs}).Add(t.Context(), found[0]); err != nil {
				t.Fatal(err)
			}
			if err := bugs.Reported(); err != nil {
				t.Fatal(err)
			}
		}
		if files, _ := filepath.Glob(filepath.Join(dir, "*", "*.schedule")); len(files) != want {
			t.Errorf("%s: want %d folders, got %q", check, want, files)
		}
	}
}

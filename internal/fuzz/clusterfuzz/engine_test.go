package clusterfuzz

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/semaphore"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/live"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/plan"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
)

// fakeEngine has a target that fails whenever n3 is upgraded. The oracle does so from its run number oracleFrom on.
func fakeEngine(oracleFrom int) *Engine {
	e := &Engine{opts: Options{Plan: plan.Options{Shards: 3, Replicas: 1, Upgrade: true}}, target: live.Side{New: &live.Server{}}}
	e.room = semaphore.NewWeighted(2)
	e.Replay = func(path string) string { return "replay " + path }
	oracleRuns := make(chan struct{}, oracleFrom)
	e.run = func(_ context.Context, s *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
		run := &record.Run{Complete: true, Events: make([]record.Event, len(s.Events))}
		if side.New == nil {
			select {
			case oracleRuns <- struct{}{}:
				return run, nil
			default:
			}
		}
		if strings.Contains(string(marshal(s)), "upgrade host=n3") {
			run.Violations = append(run.Violations, record.Violated(record.Integrity, "broken", "<b>"))
		}
		return run, nil
	}
	return e
}

func investigate(t *testing.T, e *Engine) *triage.Group {
	t.Helper()
	_, found, err := e.Episode(t.Context(), 1)
	if err != nil || len(found) != 1 {
		t.Fatalf("%d candidates, %v", len(found), err)
	}
	g, err := triage.New(triage.Options{Dir: t.TempDir()}).Add(t.Context(), found[0])
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestFindingIsReducedAndSaved(t *testing.T) {
	g := investigate(t, fakeEngine(100))
	if !g.Learnable() || g.Confirmed != 3 || g.Steps != 1 || g.Replay != "replay "+g.Path {
		t.Errorf("%+v", g)
	}
	for name, want := range map[string]string{"repro.schedule": "upgrade host=n3", "timeline.html": "&lt;b&gt;"} {
		if text, err := os.ReadFile(filepath.Join(g.Dir, name)); !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", name, want, err)
		}
	}
}

func TestOracleIsTheJudge(t *testing.T) {
	if stats, found, err := fakeEngine(0).Episode(t.Context(), 1); err != nil || len(found) > 0 || len(stats.Remarks) == 0 {
		t.Errorf("both fail: %d candidates, remarks %q, %v", len(found), stats.Remarks, err)
	}
	if g := investigate(t, fakeEngine(1)); g.Noise == 0 || g.Learnable() {
		t.Errorf("the oracle fails in the reruns: %+v", g)
	}
}

func TestKnownRaceMustComeAgain(t *testing.T) {
	const race = "the config epoch of a master falls"
	for _, c := range []struct {
		cause           string
		starved         bool
		failures, found int
	}{{race, false, 1, 0}, {race, false, 2, 1}, {race, true, 1, 1}, {"the current epoch falls", false, 1, 1}} {
		e := fakeEngine(0)
		var runs atomic.Int32
		e.run = func(_ context.Context, _ *sim.Schedule, side live.Side, _ live.Options) (*record.Run, error) {
			run := &record.Run{Complete: true}
			if side.New != nil && int(runs.Add(1)) <= c.failures {
				run.Violations = append(run.Violations, record.Violated(record.EpochsRise, c.cause, ""))
			} else if side.New != nil {
				run.Starved = c.starved
			}
			return run, nil
		}
		if stats, found, err := e.Episode(t.Context(), 1); err != nil || len(found) != c.found || len(stats.Remarks) != 1-c.found {
			t.Errorf("%+v: %d candidates, remarks %q, %v", c, len(found), stats.Remarks, err)
		}
	}
}

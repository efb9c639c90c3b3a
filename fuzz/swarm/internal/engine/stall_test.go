package engine

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/internal/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/internal/base/setuptest"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

var stalls = &drive.Violation{Check: drive.Turns, Cause: "a node stalls in virtual time", Waited: true}

// stalling is a build that has the violation of its model in virtual time only, and reports it as a [drive.Pool] does.
type stalling struct{ model }

func (s *stalling) Run(ctx context.Context, t *trace.Trace, o drive.Options) (*drive.Result, error) {
	if !t.Virtual {
		return model(sound).Run(ctx, t, o)
	}
	res, err := s.model.Run(ctx, t, o)
	if res.Complete = res.Violations == nil; res.Complete || o.Only == drive.Turns {
		return res, err
	}
	return &drive.Result{Trace: t.InRealTime(), Replies: len(t.Steps), Stalled: res}, err
}

func stallingEngine(reference, target model, twoBuilds bool) *Engine {
	e := engineOf(sound, sound, twoBuilds)
	e.reference, e.target, e.menu.Clocks = &stalling{reference}, &stalling{target}, draw.OnlyVirtual
	return e
}

func TestWhoseStallCounts(t *testing.T) {
	onZADD := failsOn(stalls, "ZADD")
	for name, row := range map[string]struct {
		reference, target model
		twoBuilds         bool
		exit              int
	}{
		"only the target's":           {sound, onZADD, true, 2},
		"beside one of both builds":   {onZADD, either(onZADD, failsOn(stalls, "HSET")), true, 2},
		"one of both builds":          {onZADD, onZADD, true, 0},
		"only the reference's":        {onZADD, sound, true, 0},
		"one that does not repeat":    {sound, oneIn(1000, onZADD), true, 0},
		"one without the other build": {sound, onZADD, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sum := runCampaign(t, stallingEngine(row.reference, row.target, row.twoBuilds), false, fewEpisodes)
			if sum.ExitCode != row.exit || sum.Outcomes.Has(outcome.VirtualOnly) != (row.exit == 2) {
				t.Errorf("want exit code %d, got %d: %v", row.exit, sum.ExitCode, sum.Outcomes.Steps)
			}
		})
	}
}

func TestStallIsSavedAndAcceptedByItsTrigger(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "baseline.txt")
	setuptest.Write(t, file, "")
	exitOn := func(command string, update bool) int {
		e := stallingEngine(sound, failsOn(stalls, command), true)
		e.env.Baseline = loadBaseline(t, file, update)
		sum := runCampaign(t, e, false, fewEpisodes)
		saved, err := trace.Read(sum.Findings[0].Path)
		if err != nil || !saved.Virtual || len(saved.Steps) != 1 || !saved.Steps[0].Is(command) {
			t.Fatalf("want a trace with %s alone, got %+v, %v", command, saved, err)
		}
		if _, err := e.env.Baseline.WriteFindings(); err != nil {
			t.Fatal(err)
		}
		return sum.ExitCode
	}
	if got := [...]int{exitOn("ZADD", false), exitOn("ZADD", true), exitOn("ZADD", false), exitOn("HSET", false)}; got != [...]int{2, 0, 0, 2} {
		t.Errorf("before, in and after an update, and for another stall: exit codes %v", got)
	}
}

package swarm

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

var stalls = &record.Violation{Check: record.Turns, Cause: "a node stalls in virtual time", Waited: true}

// stalling is a build that has the violation of its model in virtual time, and that of inRealTime otherwise.
type stalling struct{ model, inRealTime model }

func (s *stalling) Run(ctx context.Context, t *trace.Trace, o drive.Options) (*drive.Result, error) {
	if !t.Virtual {
		return s.inRealTime.Run(ctx, t, o)
	}
	res, err := s.model.Run(ctx, t, o)
	res.Complete = res.Violations == nil
	return res, err
}

func (*stalling) Late() []*drive.Result { return nil }

func (*stalling) Close() error { return nil }

func stallingEngine(reference, target model, twoBuilds bool) *Engine {
	e := engineOf(sound, sound, twoBuilds)
	e.reference, e.target, e.menu.Clocks = &stalling{reference, sound}, &stalling{target, sound}, draw.OnlyVirtual
	return e
}

func TestWhoseStallCounts(t *testing.T) {
	longtest.Slow(t)
	onZADD := failsOn(stalls, "ZADD")
	for name, row := range map[string]struct {
		reference, target model
		twoBuilds         bool
		exit              int
		counted           outcome.Outcome
	}{
		"only the target's":              {sound, onZADD, true, 2, outcome.VirtualOnly},
		"beside one of both builds":      {onZADD, either(onZADD, failsOn(stalls, "HSET")), true, 2, outcome.VirtualOnly},
		"one of both builds":             {onZADD, onZADD, true, 0, outcome.Inherited},
		"only the reference's":           {onZADD, sound, true, 0, outcome.Equal},
		"one that does not repeat":       {sound, oneIn(1000, onZADD), true, 0, outcome.Sighted},
		"one of a trusted reference too": {onZADD, onZADD, false, 0, outcome.Undecided},
		"none of a trusted reference":    {sound, onZADD, false, 2, outcome.VirtualOnly},
		"that, if it does not repeat":    {sound, oneIn(1000, onZADD), false, 2, outcome.Unconfirmed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sum := runCampaign(t, stallingEngine(row.reference, row.target, row.twoBuilds), false, fewEpisodes)
			if sum.ExitCode != row.exit || !sum.Outcomes.Has(row.counted) || sum.Outcomes.Has(outcome.VirtualOnly) != (row.counted == outcome.VirtualOnly) {
				t.Errorf("want exit code %d and %s, got %d: %v", row.exit, row.counted, sum.ExitCode, sum.Outcomes.Steps)
			}
		})
	}
}

// A stall passes without the other build, but its trace is kept, and it is no bug.
func TestStallWithoutAReferenceKeepsItsTrace(t *testing.T) {
	t.Parallel()
	e := stallingEngine(sound, failsOn(stalls, "ZADD"), false)
	e.reference = nil
	sum := nightOf(t, t.TempDir(), 1, e, inVirtualTime(traceOf("ZADD k 1 a", "PING")))
	wantNight(t, sum, "0 new, 0 fixed, 0 open", 0)
	if saved, err := trace.Read(sum.Findings[0].Path); err != nil || !saved.Steps[0].Is("ZADD") || sum.Findings[0].Outcome() != outcome.Undecided {
		t.Errorf("%+v, %v", sum.Findings[0], err)
	}
}

func TestHangInRealTimeTakesThePlaceOfAStall(t *testing.T) {
	t.Parallel()
	e := engineOf(nil, sound, false)
	e.target = &stalling{failsOn(stalls, "ZADD"), failsOn(&record.Violation{Check: record.Hang, Cause: "a node does not answer", Waited: true}, "ZADD")}
	sum := nightOf(t, t.TempDir(), 1, e, inVirtualTime(traceOf("ZADD k 1 a")))
	wantNight(t, sum, "1 new, 0 fixed, 0 open", 1)
	if len(sum.Findings) != 1 || sum.Findings[0].Signature != failure.Hang {
		t.Errorf("%+v", sum.Findings)
	}
}

func TestStallHidesNoFailureOfRealTime(t *testing.T) {
	t.Parallel()
	e := engineOf(nil, sound, false)
	e.target = &stalling{failsOn(stalls, "ZADD"), failsOn(differs, "ZADD")}
	wantNight(t, nightOf(t, t.TempDir(), 1, e, inVirtualTime(traceOf("ZADD k 1 a"))), "1 new, 0 fixed, 0 open", 1)
}

func TestStallIsSavedAndAcceptedByItsTrigger(t *testing.T) {
	longtest.Slow(t)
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

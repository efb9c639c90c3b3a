package packets

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/internal/base/setuptest"
	"github.com/slotdiff/slotdiff/internal/fuzz/busgen"
	"github.com/slotdiff/slotdiff/internal/fuzz/fuzztest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func openEngine(t *testing.T, env campaign.Env, lanes int) *Engine {
	t.Helper()
	e, err := Open(t.Context(), env, lanes)
	if err != nil {
		t.Fatal(err)
	}
	return setuptest.CloseAtEnd(t, e)
}

// With Redis on both sides, any finding or wrong prediction is a bug in the fuzzer.
func TestOracleAgreesWithItself(t *testing.T) {
	t.Parallel()
	list := fuzztest.Quirks(t)
	d := oracletest.Redis(t)
	e := openEngine(t, campaign.Env{Oracle: d, Target: d, Quirks: list}, 2)
	var packets [2]uint64
	var messages [2]int
	err := e.onLanes(func(i int, ln *lane) error {
		for n := range fuzztest.Scale(2, 8) {
			ep := busgen.Generate(campaign.EpisodeSeed(uint64(i), n), false, list)
			f, err := ln.run(context.Background(), ep, false)
			if err != nil {
				return err
			}
			if f != nil || ln.cut != "" {
				t.Errorf("lane %d, episode %d: %v, cut short %q", i, n, f, ln.cut)
			}
			packets[i] += ln.sent
			messages[i] += ln.messages
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d packets, %d messages", packets[0]+packets[1], messages[0]+messages[1])
	if packets[0]+packets[1] < 1000 || messages[0]+messages[1] == 0 {
		t.Errorf("%d packets, %d messages", packets, messages)
	}
}

// A crash during the reset is a finding of the run before it.
func TestCrashDuringReset(t *testing.T) {
	t.Parallel()
	d := oracletest.Redis(t)
	e := openEngine(t, campaign.Env{Oracle: d, Target: d}, 1)
	ln := e.lanes[0]
	if f, err := ln.run(t.Context(), busgen.Generate(1, false, nil), false); f != nil || err != nil {
		t.Fatal(f, err)
	}
	if err := ln.prepare(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	_, _ = ln.sides[1].pipeline([]string{"DEBUG", "SEGFAULT"})
	<-ln.sides[1].node.Done()
	if f := ln.cleanUp(7); f == nil || f.kind != triage.TargetCrash || f.op != 7 || ln.clean {
		t.Errorf("%+v, clean %v", f, ln.clean)
	}
	if f, err := ln.run(t.Context(), busgen.Generate(2, false, nil), false); f != nil || err != nil {
		t.Error("after it:", f, err)
	}
}

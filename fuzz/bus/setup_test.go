//go:build slow

package bus

import (
	"errors"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// refusingMeet returns a build that never begins a handshake.
func refusingMeet(d oracle.Driver) oracle.Driver {
	return fuzztest.Configured(d, [2]string{"user", "default on nopass ~* &* +@all -cluster|meet"})
}

// refuseAfterReset runs an episode, and then makes the node of one side fail its next handshake.
func refuseAfterReset(t *testing.T, ln *lane, side int) {
	t.Helper()
	ln.skipsWarmUp = true // the episode has no slots
	if f, err := ln.run(t.Context(), onePing(), false); f != nil || err != nil {
		t.Fatalf("%+v, %v", f, err)
	}
	if reply, err := ln.sides[side].execute([]string{"ACL", "SETUSER", "default", "-cluster|meet"}); err != nil || reply.IsError() {
		t.Fatal(reply, err)
	}
}

func TestJudgeRulesOnAFailedHandshake(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	d := oracletest.Redis(t)
	for name, tc := range map[string]struct {
		always, onlyNew bool
		want            outcomes.Outcome
	}{
		"once, two builds":   {false, true, outcomes.Rare},
		"once, trusted":      {false, false, outcomes.Unconfirmed},
		"always, two builds": {true, true, outcomes.Different},
		"always, trusted":    {true, false, outcomes.Different},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			target := fuzztest.Configured(d)
			e := openEngine(t, campaign.Env{Oracle: d, Target: target, ReferenceKind: refkind.OfLive(tc.onlyNew)}, 1)
			ln := e.lanes[0]
			refuseAfterReset(t, ln, 1)
			if tc.always {
				target = refusingMeet(d)
				ln.sides[1].driver = target
			}
			r := e.compareOn(t.Context(), ln, onePing())
			if r.err != nil || r.candidate == nil || r.Packets != 0 {
				t.Fatalf("the episode gives %+v", r)
			}
			g, err := triage.New(triage.Options{Oracle: d, Target: target, ReferenceKind: refkind.OfLive(tc.onlyNew)}).Add(t.Context(), *r.candidate)
			if err != nil || g.Outcome() != tc.want {
				t.Errorf("want %s, got %+v, %v", tc.want, g, err)
			}
		})
	}
}

// A handshake that the reference fails blames nobody. After a reset it cuts the episode, and on a new node no episode can start.
func TestReferenceFailsTheHandshake(t *testing.T) {
	t.Parallel()
	d := oracletest.Redis(t)
	e := openEngine(t, campaign.Env{Oracle: d, Target: d}, 1)
	ln := e.lanes[0]
	refuseAfterReset(t, ln, 0)
	if r := e.compareOn(t.Context(), ln, onePing()); r.failed || r.Cut != 1 || r.Restarts != 0 {
		t.Errorf("after a reset: %+v", r)
	}
	ln.sides[0].driver = refusingMeet(d)
	if r := e.compareOn(t.Context(), ln, onePing()); !errors.Is(r.err, errNoHandshake) {
		t.Errorf("on a new node: %+v", r)
	}
}

//go:build slow

package bus

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// No run of the case shows the wrong packet. Between two builds it is then rare, so a bug that shows in one packet of a campaign is missed. It does
// not pass if the lane has shown it again, or if a later episode does.
func TestWrongPacketThatItsCaseDoesNotShow(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	const directive = "cluster-announce-tls-port" // the PONG has it
	d := oracletest.Redis(t)
	for name, tc := range map[string]struct {
		stays    bool
		episodes int
		want     outcomes.Outcome
	}{
		"once":            {false, 1, outcomes.Rare},
		"in two episodes": {false, 2, outcomes.Unconfirmed},
		"on its lane":     {true, 1, outcomes.Unconfirmed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := openEngine(t, campaign.Env{Oracle: d, Target: fuzztest.Configured(d, [2]string{directive, "1"}), ReferenceKind: refkind.OtherBuild}, 1)
			ln := e.lanes[0]
			f, err := ln.run(t.Context(), onePing(), false)
			if err != nil || f == nil || f.answers == nil {
				t.Fatalf("%+v, %v", f, err)
			}
			if !tc.stays {
				ln.sides[1].stop()
				ln.sides[1].driver, ln.headerDiff = d, nil
			}
			tri := triage.New(triage.Options{Oracle: d, Target: fuzztest.Configured(d), ReferenceKind: refkind.OtherBuild})
			var g *triage.Finding
			for range tc.episodes {
				c := e.seen.candidate(f.signature(), func(shrink bool) *triage.Candidate {
					c, _ := e.comparedCandidate(t.Context(), ln, onePing(), f, shrink)
					return c
				})
				if g, err = tri.Add(t.Context(), *c); err != nil {
					t.Fatal(err)
				}
			}
			if got := g.Outcome(); got != tc.want {
				t.Errorf("got %s, want %s: %+v", got, tc.want, g)
			}
		})
	}
}

//go:build slow

package bus

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// The node answers again by the time that its health is checked, and no rerun shows the freeze.
func TestFreezeBeyondTheLimitDoesNotPass(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	node := oracletest.Bundled(t)
	const inProbe, inEpisode = "MEET", "*4\r\n$7\r\nCLUSTER\r\n$4\r\nMEET" // the probe also names a bus port
	for name, row := range map[string]struct {
		kind    refkind.Kind
		trigger string
	}{
		"trusted":       {refkind.Trusted, inEpisode},
		"another build": {refkind.OtherBuild, inEpisode},
		"probe":         {refkind.OtherBuild, inProbe},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var freezer fuzztest.Freezer
			failures := register.New()
			reference, target := failures.Reference.Watch(node), failures.Target.Watch(freezer.Build(node))
			freezer.Arm(row.trigger)
			s := scene{episodes: []*busgen.Episode{onePing()}}
			r := s.runCampaign(transport.WithDialer(t.Context(), freezer.Dial), t, row.kind, reference, target)
			if r.ExitCode == outcomes.ExitOK || !failures.Target.Has(hang.Signature()) {
				t.Errorf("exit code %d, want a hang:\n%s", r.ExitCode, r.Report)
			}
		})
	}
}

func TestFreezeInASoloEpisodeIsAHang(t *testing.T) {
	t.Parallel()
	var freezer fuzztest.Freezer
	node, ctx := oracletest.Bundled(t), transport.WithDialer(t.Context(), freezer.Dial)
	e, err := Open(ctx, campaign.Env{Oracle: node, Target: freezer.Build(node)}, 1)
	if err != nil {
		t.Fatal(err)
	}
	setuptest.CloseAtEnd(t, e)
	freezer.Arm("MEET")
	if out, err := e.solos[0].run(ctx, soloInput{met: []int{busgen.ActorP}}); err != nil || out.Check != record.Hang {
		t.Errorf("the episode ends with %q and %v, want a hang", out.Check, err)
	}
}

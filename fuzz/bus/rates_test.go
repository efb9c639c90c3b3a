//go:build slow

package bus

import (
	"context"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/tests/ratetest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Nothing here may listen, so the lanes have no ports for their actors, and the failure is neither reduced nor run as a case with puppets.
func TestErrorRatesOfPackets(t *testing.T) {
	t.Parallel()
	list := fuzztest.Quirks(t)
	steps, _ := busgen.Sweep(bus.Redis, list)
	packet := steps[slices.IndexFunc(steps, func(st busgen.Step) bool { return bus.Check(st.Frame).Rule == bus.RulePublishLengthWraps })]
	input := soloInput{steps: []busgen.Step{{Do: busgen.DoSend, Link: onePing().Ops[1].Link, Frame: packet.Frame}}}
	ratetest.CheckOnServers(t, "", func(ctx context.Context, t *testing.T, s ratetest.Sides) bool {
		e := &Engine{env: campaign.Env{Oracle: s.Reference, Target: s.Target, ReferenceKind: refkind.OtherBuild}, quirks: list, gaps: gaps{dial: transport.DialerIn(ctx)}}
		pool := func(d oracle.Driver) chan *solo {
			lanes := make(chan *solo, 1)
			lanes <- unopenedSolo(d, &e.gaps, nil)
			return lanes
		}
		e.references, e.reducers.pools = pool(s.Reference), map[cause.Kind]chan *solo{causekey.TargetCrash: pool(s.Target)}
		out, err := unopenedSolo(s.Target, &e.gaps, nil).run(ctx, input)
		if err != nil || out.kind() != causekey.TargetCrash {
			t.Fatalf("%+v, %v", out, err)
		}
		ended, end := context.WithCancel(campaign.WithOvertime(ctx))
		end()
		g, err := triage.New(triage.Options{Oracle: s.Reference, Target: s.Target, ReferenceKind: refkind.OtherBuild}).Add(ended, *e.examine(ended, &batch{}, out))
		if err != nil {
			t.Fatal(err)
		}
		return g.Outcome() == outcomes.Different
	})
}

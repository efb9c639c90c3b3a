package packets

import (
	"context"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/internal/base/longtest"
	"github.com/slotdiff/slotdiff/internal/fuzz/busgen"
	"github.com/slotdiff/slotdiff/internal/fuzz/fuzztest"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	outcomes "github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/test/ratetest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func TestErrorRatesOfPackets(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	sound, broken := minimal{fatal: bus.RuleDebugDrop}, minimal{fatal: bus.RulePublishLengthWraps}
	server, err := feature.Probe(t.Context(), sound, nil)
	if err != nil {
		t.Fatal(err)
	}
	list := fuzztest.Quirks(t)
	steps, _ := busgen.Sweep(bus.Redis, list)
	fatal := steps[slices.IndexFunc(steps, func(st busgen.Step) bool { return bus.Check(st.Frame).Rule == broken.fatal })]
	input := trial{steps: []busgen.Step{{Do: busgen.DoSend, Link: onePing().Ops[1].Link, Frame: fatal.Frame}}}
	driver := func(b *ratetest.Build) oracle.Driver {
		return fuzztest.StartWith(sound, func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
			if spec.Name != "survey" && b.Fails() {
				return broken.Start(ctx, spec)
			}
			return sound.Start(ctx, spec)
		})
	}
	ratetest.Check(t, 10, func(t *testing.T, reference, target *ratetest.Build) bool {
		env := campaign.Env{Oracle: driver(reference), Target: driver(target), Server: *server, Quirks: list, OnlyNew: true}
		e, err := OpenGarbage(t.Context(), env, 1)
		if err != nil {
			t.Fatal(err)
		}
		defer e.Close()
		out, err := e.solos[0].run(t.Context(), input)
		if err != nil || out.kind != triage.TargetCrash {
			t.Fatalf("%+v, %v", out, err)
		}
		tri := triage.New(triage.Options{Oracle: env.Oracle, Target: env.Target, Probed: env.Probed(), OnlyNew: true})
		tri.Stop() // the engine's trial has to decide, because a case may miss a race
		g, err := tri.Add(t.Context(), *e.inquire(t.Context(), &batch{}, out))
		if err != nil {
			t.Fatal(err)
		}
		return g.Outcome() == outcomes.Different
	})
}

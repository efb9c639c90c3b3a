package busgen

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func TestEqualSeedsGiveEqualBytes(t *testing.T) {
	for seed := range fuzztest.Scale(6, 30) {
		one, two := Generate(seed, seed%5 == 0, nil), Generate(seed, seed%5 == 0, nil)
		if one.Digest() != two.Digest() {
			t.Errorf("seed %d: two runs make different episodes", seed)
		}
		if one.Digest() == Generate(seed+1000, false, nil).Digest() {
			t.Errorf("seeds %d and %d make one episode", seed, seed+1000)
		}
		if one.Packets() < 3 {
			t.Errorf("seed %d: only %d packets", seed, one.Packets())
		}
	}
}

// A fence that makes the node close another link of the flood is held back, because that link may or may not have been read.
func TestFenceThatEndsALinkOfTheFlood(t *testing.T) {
	out, out2 := Link{ActorQ, Out}, Link{ActorQ, Out2}
	old := (&bus.Packet{Header: Template(ActorQ)}).Seal()
	old.Ver = 2 // such packets are counted and do nothing
	flood := func(l Link) *Op { return &Op{Link: l, Flood: true, Frame: old.Append(nil)} }
	for _, tc := range []struct {
		links []Link
		bound Link // the link on which the node already knows Q
		want  bool
	}{
		{[]Link{out2, out}, out2, true}, // the fence on out makes that Q's link, and out2 is closed
		{[]Link{out2, out}, out, false}, // out2 is fenced behind out, and closes nothing that is still to be read
		{[]Link{out2}, out2, false},
	} {
		c := newScheduler([]int{ActorP, ActorQ}, new(guard.Progress))
		c.perform(&Op{Do: DoDial, Link: out})
		c.perform(&Op{Do: DoDial, Link: out2})
		c.perform(&Op{Link: tc.bound, Frame: AppendFence(nil, tc.bound, nil)})
		c.fenced()
		for _, l := range tc.links {
			c.perform(flood(l))
		}
		if got := slices.Contains(c.fenced().unsafe, cutShort); got != tc.want {
			t.Errorf("%v after %s: %v", tc.links, tc.bound, got)
		}
	}
}

// After rollbacks, the script equals the one built from the kept ops alone.
func TestSavepointsChangeNothing(t *testing.T) {
	held := uint64(0)
	for seed := range fuzztest.Scale(12, 40) {
		e := Generate(seed, seed%2 == 0, nil)
		again := *e
		again.done = nil
		got, want := e.Script().Steps, again.Script().Steps
		if len(got) != len(want) {
			t.Fatalf("seed %d: the script has %d steps, that of its ops %d", seed, len(got), len(want))
		}
		for i := range got {
			got[i].Op, want[i].Op = 0, 0 // a fence may belong to the op before or after it
			if !reflect.DeepEqual(got[i], want[i]) {
				t.Fatalf("seed %d, step %d: %+v, not %+v", seed, i, got[i], want[i])
			}
		}
		if got, want := e.Script().Open, again.Script().Open; got != want {
			t.Errorf("seed %d: open links are %v, not %v", seed, got, want)
		}
		for _, n := range e.Held {
			held += n
		}
	}
	if held < 100 {
		t.Errorf("only %d ops were discarded", held)
	}
}

func TestGenerateReachesMuch(t *testing.T) {
	longtest.Slow(t)
	tokens, held, packets := map[string]bool{}, map[string]uint64{}, uint64(0)
	seeds := fuzztest.Scale(50, 200)
	for seed := range seeds {
		e := Generate(seed, false, nil)
		packets += e.Packets()
		maps.Copy(tokens, e.Tokens)
		for k, n := range e.Held {
			held[k] += n
		}
	}
	t.Logf("%d packets, %d tokens, held %v", packets, len(tokens), held)
	for typ := range bus.Type(bus.TypeCount + 1) {
		for _, action := range []bus.Action{bus.Accept, bus.Ignore} {
			if k := "packet:" + TypeToken(typ) + ":" + action.String(); !tokens[k] {
				t.Errorf("not reached: %s", k)
			}
		}
	}
	if packets < 250*seeds || uint64(len(tokens)) < fuzztest.Scale(300, 400) || len(held) < 10 {
		t.Errorf("%d packets, %d tokens, %d reasons to hold back", packets, len(tokens), len(held))
	}
}

func BenchmarkGenerate(b *testing.B) {
	var packets uint64
	seed := uint64(0)
	for b.Loop() {
		packets += Generate(seed, false, nil).Packets()
		seed++
	}
	b.ReportMetric(float64(packets)/b.Elapsed().Seconds(), "packets/s")
}

// Redis shows an announced port 0 unchanged, which breaks an invariant on both sides.
func TestPortZeroIsNotCompared(t *testing.T) {
	c, l := newScheduler([]int{ActorP}, new(guard.Progress)), Link{ActorP, Out}
	c.perform(&Op{Do: DoDial, Link: l})
	frame := AppendFence(nil, l, nil)
	bus.View(frame).SetCPort(0)
	if eff := c.perform(&Op{Do: DoSend, Link: l, Frame: frame}); !slices.Contains(eff.unsafe, twin.PortZero) {
		t.Errorf("it breaks %v", eff.unsafe)
	}
}

// An actor does not keep a header that was held back, or its later packets would be held back too.
func TestLittleIsHeldBack(t *testing.T) {
	known := fuzztest.Quirks(t)
	var sent, held uint64
	for seed := range uint64(16) {
		e := Generate(seed, false, known)
		for _, st := range e.Script().Steps {
			sent += st.Packets()
		}
		for _, n := range e.Held {
			held += n
		}
	}
	if held == 0 || held*20 > sent+held {
		t.Errorf("%d packets are sent, and %d held back", sent, held)
	}
}

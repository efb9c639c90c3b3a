package policy

import (
	"math"
	"slices"
	"testing"

	fuzz "github.com/google/gofuzz"
)

// contractLoss is the matrix of FR-P2C-007, by state and action.
var contractLoss = [3][3]float64{{0, 1, 7}, {8, 2, 4}, {10, 8, 1}}

// seen makes random sets of evidence.
func seen(f *fuzz.Fuzzer) (list []Evidence) {
	var pick [kinds]bool
	f.Fuzz(&pick)
	for k, in := range pick {
		if in {
			list = append(list, Evidence(k))
		}
	}
	return list
}

// The chosen action has the least expected loss, and a tie goes to the more cautious one.
func TestLeastExpectedLoss(t *testing.T) {
	f := fuzz.NewWithSeed(1)
	chosen := map[Action]int{}
	check := func(b Belief) {
		t.Helper()
		got := b.Choose()
		chosen[got]++
		var loss [3]float64
		for a := range loss {
			for s, p := range b {
				loss[a] += p * contractLoss[s][a]
			}
		}
		for a, l := range loss {
			if l < loss[got] || l == loss[got] && Action(a) > got {
				t.Fatalf("%v chooses %s: the expected losses are %v", b, got, loss)
			}
		}
	}
	for range 2000 {
		check(Posterior(seen(f)...))
		var odds [3]uint16
		f.Fuzz(&odds)
		sum := float64(odds[0]) + float64(odds[1]) + float64(odds[2])
		check(Belief{float64(odds[0]) / sum, float64(odds[1]) / sum, float64(odds[2]) / sum})
	}
	for _, b := range []Belief{{1, 0, 0}, {0, 1, 0}, {0, 0, 1}, {0, 7. / 9, 2. / 9}} {
		check(b)
	}
	for a := range actions {
		if chosen[a] == 0 {
			t.Errorf("%s is never chosen", a)
		}
	}
	if Posterior() != Prior || Prior.Choose() != A0 {
		t.Error("an input with nothing odd in it is not let alone")
	}
}

// An anomaly that leaves slots where they are makes S1 more likely, and a drift of slots, routes or roles makes S2 more likely, whatever else
// was seen.
func TestPosteriorMoves(t *testing.T) {
	speaksFor := map[Evidence]State{
		ParserAnomaly: S1, MetadataAnomaly: S1, ResourceAnomaly: S1,
		IdentityDrift: S2, SlotOwnerDrift: S2, FailoverDrift: S2, CrossSlotDrift: S2, RedirectDrift: S2,
	}
	f := fuzz.NewWithSeed(2)
	for range 2000 {
		before := seen(f)
		b := Posterior(before...)
		if sum := b[S0] + b[S1] + b[S2]; math.Abs(sum-1) > 1e-9 {
			t.Fatalf("%v: %v adds up to %g", before, b, sum)
		}
		for _, e := range Kinds() {
			after := Posterior(append(slices.Clone(before), e)...)
			s := speaksFor[e]
			if slices.Contains(before, e) {
				if after != b {
					t.Fatalf("%v counts twice", e)
				}
			} else if after[s] <= b[s] && b[s] < 1-1e-9 {
				t.Fatalf("%v after %v: P(%s) goes from %g to %g", e, before, s, b[s], after[s])
			}
		}
		shuffled := slices.Clone(before)
		slices.Reverse(shuffled)
		if c := Posterior(shuffled...); math.Abs(c[S2]-b[S2]) > 1e-9 {
			t.Fatalf("%v: the order counts", before)
		}
	}
	for e, s := range speaksFor {
		if b := Posterior(e); b[s] < 0.5 {
			t.Errorf("%v alone: P(%s) is %g", e, s, b[s])
		}
	}
}

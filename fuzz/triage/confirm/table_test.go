package confirm

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

func allSituations() (all []Situation) {
	for in := range inputs {
		for _, reference := range []refkind.Kind{refkind.None, refkind.Recorded, refkind.Trusted, refkind.OtherBuild} {
			for clock := range clocks {
				for class := range classes {
					all = append(all, Situation{in, reference, clock, class})
				}
			}
		}
	}
	return all
}

func TestEverySituationHasOneRow(t *testing.T) {
	for _, s := range allSituations() {
		var rows []int
		for i, r := range table {
			if r.covers(s) {
				rows = append(rows, i)
			}
		}
		if len(rows) != 1 {
			t.Errorf("%+v is in the rows %v, want exactly one", s, rows)
		}
	}
}

func TestPlansAreConsistent(t *testing.T) {
	for _, s := range allSituations() {
		p, inRealTime := s.Plan(), s
		inRealTime.Clock = Real
		switch {
		case (p.Reruns == Nobody) != (p.Test == AsSeen):
			t.Errorf("%+v: the test %q does not go with reruns by %s", s, p.Test, p.Reruns)
		case p.Test == Rates && p.Reruns != Both:
			t.Errorf("%+v: rates need reruns of both sides", s)
		case p.Thorough && !p.Controls:
			t.Errorf("%+v: only controls can be thorough", s)
		case p.RatesInDoubt && inRealTime.Plan().Test != Rates:
			t.Errorf("%+v: a doubt leads to a plan that compares no rates", s)
		case p.SharedRunSettles && s.Reference == refkind.OtherBuild:
			t.Errorf("%+v: one failure of the other build would excuse a higher rate", s)
		}
	}
}

func TestPolicy(t *testing.T) {
	const times = 4
	for _, tc := range []struct {
		plan Plan
		want judge.Policy
	}{
		{Plan{}, judge.Policy{Round: 1}},
		{Plan{Test: OneHit}, judge.Policy{Round: 1, Limit: times}},
		{Plan{Test: OneHit, Limit: 8}, judge.Policy{Round: 1, Limit: 8}},
		{Plan{Test: Rounds, Thorough: true}, judge.Policy{Round: times, Limit: 3 * times, Thorough: true}},
		{Plan{Test: Rounds, Round: 2}, judge.Policy{Round: 2, Limit: 6}},
		{Plan{Test: Rates, Sights: true}, judge.Policy{Sequential: true, Round: times, Limit: 300, Sights: true}},
	} {
		if got := tc.plan.Policy(times); got != tc.want {
			t.Errorf("%+v: got %+v, want %+v", tc.plan, got, tc.want)
		}
	}
}

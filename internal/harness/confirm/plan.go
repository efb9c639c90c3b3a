package confirm

import (
	"cmp"

	"github.com/slotdiff/slotdiff/internal/harness/judge"
)

// Plan says how triage confirms a failure. The zero value runs nothing.
type Plan struct {
	// Reruns says who runs the input again, and Test what confirms the failure.
	Reruns Sides
	Test   Test
	// Round is the number of reruns before the first ruling. Zero means the number that the campaign has chosen.
	Round int
	// Limit is the most reruns. Zero leaves it to the test.
	Limit int

	// Controls lets the judge run the side that is not accused alone. Thorough gives that side all its runs, even if every rerun is a hit.
	Controls, Thorough bool
	// SoloRuns adds a run of the reference alone to a rerun in which it may have been stopped before its own failure could show.
	SoloRuns bool
	// Reseeds gives each rerun another seed. Under one seed, either side may be unlucky in every run.
	Reseeds bool
	// Sights is [judge.Policy].Sights.
	Sights bool
	// SharedRunSettles says that a failure needs no rerun if the other side has had it in the same run.
	SharedRunSettles bool
	// RechecksMissed gives a failure that no rerun has shown the plan of a [RuledCase] too, if the target is known to have had it.
	RechecksMissed bool
	// OneHitIfLong makes the reruns of a long input end with the first hit, because more would only repeat it. Its reduction gets its own trial.
	OneHitIfLong bool
	// RealTimeFirst runs the input once in real time. If a server hangs there, that hang takes the place of the failure.
	RealTimeFirst bool
	// RatesInDoubt says that the plan for real time follows, unless the runs show clearly that the failure is new, or that it is old.
	RatesInDoubt bool
}

// Sides says who reruns an input. An input without a reference always runs on the target alone.
type Sides int

// The sides.
const (
	Nobody Sides = iota
	Target
	Reference
	ReferenceThenBoth // both sides run only if the reference does not fail alone
	Both              // the sides run at the same time, under the same load
)

func (s Sides) String() string {
	return [...]string{Nobody: "nobody", Target: "target", Reference: "reference", ReferenceThenBoth: "reference, then both", Both: "both"}[s]
}

// Test says what confirms a failure.
type Test int

// The tests.
const (
	AsSeen Test = iota // the run that has shown the failure counts, unless a control excuses it
	OneHit             // one rerun must show it again; see [judge.Retrying]
	Rounds             // the reference is right by definition; see [judge.InRounds] and [judge.Reproduces]
	Rates              // the target must show it more often than the reference; see [judge.ComparingRates]
)

func (t Test) String() string {
	return [...]string{AsSeen: "as seen", OneHit: "one hit", Rounds: "rounds", Rates: "rates"}[t]
}

// NeedsRuns reports whether the plan runs anything.
func (p Plan) NeedsRuns() bool { return p.Reruns != Nobody || p.Controls }

// Policy returns the judge's part of the plan. times is the size of a round, unless the plan has its own.
func (p Plan) Policy(times int) (policy judge.Policy) {
	switch round := cmp.Or(p.Round, times); p.Test {
	case AsSeen:
		policy = judge.Retrying(0)
	case OneHit:
		policy = judge.Retrying(times)
	case Rounds:
		policy = judge.InRounds(round)
	case Rates:
		policy = judge.ComparingRates(round)
	}
	policy.Limit, policy.Thorough, policy.Sights = cmp.Or(p.Limit, policy.Limit), p.Thorough, p.Sights
	return policy
}

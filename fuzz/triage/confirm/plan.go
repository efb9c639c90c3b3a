package confirm

import (
	"cmp"

	"github.com/slotdiff/slotdiff/harness/judge"
)

// Plan says how triage confirms a failure. The zero value runs nothing.
type Plan struct {
	// Reruns says which sides run the input again. Test says what confirms the failure.
	Reruns Sides
	Test   Test
	// Round is the number of reruns before the first ruling. Zero means the number that the campaign has chosen.
	Round int
	// Limit is the greatest number of reruns. Zero means the default of Test.
	Limit int

	// Controls lets the judge run the input alone on the other side, the one that has not failed. Thorough makes that side do the full number of
	// such runs, even if every rerun of the failing side has shown the failure.
	Controls, Thorough bool
	// SoloRuns adds a run of the reference alone after a rerun of both sides that may have ended before the reference could fail too.
	SoloRuns bool
	// Reseeds gives each rerun another seed. Under one seed, either side may be unlucky in every run.
	Reseeds bool
	// Sights lets a failure pass if it reproduces too rarely to tell two builds apart; see [judge.Policy].Sights.
	Sights bool
	// SharedRunSettles says that a failure needs no rerun if both sides have had it in the same run.
	SharedRunSettles bool
	// RechecksMissed applies if the target is known to have had a failure, but no rerun has shown it. The case then gets a second trial, under the
	// plan for a [RuledCase], which only asks whether the failure reproduces.
	RechecksMissed bool
	// OneHitIfLong ends the reruns of a long input as soon as one shows the failure, because more reruns would only repeat the same run. The reduced
	// input gets a trial of its own.
	OneHitIfLong bool
	// RealTimeFirst runs the input once in real time. If a server hangs there, that hang takes the place of the failure.
	RealTimeFirst bool
	// RatesInDoubt adds a second trial, with the plan for real time, which compares how often each build fails. It is skipped if this plan's runs
	// show clearly whether the failure is new or old.
	RatesInDoubt bool
}

// Sides says which servers rerun an input. Without a reference, an input always runs on the target alone.
type Sides int

// The values of [Sides].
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

// The values of [Test].
const (
	AsSeen Test = iota // the first sighting counts, unless a run of the other side excuses it
	OneHit             // one rerun must show the failure again; see [judge.Retrying]
	Rounds             // the reference is right by definition; see [judge.InRounds] and [judge.Reproduces]
	Rates              // the target must fail more often than the reference; see [judge.ComparingRates]
)

func (t Test) String() string {
	return [...]string{AsSeen: "as seen", OneHit: "one hit", Rounds: "rounds", Rates: "rates"}[t]
}

// NeedsRuns reports whether the plan runs anything.
func (p Plan) NeedsRuns() bool { return p.Reruns != Nobody || p.Controls }

// Policy returns the part of the plan that the judge applies. The argument times is the number of reruns in a round, unless the plan sets Round.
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

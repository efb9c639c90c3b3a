package judge

import (
	"fmt"
	"math"
)

// Two builds get the same number of reruns, in rounds. After each round, Fisher's exact test asks whether the side that first went wrong shows the
// problem more often than the other. The first run is left out, because it was picked for its difference. TestErrorRates bounds both errors.
const (
	// levelAlone is the significance level for a problem that the other build has never shown. It is reached if the problem shows in six of six
	// reruns, or in nine of any number.
	levelAlone = 0.002
	// levelShared is the significance level for a problem that the other build shows too. It is stricter, because a run has many such places, and
	// most of them are noise.
	levelShared = 0.0001

	// A difference is given up if it has not reproduced in LoneReruns reruns, or only once in manyReruns. A crash or a broken invariant gets
	// manyReruns reruns to reproduce. Everything else is sampled until the test decides, up to maxReruns.
	LoneReruns = 24
	manyReruns = 60
	maxReruns  = 300
	// laterRound is the size of a round after the first ones: the fewest reruns that can reach levelAlone.
	laterRound = 6

	// A problem that both builds show is costly to sample, and is mostly noise. So reruns go on only while the side that first went wrong shows it
	// more than lead times as often as the other side. If it shows the problem in every run, a factor of leadIfAlways is enough, because the other
	// side's first runs may have been unlucky.
	lead         = 3
	leadIfAlways = 1.5
)

// compareBuilds is [Rule] for two builds. It tests each [symptom], such as each wrong field of an answer, and the most serious ruling decides.
func (t *Table) compareBuilds(p Policy) (tally Tally, more Request) {
	runs, undecided := len(t.Reruns), false
	for _, s := range t.symptoms() {
		pooled := s.plus(t.ByInput)
		ruling, open := t.test(pooled, p)
		undecided = undecided || open
		if ruling.Outweighs(tally.Ruling) || ruling == tally.Ruling && s.hits > tally.Hits {
			tally = Tally{Ruling: ruling, Rates: t.rates(pooled), Runs: runs, Hits: s.hits, Shared: s.shared + s.sharedAtFirst, Noise: s.noise}
		}
	}
	switch {
	case !undecided || tally.Ruling == Confirmed || runs >= p.Limit:
	case runs == 0:
		more.Reruns = p.Round
	case runs < roundSize:
		more.Reruns = roundSize - runs
	default:
		more.Reruns = laterRound - runs%laterRound
	}
	return tally, more
}

// test rules on one trait of a problem, such as a crash or a wrong field, and reports whether more reruns could change the ruling.
func (t *Table) test(s symptom, p Policy) (_ Ruling, open bool) {
	runs, blame := len(t.Reruns), Confirmed
	if t.OfReference {
		blame = Fixed
	}
	if s.shared+s.sharedAtFirst+s.noise > 0 {
		return t.testShared(s)
	}
	switch {
	case fisher(s.hits, 0, s.of) <= levelAlone && t.obstructed():
		return Unconfirmed, false
	case fisher(s.hits, 0, s.of) <= levelAlone:
		return blame, false
	case s.of < roundSize: // reruns that end before the step do not count, so go on
		return Unconfirmed, runs < LoneReruns
	case t.OfReference && s.hits > 0: // no exit code depends on a failure of the reference, so it needs no test
		return Fixed, runs < LoneReruns
	case t.OfReference:
		return Rare, false
	case t.Class != Difference && !p.Sights:
		return Unconfirmed, s.hits > 0 || runs < manyReruns
	case s.hits == 0:
		return Rare, runs < LoneReruns
	case s.hits == 1:
		return Rare, runs < manyReruns
	}
	return Unconfirmed, true
}

// testShared rules on a trait of a problem, such as a crash or a wrong field, that both builds show. It asks for more reruns only while the side
// that first went wrong shows that trait far more often.
func (t *Table) testShared(s symptom) (_ Ruling, open bool) {
	excuse := Noise
	if seen, _ := t.sides(t.Seen); seen.Failure != "" {
		if excuse = Inherited; t.OfReference || s.corrupts {
			return excuse, false
		}
	}
	switch {
	case len(t.Reruns) == 0:
		return excuse, true
	case t.MustReturn && excuse == Inherited && s.hits+s.shared == 0:
		return Rare, false
	case fisher(s.hits, s.shared, s.of) <= levelShared:
		return Confirmed, false
	}
	return excuse, s.farAhead()
}

// obstructed reports whether something else has stopped the reference in most reruns, before the end of the input. The reference may then have the
// failure too, unseen. Only a reduction can remove the part of the input that stops the reference.
func (t *Table) obstructed() bool {
	unfinished := 0
	for _, run := range t.Reruns {
		if run.Reference.Unfinished {
			unfinished++
		}
	}
	return !t.Reduced && isMost(unfinished, len(t.Reruns))
}

// fisher returns the p-value of Fisher's exact test, one-sided: the chance that, of two equal sides with n runs each, a given one gets a or more of
// their a+b hits.
func fisher(a, b, n int) (p float64) {
	logFactorial := func(k int) float64 {
		v, _ := math.Lgamma(float64(k + 1))
		return v
	}
	logChoose := func(n, k int) float64 { return logFactorial(n) - logFactorial(k) - logFactorial(n-k) }
	for k := a; k <= min(n, a+b); k++ {
		p += math.Exp(logChoose(n, k) + logChoose(n, a+b-k) - logChoose(2*n, a+b))
	}
	return p
}

// rates says how often each build has shown s, for [Tally].Rates. For each side, it counts only the runs that got far enough to show it.
func (t *Table) rates(s symptom) string {
	hits, runs := [2]int{s.hits + 1, s.shared + s.sharedAtFirst}, [2]int{s.of + 1, s.of + 1}
	target, reference := 0, 1
	if t.OfReference {
		target, reference = reference, target
	}
	for _, run := range t.all() {
		if run.Target.Unfinished {
			runs[target]--
		}
		if run.Reference.Unfinished {
			runs[reference]--
		}
	}
	for side := range runs { // a crash with another signature ends a run early, and may still count as a hit
		runs[side] = max(runs[side], hits[side])
	}
	text := fmt.Sprintf("in %d of %d runs of the target", hits[target], runs[target])
	if runs[reference] == 0 {
		return text + ", and the reference has not completed the input"
	}
	return fmt.Sprintf("%s, and %d of %d of the reference", text, hits[reference], runs[reference])
}

// farAhead reports whether the side that first went wrong shows a problem so much more often than the other side that further reruns may yet prove
// a difference.
func (s symptom) farAhead() bool {
	always := s.hits == s.of && s.hits > 0
	if always && float64(s.hits) >= leadIfAlways*float64(s.shared) {
		return true
	}
	return s.hits >= roundSize && s.hits > lead*s.shared
}

// isMost reports whether a part is more than half.
func isMost(part, all int) bool {
	return 2*part > all
}

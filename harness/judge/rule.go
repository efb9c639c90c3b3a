package judge

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
)

// Ruling is the judge's decision on one failure or difference.
type Ruling string

// The rulings, the most serious first.
const (
	Confirmed   Ruling = "new"         // only the target shows the problem, or shows it clearly more often
	Unconfirmed Ruling = "unconfirmed" // the target is neither blamed nor excused; this never counts as a pass
	Rare        Ruling = "rare"        // the problem reproduces too rarely to tell the sides apart
	Noise       Ruling = "noise"       // the reference varies in the same way
	Inherited   Ruling = "inherited"   // both sides fail on the input in the same way
	Fixed       Ruling = "fixed"       // only the reference fails, or fails clearly more often
)

// Outweighs reports whether a ruling is more serious than another, which may be empty.
func (r Ruling) Outweighs(other Ruling) bool {
	rising := []Ruling{Fixed, Inherited, Noise, Rare, Unconfirmed, Confirmed}
	return slices.Index(rising, r) > slices.Index(rising, other)
}

// Policy says how often an input is rerun, and what counts as proof. Below, an authority is a reference that is right by definition, unlike one of
// two builds.
type Policy struct {
	// Sequential reruns both builds, and decides with a sequential statistical test whether the target fails more often than the reference.
	// Otherwise the reference is right by definition, and the target is only retried.
	Sequential bool `json:"two_builds,omitempty"`
	// Round is the number of reruns before the first ruling, and Limit the maximum in total.
	Round int `json:"round"`
	Limit int `json:"limit"`
	// Thorough runs a trusted reference alone for the full number of times ([maxControls]), even if the target gives the same answer in every
	// rerun.
	Thorough bool `json:"thorough,omitempty"`
	// Sights lets a failure pass if it reproduces too rarely to tell two builds apart. It is meant for a search that runs only on the target, such as
	// the swarm. There, even a rare race that both builds have is seen on the target alone.
	Sights bool `json:"sights,omitempty"`
}

const (
	// roundSize is how many runs a round usually has: the fewest that distinguish always, mostly and seldom.
	roundSize = 3
	// authorityRounds limits the rounds of reruns against a reference that is right by definition. Three rounds are nine runs, of which OftenEnough
	// is a majority.
	authorityRounds = 3
	// OftenEnough is the number of reruns that must reproduce a difference from a trusted or recorded reference, unless all of them do.
	OftenEnough = 5
	// maxControls is how often a trusted reference runs alone at most in one trial. A behavior that it shows in one run of five then stays unseen
	// in under 1 % of trials.
	maxControls = 21
)

// Retrying is the policy that reruns an input one run at a time, until the problem shows again or n reruns are done.
func Retrying(n int) Policy { return Policy{Round: 1, Limit: n} }

// InRounds is the policy that gives an input up to three rounds of reruns against a reference that is right by definition.
func InRounds(round int) Policy { return Policy{Round: round, Limit: authorityRounds * round} }

// ComparingRates is the policy for two builds: it reruns both in rounds, until a test shows whether one has the problem more often. round is the
// size of the first round.
func ComparingRates(round int) Policy {
	return Policy{Sequential: true, Round: round, Limit: maxReruns}
}

// Request is how many more runs a ruling needs: reruns, and runs of the other side alone. It is zero if the ruling is final.
type Request struct{ Reruns, Controls int }

// Tally is a ruling with the counts that it rests on.
type Tally struct {
	Ruling Ruling `json:"ruling"`
	// Rates says how often each of two builds has shown the problem, the first run included: "in 7 of 7 runs of the target, and 0 of 7 of the
	// reference".
	Rates string `json:"rates,omitempty"`
	// Runs counts the reruns, and Hits the reruns in which the side that first went wrong showed the problem again.
	Runs int `json:"reruns"`
	Hits int `json:"hits"`
	// Controls counts the runs of the other side alone, which is usually the reference. Shared counts the runs of any kind in which that side
	// showed the problem too.
	Controls int `json:"controls,omitempty"`
	Shared   int `json:"shared,omitempty"`
	// Noise counts the answers of the reference that differ from its own first answer. It is zero unless that variation explains the target's answer.
	Noise int `json:"noise,omitempty"`
	// OutOfTime is set if sampling ended before the ruling was clear: the time ran out, or another trial settled the matter.
	OutOfTime bool `json:"out_of_time,omitempty"`
	// Returned is set if an earlier campaign could not confirm the failure, and it is confirmed now because it has shown again. See
	// [Trial.ForCollection].
	Returned bool `json:"returned,omitempty"`
}

// Rule returns the ruling on the samples so far, and requests the samples that could still change it. It runs nothing and changes nothing.
func Rule(t Table, p Policy) (tally Tally, more Request) {
	switch {
	case t.Duty == Released, t.Duty == BearBreakpoints:
		return Tally{Ruling: Inherited}, Request{}
	case t.Number:
		tally, more = t.compareCounts()
	case p.Sequential:
		tally, more = t.compareBuilds(p)
	default:
		tally, more = t.askAuthority(p)
	}
	tally, more = t.bySignature(p, tally, more)
	if tally.Ruling == Confirmed && t.mayBeTheMachines(p, tally) {
		tally.Ruling = Unconfirmed
	}
	if t.Closed && more != (Request{}) {
		tally.OutOfTime, more = true, Request{}
	}
	return tally, more
}

// Reproduces reports whether a problem of class c is confirmed if it has shown in hits of runs reruns, against a reference that is right by
// definition. A failure needs one hit. A [Difference] needs a hit in every run, or [OftenEnough] hits.
func Reproduces(c Class, hits, runs int) bool {
	if hits == 0 {
		return false
	}
	if c != Difference {
		return true
	}
	return hits == runs || hits >= OftenEnough
}

// askAuthority is [Rule] for a reference that is right by definition. The target is excused for whatever that reference shows even once.
func (t *Table) askAuthority(p Policy) (tally Tally, more Request) {
	s := t.failureSymptom()
	tally = Tally{Runs: len(t.Reruns), Hits: s.hits, Controls: len(t.Controls), Shared: s.shared + s.sharedAtFirst}
	seen, _ := t.sides(t.Seen)
	if seen.Failure == "" {
		tally.Noise = t.explainedNoise()
	}
	proved := p.Limit == 0 || Reproduces(t.Class, tally.Hits, tally.Runs)
	switch {
	case t.needsFullRound(p, tally):
		more.Reruns = roundSize - tally.Runs
	case proved, tally.Runs >= p.Limit:
	case t.deservesRound(p, tally):
		more.Reruns = p.Round
	}
	switch {
	case t.MustReturn && !proved && tally.Hits == 0:
		tally.Ruling = Unconfirmed
		return tally, more
	case tally.Shared > 0:
		tally.Ruling = Inherited
		return tally, Request{}
	case tally.Noise > 0:
		tally.Ruling = Noise
		return tally, Request{}
	case t.HasControl && seen.Failure != "" && tally.Controls == 0: // ask the other side first, so that a failure that both have costs only one run
		more = Request{Controls: 1}
	case t.HasControl && more.Reruns == 0 && tally.Controls < t.controlsNeeded(tally, p):
		more.Controls = roundSize - tally.Controls%roundSize
	}
	switch tally.Ruling = Unconfirmed; {
	case t.OfReference && tally.Controls > 0:
		tally.Ruling = Fixed
	case t.OfReference:
	case t.Class == Fatal || proved && more == Request{}:
		tally.Ruling = Confirmed
	}
	return tally, more
}

// controlsNeeded returns how often the other side must run alone in a trial. A problem that is intermittent on one side may be as rare on the
// other. The layout of a process decides whether a memory error shows, and a reference that varies needs more runs to show all that it may answer.
func (t *Table) controlsNeeded(tally Tally, p Policy) int {
	switch {
	case t.OfReference:
	case p.Thorough || tally.Hits < tally.Runs:
		return maxControls
	case t.Seen.Target.Failure.OfMemory() || noise.Varies(t.referenceAnswers(false)):
		return authorityRounds * roundSize
	}
	return roundSize
}

// explainedNoise counts the answers of a trusted reference that differ from its own first answer, for [Tally].Noise. It is zero unless that
// variation explains the target's answer in every run that differs.
func (t *Table) explainedNoise() int {
	all, plain, hits := t.referenceAnswers(true), t.referenceAnswers(false), 0
	for _, s := range t.all() {
		if got := s.Target.Answer; s.Hit {
			if hits++; !among(all, got) && (t.Exact || !noise.Explains(plain, got)) {
				return 0
			}
		}
	}
	return min(hits, 1) * changes(all)
}

// needsFullRound reports whether a trial that retries one run at a time must complete a round of three, although the problem has already
// reproduced. How often the other side must run alone depends on whether the problem reproduces always or only sometimes, and one rerun does not
// show which.
func (t *Table) needsFullRound(p Policy, tally Tally) bool {
	retriesSingly := p.Limit > 0 && p.Round == 1
	reproducedEarly := tally.Hits > 0 && tally.Runs < roundSize
	return t.HasControl && retriesSingly && reproducedEarly
}

// deservesRound reports whether an unconfirmed problem gets more reruns. After a whole round in which it has not shown, only a broken invariant
// does.
func (t *Table) deservesRound(p Policy, tally Tally) bool {
	missedWholeRound := tally.Runs > 0 && tally.Hits == 0 && p.Round != 1
	return !missedWholeRound || t.Class == Broken
}

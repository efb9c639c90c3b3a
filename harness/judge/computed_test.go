//go:build slow

package judge_test

import (
	"math"
	"testing"

	"github.com/slotdiff/slotdiff/harness/judge"
)

// counts says in how many of some reruns each build has shown a fault. The ruling on a crash or on one wrong answer depends only on that.
type counts struct{ runs, reference, target int }

// decision is what [judge.Rule] says to some counts.
type decision struct {
	ruling judge.Ruling
	more   int
}

// decisionTree has the decisions after one first run.
type decisionTree struct {
	first  judge.Observation
	policy judge.Policy
	run    fault
	known  map[counts]decision
}

func (d *decisionTree) at(c counts) decision {
	if _, ok := d.known[c]; !ok {
		table := judge.Table{Observation: d.first}
		for i := range c.runs {
			table.Reruns = append(table.Reruns, d.run(nil, c.runs-i <= c.reference, i < c.target))
		}
		tally, more := judge.Rule(table, d.policy)
		d.known[c] = decision{tally.Ruling, more.Reruns}
	}
	return d.known[c]
}

// A branch whose probability is below negligible is not followed, and counts as unexplored.
const (
	negligible              = 1e-8
	unexplored judge.Ruling = "unexplored"
)

// walk adds the probability of each ruling to rulings. weight is that of the first run.
func (d *decisionTree) walk(p promise, weight float64, rulings map[judge.Ruling]float64) {
	for round := (map[counts]float64{{}: weight}); len(round) > 0; {
		next := map[counts]float64{}
		for c, probability := range round {
			if probability < negligible {
				rulings[unexplored] += probability
				continue
			}
			decided := d.at(c)
			if decided.more == 0 {
				rulings[decided.ruling] += probability
				continue
			}
			ofTarget := binomial(decided.more, p.target)
			for i, a := range binomial(decided.more, p.reference) {
				for j, b := range ofTarget {
					next[counts{c.runs + decided.more, c.reference + i, c.target + j}] += probability * a * b
				}
			}
		}
		round = next
	}
}

// binomial returns the probability of each number of hits in n runs.
func binomial(n int, rate float64) (probabilities []float64) {
	ways := 1.0
	for k := range n + 1 {
		probabilities = append(probabilities, ways*math.Pow(rate, float64(k))*math.Pow(1-rate, float64(n-k)))
		ways *= float64(n-k) / float64(k+1)
	}
	return probabilities
}

// The manual states these bounds, and -v prints the rates. What is unexplored counts against each bound.
func TestComputedErrorRates(t *testing.T) {
	t.Parallel()
	sighting := twoBuilds
	sighting.Sights = true
	for name, kind := range map[string]struct {
		class  judge.Class
		policy judge.Policy
		run    fault
	}{
		"answer":         {judge.Difference, judge.ComparingRates(6), wrongAnswer},
		"crash":          {judge.Fatal, twoBuilds, crash},
		"crash in swarm": {judge.Fatal, sighting, crash},
	} {
		after := func(referenceToo bool) *decisionTree {
			first := judge.Observation{Class: kind.class, Seen: kind.run(nil, referenceToo, true)}
			return &decisionTree{first, kind.policy, kind.run, map[counts]decision{}}
		}
		alone, shared := after(false), after(true)
		for _, p := range promises() {
			rulings, both := map[judge.Ruling]float64{}, 0.0
			if name == "crash" { // equal answers start no trial, and the swarm's first run is of the target alone
				both = p.reference
			}
			alone.walk(p, 1-both, rulings)
			shared.walk(p, both, rulings)
			blamed, open, rest := rulings[judge.Confirmed], rulings[judge.Unconfirmed], rulings[unexplored]
			t.Logf("%s, reference %g, target %g: %.2f %% new, %.2f %% unconfirmed", name, p.reference, p.target, 100*blamed, 100*open)
			if blamed < p.least || min(1, blamed+rest) > p.most {
				t.Errorf("%s, %+v: the rulings are %v", name, p, rulings)
			}
			if kind.class == judge.Difference && p.least == 0 && open+rest > 0.01 {
				t.Errorf("%s, %+v: too many are unconfirmed: %v", name, p, rulings)
			}
		}
	}
}

package judge_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/internal/longtest"
)

// fault returns a run in which each side has a fault or not.
type fault func(random *rand.Rand, reference, target bool) judge.Sample

func wrongAnswer(_ *rand.Rand, reference, target bool) judge.Sample {
	return answers([]string{fmt.Sprint("+", reference)}, []string{fmt.Sprint("+", target)})
}

func garbage(random *rand.Rand, reference, target bool) judge.Sample {
	answer := func(wrong bool) []string {
		if wrong {
			return []string{fmt.Sprint(":", 1+random.Int32())}
		}
		return []string{":0"}
	}
	return answers(answer(reference), answer(target))
}

func withNoisyField(random *rand.Rand, reference, target bool) judge.Sample {
	answer := func(wrong bool) []string {
		return []string{"*2", fmt.Sprint(":", random.Int32()), fmt.Sprint("+", wrong)}
	}
	return answers(answer(reference), answer(target))
}

func crash(_ *rand.Rand, reference, target bool) judge.Sample {
	return failures(when(reference, here), when(target, here))
}

// promise has the rates of a fault on two builds, and the least and the most share of trials in which the target may be blamed.
type promise struct{ reference, target, least, most float64 }

func promises() []promise {
	rows := []promise{{0, 1, 1, 1}, {0, 0.2, 0.9, 1}, {0, 0.05, 0.5, 1}, {0.2, 1, 0.95, 1}}
	for _, p := range []float64{0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.35, 0.5, 0.8} {
		rows = append(rows, promise{p, p, 0, 0.005})
	}
	return rows
}

// The rulings on random answers depend on more than counts, so their rates are sampled.
// Each trial begins with a run in which the target has the fault and the sides differ. The manual states these bounds, and
// -v prints the rates.
func TestErrorRates(t *testing.T) {
	for name, run := range map[string]fault{"garbage": garbage, "with a noisy field": withNoisyField} {
		t.Run(name, func(t *testing.T) {
			class, policy := judge.Difference, judge.ComparingRates(6)
			longtest.Slow(t)
			if name == "with a noisy field" {
				longtest.Skip(t)
			}
			t.Parallel()
			random := rand.New(rand.NewPCG(1, 2))
			for _, row := range promises() {
				rulings, reruns, trials := map[judge.Ruling]float64{}, 0.0, 3000.0
				if row.least > 0 {
					trials = 600
				}
				for range int(trials) {
					both := random.Float64() < row.reference
					got := fill(judge.Observation{Class: class, Seen: run(random, both, true)}, policy, func(int) judge.Sample {
						return run(random, random.Float64() < row.reference, random.Float64() < row.target)
					})
					rulings[got.Ruling]++
					reruns += float64(got.Runs)
				}
				blamed, open := rulings[judge.Confirmed]/trials, rulings[judge.Unconfirmed]/trials
				t.Logf("reference %g, target %g: %.2f %% new, %.2f %% unconfirmed, %.0f reruns", row.reference, row.target, 100*blamed, 100*open, reruns/trials)
				if blamed < row.least || blamed > row.most || row.least == 0 && open > 0.01 {
					t.Errorf("%+v: the rulings are %v", row, rulings)
				}
			}
		})
	}
}

// fill gives Rule the reruns that it asks for, numbered from 1.
func fill(o judge.Observation, p judge.Policy, run func(n int) judge.Sample) judge.Trial {
	for table := (judge.Table{Observation: o}); ; {
		tally, more := judge.Rule(table, p)
		if more.Reruns == 0 {
			return judge.Trial{Tally: tally, Policy: p, Table: table}
		}
		for range more.Reruns {
			table.Reruns = append(table.Reruns, run(len(table.Reruns)+1))
		}
	}
}

// Both sides toss the same coin. These rates are per run of an input, whether or not it shows anything.
func TestErrorRatesAgainstAnAuthority(t *testing.T) {
	longtest.Slow(t)
	const inputs = 20000
	random := rand.New(rand.NewPCG(1, 2))
	for _, p := range []float64{0.02, 0.04, 0.08, 0.15, 0.3, 0.5} {
		toss := func() bool { return random.Float64() < p }
		try := func(class judge.Class, run fault, alone bool) judge.Tally {
			rerun := func(context.Context) judge.Sample { return run(random, !alone && toss(), toss()) }
			control := func(context.Context, int, bool) judge.Sample {
				return judge.Sample{Reference: run(random, toss(), false).Reference}
			}
			seen := rerun(t.Context())
			if !seen.Hit && seen.Target.Failure == "" {
				return judge.Tally{}
			}
			return judge.Try(t.Context(), judge.Input{Rerun: rerun, Control: control}, judge.Observation{Class: class, Seen: seen}, authority).Tally
		}
		corrupts := func(_ *rand.Rand, reference, target bool) judge.Sample {
			return failures(when(reference, segv), when(target, segv))
		}
		races, crashes, ofMemory := map[judge.Ruling]int{}, map[judge.Ruling]int{}, 0
		for range inputs {
			races[try(judge.Difference, wrongAnswer, false).Ruling]++
			crashes[try(judge.Fatal, crash, false).Ruling]++
			if got := try(judge.Fatal, corrupts, true); got.Hits == got.Runs && got.Ruling == judge.Confirmed {
				ofMemory++
			}
		}
		if ofMemory >= inputs/1000 {
			t.Errorf("frequency %g: %d memory errors in %d inputs come in every rerun and are blamed on the target", p, ofMemory, inputs)
		}
		if races[judge.Confirmed] >= 3*inputs/1000 || races[judge.Unconfirmed] >= 16*inputs/1000 || crashes[judge.Confirmed] >= 16*inputs/1000 {
			t.Errorf("frequency %g: rulings on races %v and on crashes %v in %d inputs", p, races, crashes, inputs)
		}
	}
}

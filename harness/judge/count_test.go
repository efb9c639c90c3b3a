package judge

import (
	"context"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestErrorRatesOfCounters(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	around := func(least, spread int) func() int { return func() int { return least + random.IntN(spread+1) } }
	const trials = 2000
	for name, tt := range map[string]struct {
		reference, target func() int
		least, most       int
	}{
		"one more":                 {around(5, 0), around(6, 0), trials, trials},
		"stuck at zero":            {around(1, 900), around(0, 0), trials, trials},
		"garbage":                  {around(0, 0), around(1, 1<<30), trials, trials},
		"doubled in some noise":    {around(100, 20), around(200, 40), trials, trials},
		"the same coin":            {around(0, 1), around(0, 1), 0, 0},
		"the same noise":           {around(0, 900), around(0, 900), 0, 0},
		"missed: within the noise": {around(100, 20), around(110, 20), 0, 2},
		"missed: every second run": {around(5, 0), around(5, 1), 0, 12},
	} {
		run := func(context.Context) Sample {
			want, got := tt.reference(), tt.target()
			return Sample{Reference: Shown{Answer: []string{strconv.Itoa(want)}}, Target: Shown{Answer: []string{strconv.Itoa(got)}}, Hit: want != got}
		}
		confirmed := 0
		for range trials {
			o := Observation{Class: Difference, Number: true}
			for !o.Seen.Hit {
				o.Seen = run(t.Context())
			}
			if Try(t.Context(), Input{Rerun: run}, o, ComparingRates(1)).Ruling == Confirmed {
				confirmed++
			}
		}
		if confirmed < tt.least || confirmed > tt.most {
			t.Errorf("%s: confirmed in %d of %d trials, want %d to %d", name, confirmed, trials, tt.least, tt.most)
		}
	}
}

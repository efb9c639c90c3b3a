package judge

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
)

// This file rules on an answer in which two builds differ in virtual time. A run repeats exactly there, so reruns prove nothing: only other seeds show
// what is chance. The input therefore runs under eight seeds.
//
// If the reference gives the same value under every seed, the answer has changed if the target never gives that value, and is a race if the target
// sometimes does. If the reference varies, the answer has changed only if the target always differs with a symptom that the reference never shows
// against itself. A symptom is the way in which two answers differ, such as an error in the place of a string.
//
// Late in a long episode, most counters vary with the seed, so a wrong count looks like noise. But equal builds agree under each seed. So if the
// builds always differ in one direction, the input is reduced first, and these rules are applied to the short input.

// Seeds is the number of seeds, including the input's own, under which a difference is examined.
const Seeds = 8

// LeaningSeeds is the number of seeds, including the input's own, under which the builds must differ in one direction before apparent noise is
// reduced. It only decides where time is spent, never a ruling.
const LeaningSeeds = 4

// Seeded is what an input on which two builds differ has shown under further seeds so far.
type Seeded struct {
	// Reference compares the reference under each seed with its earlier runs. Builds compares the target with the reference under the same seed.
	Reference, Builds []noise.Likeness
}

// Rule returns the ruling on the seeds so far. Noise is final, and once a ruling is not Confirmed, further seeds cannot make it so. Unconfirmed is a
// race that has shown under another seed, and Rare is one that has not. Both leave the difference to an ordinary trial.
//
// If equal builds draw different random numbers, a value that a fair coin decides is confirmed once in 2^14 tries.
func (s Seeded) Rule() Ruling {
	steady := count(s.Reference, noise.NoSymptom) == len(s.Reference)
	switch agreements := count(s.Builds, noise.NoSymptom); {
	case slices.Contains(s.Reference, noise.SameSymptom):
		return Noise
	case s.Leans():
		return Confirmed
	case !steady:
		return Noise
	case agreements == 0:
		return Confirmed
	case agreements < len(s.Builds):
		return Unconfirmed
	}
	return Rare
}

// Leans reports whether the builds have differed in the same way and direction under every seed, however the reference varies.
func (s Seeded) Leans() bool { return count(s.Builds, noise.SameSymptom) == len(s.Builds) }

// Hits counts the further seeds under which the builds differ.
func (s Seeded) Hits() int { return len(s.Builds) - count(s.Builds, noise.NoSymptom) }

func count(all []noise.Likeness, l noise.Likeness) (n int) {
	for _, other := range all {
		if other == l {
			n++
		}
	}
	return n
}

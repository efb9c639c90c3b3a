package answers

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file compares the runs of one input under several seeds, so that package judge can tell a change in the target from noise.

// Reruns has the runs of one input under further seeds. It compares an answer of two runs only once, however many differences that answer has.
type Reruns struct {
	first Pair
	// references has all runs of the reference, beginning with the run in first. target is the target's latest run.
	references []*Transcript
	target     *Transcript
	compared   map[comparedAt][]Difference
}

type comparedAt struct {
	want, got *Transcript
	Place
}

// RerunsOf begins with the runs under the input's own seed.
func RerunsOf(first Pair) *Reruns {
	return &Reruns{first: first, references: []*Transcript{first.Reference}, compared: map[comparedAt][]Difference{}}
}

// Add takes a run under the next seed. For each seed, the reference's run must be added before the target's.
func (r *Reruns) Add(side Side, run *Transcript) {
	if side == Reference {
		r.references = append(r.references, run)
	} else {
		r.target = run
	}
}

func (r *Reruns) between(want, got *Transcript, place Place) []Difference {
	key := comparedAt{want, got, place}
	found, ok := r.compared[key]
	if !ok {
		found = Pair{Reference: want, Target: got, Added: r.first.Added, ofTwoSeeds: got != r.target}.At(place)
		r.compared[key] = found
	}
	return found
}

// Builds compares the latest runs of the two builds, at the place where their first runs have the difference d.
func (r *Reruns) Builds(d Difference) noise.Likeness {
	found := r.between(r.references[len(r.references)-1], r.target, d.Place)
	switch {
	case slices.ContainsFunc(found, func(other Difference) bool { return other.Part == d.Part && d.resembles(other) }):
		return noise.SameSymptom
	case slices.ContainsFunc(found, func(other Difference) bool { return other.Part == d.Part || other.encloses(d) || d.encloses(other) }):
		return noise.OtherSymptom
	}
	return noise.NoSymptom
}

// Reference compares the reference's latest run with each of its earlier runs, in both directions, to see whether the reference alone shows the
// difference d.
func (r *Reruns) Reference(d Difference) noise.Likeness {
	earlier, latest := r.references[:len(r.references)-1], r.references[len(r.references)-1]
	if r.keepsValue(d, latest) {
		return noise.NoSymptom
	}
	showsIt := func(other Difference) bool { return other.Part == d.Part && d.resembles(other) || other.encloses(d) }
	for _, run := range earlier {
		if slices.ContainsFunc(r.between(run, latest, d.Place), showsIt) || slices.ContainsFunc(r.between(latest, run, d.Place), showsIt) {
			return noise.SameSymptom
		}
	}
	return noise.OtherSymptom
}

// keepsValue reports whether run, a later run of the reference, has the same value at d as the reference's first run. It checks that run differs from
// the target in the same way. The mere absence of a difference between the two runs would not prove it, because run may not have got as far as that
// answer.
func (r *Reruns) keepsValue(d Difference, run *Transcript) bool {
	hasPart := func(other Difference) bool { return other.Part == d.Part }
	if d.Rough != "" && slices.ContainsFunc(r.between(r.first.Reference, run, d.Place), hasPart) {
		return false
	}
	return slices.ContainsFunc(r.between(run, r.first.Target, d.Place), func(other Difference) bool {
		return hasPart(other) && other.Symptom == d.Symptom && other.Rough == d.Rough && (d.Rough != "" || other.Want == d.Want && other.Got == d.Got)
	})
}

// encloses reports whether d is a difference in an aggregate, such as an array, and other is a difference in one of its members. d then hides any
// difference in that member.
func (d *Difference) encloses(other Difference) bool {
	path, isPath := strings.CutSuffix(d.Part, "]")
	return isPath && strings.HasPrefix(other.Part, path+" ")
}

// drift is the fraction up to which a gap between two numbers counts as slight. A gap that is at most this fraction of another gap is mere drift, and
// not the same symptom.
const drift = 1.0 / 8

// resembles reports whether other has the same symptom as d. If only numbers differ, the symptom includes the direction and the scale of their gap:
// for example, an expiry time that is lost does not resemble an expiry time that moves with the server's start. For a counter that is only slightly
// off, the direction is enough.
func (d *Difference) resembles(other Difference) bool {
	if isError(d.Symptom.Got) && !isError(d.Symptom.Want) && !isError(other.Symptom.Want) { // an error may replace any type
		other.Symptom.Want = d.Symptom.Want
	}
	if d.Symptom != other.Symptom {
		return false
	}
	gap, size := d.gap()
	otherGap, _ := other.gap()
	if gap == 0 || otherGap == 0 {
		return gap == otherGap
	}
	isSlight := d.Kind == Field && math.Abs(gap) <= drift*size
	return otherGap/gap > drift || isSlight && otherGap/gap > 0
}

var number = lazyre.New(`-?\d+`)

// gap compares the numbers in Got and Want pairwise. For the pair that is furthest apart, it returns Got minus Want, and the magnitude of the larger
// number. The gap is zero if anything but numbers differs.
func (d *Difference) gap() (gap, size float64) {
	if number.ReplaceAllString(d.Want, "0") != number.ReplaceAllString(d.Got, "0") {
		return 0, 0
	}
	received := number.FindAllString(d.Got, -1)
	for i, wanted := range number.FindAllString(d.Want, -1) {
		want, wantErr := strconv.ParseFloat(wanted, 64)
		got, gotErr := strconv.ParseFloat(received[i], 64)
		if wantErr == nil && gotErr == nil && math.Abs(got-want) > math.Abs(gap) {
			gap, size = got-want, max(math.Abs(want), math.Abs(got))
		}
	}
	return gap, size
}

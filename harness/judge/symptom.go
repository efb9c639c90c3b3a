package judge

import (
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// symptom counts the runs that show one trait of an observation: the failure, a wrong field, or one value of a field that varies.
type symptom struct {
	// hits counts the reruns in which the side that first went wrong shows the trait, and shared the runs in which the other side does. The field
	// named of is the number of reruns per side.
	hits, shared, of int
	// sharedAtFirst is 1 if the other side showed the symptom in the first run too, and otherwise 0.
	sharedAtFirst int
	// noise counts the answers of the reference that differ from its first, as in [Tally].Noise.
	noise int
	// corrupts is set if the input corrupts memory and the builds show that in different ways, whose rates cannot be compared.
	corrupts bool
}

// symptoms splits a failure or a difference into the traits that are tested separately, such as each wrong field of an answer.
func (t *Table) symptoms() []symptom {
	seen, other := t.sides(t.Seen)
	if seen.Failure != "" || !answersDiffer(seen, other) {
		return []symptom{t.failureSymptom()}
	}
	reached := slices.DeleteFunc(t.all(), func(s Sample) bool { return s.Reference.Answer == nil || s.Target.Answer == nil })
	reference := t.referenceAnswers(false)
	if wrong := t.wrongFields(reached, reference); wrong != nil {
		return wrong
	}
	return frequentValues(reached, reference)
}

// failureSymptom counts the runs that have the observed failure. For a different answer, it counts those that the engine has marked with
// [Sample].Hit.
func (t *Table) failureSymptom() symptom {
	seen, _ := t.sides(t.Seen)
	s, latest := symptom{of: len(t.Reruns)}, seen.Step
	for _, run := range t.Reruns {
		if own, _ := t.sides(run); run.Hit || t.same(seen, own) {
			s.hits, latest = s.hits+1, max(latest, own.Step)
		}
	}
	// A new crash may look just like an old one that needs more input. So the other side must fail no later than the accused side, unless the
	// crash does not reproduce and thus has no fixed step.
	inTime := t.OfReference || s.of >= roundSize && s.hits == 0
	for i, run := range t.all() {
		_, other := t.sides(run)
		corrupts := t.Fuzzed && t.corruptsBoth(seen.Failure, other.Failure, s.hits < s.of)
		switch {
		case !corrupts && !t.same(seen, other):
			continue
		case i == 0:
			s.sharedAtFirst++
		default:
			s.shared++
		}
		inTime = inTime || corrupts || other.Step <= latest
		s.corrupts = s.corrupts || corrupts && other.Failure != seen.Failure
	}
	if !inTime {
		s.shared, s.sharedAtFirst = 0, 0
	}
	return s
}

// same reports whether got is the same failure as seen. Signatures vary between builds, so on a reduced input two crashes at the same step can count
// as the same even with different signatures.
func (t *Table) same(seen, got Shown) bool {
	if got.Failure == seen.Failure {
		return seen.Failure != ""
	}
	if !t.Reduced { // a long input may trigger several bugs
		return false
	}
	bothCrashed := got.Failure.Crashed() && seen.Failure.Crashed()
	if !bothCrashed || got.Step != seen.Step {
		return false
	}
	if t.hasOtherStack(seen.Failure, got.Failure) {
		return false
	}
	// After an invalid read, it is random how far a server gets within the step.
	return slices.Equal(got.Answer, seen.Answer) || got.Failure.OfMemory() || seen.Failure.OfMemory()
}

func (t *Table) hasOtherStack(seen, other failure.Signature) bool {
	bothHaveStacks := seen.HasStack() && other.HasStack()
	return t.ByStack && bothHaveStacks && !seen.SamePlace(other)
}

// corruptsBoth reports whether seen and other, the failures of the two sides, may come from the same corrupt memory. irregular is set if seen does
// not show in every rerun. More pairs qualify if the input is reduced, because no other part of the input can then be what breaks the other side.
func (t *Table) corruptsBoth(seen, other failure.Signature, irregular bool) bool {
	switch {
	case seen == "" || other == "" || t.hasOtherStack(seen, other):
		return false
	case irregular && other.Resembles(seen):
		return true
	case other == seen && seen.OfMemory():
		return true
	}
	return t.Reduced && other.MayCause(seen)
}

// wrongFields returns a symptom for each field in which an answer of the target differs, except for the fields in which the reference itself varies.
func (t *Table) wrongFields(runs []Sample, reference [][]string) (out []symptom) {
	hits, hide := map[string]int{}, noise.Learn(reference)
	for _, run := range runs {
		switch got := run.Target.Answer; {
		case !run.Hit || among(reference, got):
		case t.Exact:
			hits["the answer"]++
		default:
			for _, place := range hide.Places(reference[0], got) {
				hits[place]++
			}
		}
	}
	for _, n := range slices.Compact(slices.Sorted(maps.Values(hits))) {
		out = append(out, symptom{hits: n - 1, of: len(runs) - 1})
	}
	return out
}

// frequentValues returns the symptoms of an answer that the reference may give too, but that the target may give far more often. The symptoms are the
// whole answer, each of its lines that the reference does not always have, and the absence of each line that the reference mostly has.
func frequentValues(runs []Sample, reference [][]string) (out []symptom) {
	traits := func(answer []string) map[string]int {
		set := map[string]int{"\n" + strings.Join(answer, "\n"): 1}
		for _, line := range answer {
			set[line] = 1
		}
		return set
	}
	ours, theirs, of := map[string]int{}, map[string]int{}, len(runs)-1
	for _, run := range runs[1:] {
		if !run.Hit { // the engine considers the answers equal
			run.Target = run.Reference
		}
		for trait := range traits(run.Target.Answer) {
			ours[trait]++
		}
		for trait := range traits(run.Reference.Answer) {
			theirs[trait]++
		}
	}
	seen, first, varied := traits(runs[0].Target.Answer), traits(runs[0].Reference.Answer), max(1, changes(reference))
	for _, trait := range slices.Sorted(maps.Keys(seen)) {
		if theirs[trait]+first[trait] <= of {
			out = append(out, symptom{hits: ours[trait], shared: theirs[trait], sharedAtFirst: first[trait], of: of, noise: varied})
		}
	}
	for _, trait := range slices.Sorted(maps.Keys(theirs)) {
		if seen[trait] == 0 && isMost(theirs[trait]+first[trait], of+1) {
			out = append(out, symptom{hits: of - ours[trait], shared: of - theirs[trait], sharedAtFirst: 1 - first[trait], of: of, noise: varied})
		}
	}
	return out
}

// referenceAnswers lists the reference's answers. It includes the runs in which the reference was delayed or set up in another way
// ([Sample].Shifted) only if shifted is set.
func (t *Table) referenceAnswers(shifted bool) (answers [][]string) {
	for _, s := range t.all() {
		if s.Reference.Answer != nil && (shifted || !s.Shifted) {
			answers = append(answers, s.Reference.Answer)
		}
	}
	return answers
}

func among(answers [][]string, got []string) bool {
	return got != nil && slices.ContainsFunc(answers, func(a []string) bool { return slices.Equal(a, got) })
}

// changes counts the answers that differ from the first.
func changes(answers [][]string) int {
	return len(slices.DeleteFunc(slices.Clone(answers), func(a []string) bool { return slices.Equal(a, answers[0]) }))
}

// answersDiffer reports whether both sides have answered, and their answers differ.
func answersDiffer(a, b Shown) bool {
	return a.Answer != nil && b.Answer != nil && !slices.Equal(a.Answer, b.Answer)
}

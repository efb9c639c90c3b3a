package judge

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/mask"
)

// Varies reports whether the answers that a reference gave to one input are not all the same.
func Varies(answers [][]string) bool {
	return slices.ContainsFunc(answers, func(a []string) bool { return !slices.Equal(a, answers[0]) })
}

func among(answers [][]string, got []string) bool {
	return got != nil && slices.ContainsFunc(answers, func(a []string) bool { return slices.Equal(a, got) })
}

// withinVariation reports whether the answers vary, and got differs from them only as they do: in the order of its lines, or in the places
// where they have different values. An answer of another type, or an error with another code, never does.
func withinVariation(answers [][]string, got []string) bool {
	if got == nil || !Varies(answers) {
		return false
	}
	sorted := make([][]string, len(answers))
	for i, a := range answers {
		sorted[i] = slices.Sorted(slices.Values(a))
	}
	if !Varies(sorted) {
		return among(sorted, slices.Sorted(slices.Values(got)))
	}
	if !slices.ContainsFunc(answers, func(a []string) bool { return shape(a) == shape(got) }) {
		return false
	}
	// If both the order and some values vary, the lines cannot be matched by their positions. Those that are always there are set aside.
	constant := answers[0]
	for _, a := range answers[1:] {
		constant, _ = split(constant, a)
	}
	var orders, others [][]string
	for _, a := range answers {
		order, rest := split(a, constant)
		orders, others = append(orders, order), append(others, rest)
	}
	if Varies(orders) {
		var has []string
		if has, got = split(got, constant); len(has) < len(constant) {
			return false
		}
		answers = others
	}
	block := mask.Generalize(answers)
	masked, _ := mask.Placeholders(block, got)
	return slices.Equal(masked, block)
}

// erratic reports whether most of many answers are not within the variation of the others, and got is of a type that they have.
func erratic(answers [][]string, got []string) bool {
	odd := 0
	for i, a := range answers {
		if others := slices.Delete(slices.Clone(answers), i, i+1); !among(others, a) && !withinVariation(others, a) {
			odd++
		}
	}
	return odd > max(roundSize, len(answers)/2) && slices.ContainsFunc(answers, func(a []string) bool { return shape(a) == shape(got) })
}

// split returns the lines that are among some others, in their order, and the rest, sorted. Each of the others stands for one line.
func split(lines, others []string) (shared, rest []string) {
	left := map[string]int{}
	for _, line := range others {
		left[line]++
	}
	for _, line := range lines {
		if left[line]--; left[line] >= 0 {
			shared = append(shared, line)
		} else {
			rest = append(rest, line)
		}
	}
	slices.Sort(rest)
	return shared, rest
}

// shape returns the code of an error, and the first byte of any other answer, which is its type.
func shape(answer []string) string {
	if len(answer) == 0 || answer[0] == "" {
		return ""
	}
	if code, _, _ := strings.Cut(answer[0], " "); strings.HasPrefix(code, "-") {
		return code
	}
	return answer[0][:1]
}

package noise

import "slices"

// Explains reports whether a server's answers vary, and got differs from them only as they do. If even their length varies, every answer
// of their type does.
func Explains(answers [][]string, got []string) bool {
	if got == nil || !Varies(answers) || !hasShape(answers, got) {
		return false
	}
	hide := Learn(answers)
	return !sameLength(answers) || slices.Equal(hide(got), hide(answers[0]))
}

// Covers reports whether a mask explains several answers of another server: they have the type of want, and no two of them differ from it
// in the same place. A reply may have dozens of fields that seldom vary, so a few samples of either server do not show them all.
func (hide Mask) Covers(want []string, got [][]string) bool {
	want = hide(want)
	seen := map[string]bool{}
	for _, answer := range got {
		answer = hide(answer)
		_, places := split(want, answer)
		_, extra := split(answer, want)
		for _, line := range extra {
			places = append(places, "+"+outline(line))
		}
		if places == nil && !slices.Equal(answer, want) {
			places = []string{"the order"}
		}
		if shape(answer) != shape(want) || slices.ContainsFunc(places, func(p string) bool { return seen[p] }) {
			return false
		}
		for _, p := range places {
			seen[p] = true
		}
	}
	return true
}

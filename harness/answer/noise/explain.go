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

// Places names the places in which an answer differs from want under a mask. A line that has another value each time is one place.
func (hide Mask) Places(want, got []string) []string {
	want, got = hide(want), hide(got)
	_, places := split(want, got)
	_, extra := split(got, want)
	if len(extra) > len(places) {
		places = append(places, "more lines")
	}
	if places == nil && !slices.Equal(got, want) {
		return []string{"the order"}
	}
	return slices.Compact(places)
}

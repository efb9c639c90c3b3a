package diff

import (
	"maps"
	"slices"
	"strings"
)

// Words returns the words that only one of two answers has, sorted. Commas separate words, as in a list of flags.
func Words(a, b []string) []string {
	in := map[string]int{}
	for i, lines := range [][]string{a, b} {
		for word := range strings.FieldsSeq(strings.ReplaceAll(strings.Join(lines, " "), ",", " ")) {
			in[word] |= 1 << i
		}
	}
	maps.DeleteFunc(in, func(_ string, answers int) bool { return answers == 1|2 })
	return slices.Sorted(maps.Keys(in))
}

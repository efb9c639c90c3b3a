package noise

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// MaskVersions makes the lines of two builds' answers equal that differ only in that each has its own version.
func MaskVersions(a, b *verdict.Answer, ofA, ofB string) {
	const masked = "<version>"
	for i := range min(len(a.Lines), len(b.Lines)) {
		if a.Lines[i] == b.Lines[i] || ofA == "" || ofB == "" {
			continue
		}
		if line := strings.ReplaceAll(a.Lines[i], ofA, masked); line == strings.ReplaceAll(b.Lines[i], ofB, masked) {
			for _, own := range []*verdict.Answer{a, b} {
				own.Lines, own.Masks = slices.Clone(own.Lines), append(own.Masks, Name)
				own.Lines[i] = line
			}
		}
	}
}

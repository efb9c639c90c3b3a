package noise

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	// streamOffset counts every earlier reply of the connection, which has been compared already.
	streamOffset = lazyre.New(`(malformed reply: resp: offset )\d+`)
	// sourceLine moves with any edit above it. It is only looked for in a log, because a host and a port can have the same form.
	sourceLine = lazyre.New(`(\w\.(?:c|h|cc|cpp|go|rs):)\d+`)
)

// MaskBuilds makes the lines of two builds' answers equal that differ only in each build's own version, in the offset of a malformed
// reply, or in the source line from which a server refuses to start.
func MaskBuilds(a, b *verdict.Answer, versionA, versionB string) {
	masked := func(lines []string, i int, version string) string {
		line := streamOffset.ReplaceAllString(lines[i], "${1}<n>")
		if lines[0] == "refused to start" {
			line = sourceLine.ReplaceAllString(line, "${1}<line>")
		}
		if versionA != "" && versionB != "" {
			line = strings.ReplaceAll(line, version, "<version>")
		}
		return line
	}
	for i := range min(len(a.Lines), len(b.Lines)) {
		if a.Lines[i] == b.Lines[i] {
			continue
		}
		if line := masked(a.Lines, i, versionA); line == masked(b.Lines, i, versionB) {
			for _, own := range []*verdict.Answer{a, b} {
				own.Lines, own.Masks = slices.Clone(own.Lines), append(own.Masks, Name)
				own.Lines[i] = line
			}
		}
	}
}

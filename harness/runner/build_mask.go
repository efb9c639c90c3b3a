package runner

import (
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// builtMask is the name under which answers list what [builder.mask] hid.
const builtMask = "built-topology"

var (
	// nodeLine matches a line of CLUSTER NODES, after masks, up to its link state.
	nodeLine = regexp.MustCompile(`^( *(?:\| |")?\S+) (\S+) (\S+ \S+ \S+ \S+) \d+ (?:dis)?connected`)
	// epochField matches the epochs in CLUSTER INFO.
	epochField = regexp.MustCompile(`^((?:\| )?cluster_(?:current|my)_epoch:)\d+`)
	ownAddress = regexp.MustCompile(`^\$(\w+)\.addr@`)
	portLine   = regexp.MustCompile(`^ *:\$(\w+)\.port$`)
)

// mask hides what depends on how the topology was built: epochs, link states, and whether a node has learned its own IP address. A line
// that differs from the expected one only in these is replaced by it. used reports whether any line was replaced.
func (b *builder) mask(s *side, lines []string) (used bool) {
	if b == nil || b.method == asWritten && !b.withoutEpochs {
		return false
	}
	for i := range min(len(lines), len(b.want)) {
		got, want := lines[i], b.want[i]
		if got != want && (withoutBuild(got) == withoutBuild(want) || isOwnIP(got, want) && b.aboutCaseNode(s, i)) {
			lines[i], used = want, true
		}
	}
	return used
}

// align uses the oracle's answer as the expected block, for a case that has none. The target gets that answer for a step that the builder
// replaced, and is masked against it.
func (b *builder) align(s *side, step *verdict.Step) {
	if b == nil {
		return
	}
	if b.want = step.Oracle.Lines; b.method != asWritten && len(step.Target.Lines) == 0 {
		step.Target.Lines = slices.Clone(b.want)
	}
	if b.mask(s, step.Target.Lines) {
		step.Target.Masks = append(step.Target.Masks, builtMask)
	}
}

func withoutBuild(line string) string {
	m := nodeLine.FindStringSubmatch(line)
	if m == nil {
		return epochField.ReplaceAllString(line, "$1")
	}
	address := m[2]
	if strings.Contains(m[3], "myself") {
		address = ownAddress.ReplaceAllString(address, ":$$$1.port@")
	}
	return m[1] + " " + address + " " + m[3] + line[len(m[0]):]
}

// isOwnIP reports whether one line is an empty string and the other the address of all nodes.
func isOwnIP(a, b string) bool {
	return strings.Replace(a, `"`+recordedHost+`"`, `""`, 1) == strings.Replace(b, `"`+recordedHost+`"`, `""`, 1) &&
		strings.HasSuffix(a, `"`)
}

// aboutCaseNode reports whether line i of the expected block belongs to a node of the case, not to a peer. The port follows the address
// in CLUSTER SLOTS, and comes up to four lines before it in CLUSTER SHARDS.
func (b *builder) aboutCaseNode(s *side, i int) bool {
	return slices.ContainsFunc(b.want[max(0, i-4):min(len(b.want), i+2)], func(line string) bool {
		m := portLine.FindStringSubmatch(line)
		return m != nil && s.nodes[m[1]] != nil && !s.nodes[m[1]].peer
	})
}

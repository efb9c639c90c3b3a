package execute

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// builtMask is the name under which answers list what [Builder.Mask] hid.
const builtMask = "built-topology"

var (
	// epochField matches the epochs in CLUSTER INFO.
	epochField = lazyre.New(`^((?:\| )?cluster_(?:current|my)_epoch:)\d+`)
	ownAddress = lazyre.New(`^\$(\w+)\.addr@`)
	portLine   = lazyre.New(`^ *:\$(\w+)\.port$`)
)

// Mask hides what depends on how the topology was built: epochs, link states, and whether a node has learned its own IP address. A line that differs
// from the expected line only in these respects is replaced by the expected line. Mask returns the mask's name if any line was replaced.
func (b *Builder) Mask(lines []string) (used []string) {
	if b.method == plan.AsWritten && !b.withoutEpochs {
		return nil
	}
	for i := range min(len(lines), len(b.want)) {
		got, want := lines[i], b.want[i]
		if got != want && (withoutBuild(got) == withoutBuild(want) || isOwnIP(got, want) && b.caseNodes[nodeAt(b.want, i)]) {
			lines[i], used = want, []string{builtMask}
		}
	}
	return used
}

// Align uses the reference's answer as the expected block, for a case that has none. The target gets that answer for a step that the builder
// replaced, and is masked against it.
func (b *Builder) Align(step *verdict.Step) {
	if b.want = step.Oracle.Lines; b.method != plan.AsWritten && len(step.Target.Lines) == 0 {
		step.Target.Lines = slices.Clone(b.want)
	}
	step.Target.Masks = append(step.Target.Masks, b.Mask(step.Target.Lines)...)
}

// withoutBuild returns a line of an answer without what depends on how the topology was built.
func withoutBuild(line string) string {
	text := strings.TrimPrefix(strings.TrimLeft(line, " "), "| ")
	row, ok := client.SplitNodeRow(text)
	rest, isLink := strings.CutPrefix(strings.TrimPrefix(row.Link, "dis"), "connected") // a quoted line may end here
	if !ok || !isLink || row.ConfigEpoch == "" || strings.Trim(row.ConfigEpoch, "0123456789") != "" {
		return epochField.ReplaceAllString(line, "$1")
	}
	if row.Has("myself") {
		row.Address = ownAddress.ReplaceAllString(row.Address, ":$$$1.port@")
	}
	row.ConfigEpoch, row.Link = "0", "connected"+rest
	return strings.TrimSuffix(line, text) + row.String()
}

// isOwnIP reports whether two lines are the same, except that one may have an empty string where the other has the IP address that all nodes share.
func isOwnIP(a, b string) bool {
	return strings.Replace(a, `"`+names.RecordedHost+`"`, `""`, 1) == strings.Replace(b, `"`+names.RecordedHost+`"`, `""`, 1) &&
		strings.HasSuffix(a, `"`)
}

// nodeAt returns the name of the node that line i of a reply describes, or "". In CLUSTER SLOTS and CLUSTER SHARDS, a node is an array or map that
// has the node's port as an element. The innermost such node around the line counts.
func nodeAt(reply []string, i int) string {
	for i >= 0 {
		parent := parentOf(reply, i)
		for _, line := range reply[parent+1:] {
			if depth(line) < depth(reply[i]) {
				break
			}
			if m := portLine.FindStringSubmatch(line); m != nil && depth(line) == depth(reply[i]) {
				return m[1]
			}
		}
		i = parent
	}
	return ""
}

// parentOf returns the line that opens the array or map of which line i is an element, or -1.
func parentOf(reply []string, i int) int {
	parent := i - 1
	for parent >= 0 && depth(reply[parent]) >= depth(reply[i]) {
		parent--
	}
	return parent
}

// depth returns the indentation of a line, which is how the text of a reply shows nesting.
func depth(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }

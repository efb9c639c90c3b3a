package build

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/runner/internal/names"
	"github.com/slotdiff/slotdiff/harness/runner/internal/plan"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
)

// builtMask is the name under which answers list what [Builder.Mask] hid.
const builtMask = "built-topology"

var (
	// epochField matches the epochs in CLUSTER INFO.
	epochField = lazyre.New(`^((?:\| )?cluster_(?:current|my)_epoch:)\d+`)
	ownAddress = lazyre.New(`^\$(\w+)\.addr@`)
	portLine   = lazyre.New(`^ *:\$(\w+)\.port$`)
)

// Mask hides what depends on how the topology was built: epochs, link states, and whether a node has learned its own IP address. A line
// that differs from the expected one only in these is replaced by it. It returns the mask's name if any line was replaced.
func (b *Builder) Mask(lines []string) (used []string) {
	if b.method == plan.AsWritten && !b.withoutEpochs {
		return nil
	}
	for i := range min(len(lines), len(b.want)) {
		got, want := lines[i], b.want[i]
		if got != want && (withoutBuild(got) == withoutBuild(want) || isOwnIP(got, want) && b.aboutCaseNode(i)) {
			lines[i], used = want, []string{builtMask}
		}
	}
	return used
}

// Align uses the oracle's answer as the expected block, for a case that has none. The target gets that answer for a step that the builder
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

// isOwnIP reports whether one line is an empty string and the other the address of all nodes.
func isOwnIP(a, b string) bool {
	return strings.Replace(a, `"`+names.RecordedHost+`"`, `""`, 1) == strings.Replace(b, `"`+names.RecordedHost+`"`, `""`, 1) &&
		strings.HasSuffix(a, `"`)
}

// aboutCaseNode reports whether line i of the expected block belongs to a node of the case, not to a peer. The port follows the address
// in CLUSTER SLOTS, and comes up to four lines before it in CLUSTER SHARDS.
func (b *Builder) aboutCaseNode(i int) bool {
	return slices.ContainsFunc(b.want[max(0, i-4):min(len(b.want), i+2)], func(line string) bool {
		m := portLine.FindStringSubmatch(line)
		return m != nil && b.caseNodes[m[1]]
	})
}

package vocabulary

import (
	_ "embed" // the steps
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/harness/checks"
	"github.com/slotdiff/slotdiff/internal/harness/used"
)

var (
	//go:embed start.txt
	startText string
	//go:embed start_format5.txt
	format5StartText string
)

// usedFormat is the first version of the baseline format in which sheets start on a node that looks as if it has been in use. Package used has the
// commands that give a node that state.
const usedFormat = 6

// startOf returns the steps, shared by all templates, that set up a sheet's node. The preload step is told to leave out the commands that either build
// lacks. With a baseline older than [usedFormat], it returns the steps of format 5, which preload nothing from package used.
func startOf(both [2]tables, predated checks.Set) string {
	if predated.Has(checks.UsedState) {
		return format5StartText
	}
	var lacking []string
	for _, command := range used.Lasting(nil) {
		inBoth := both[0].catalog.Has(command) && both[1].catalog.Has(command)
		if !inBoth && !slices.Contains(lacking, command[0]) {
			lacking = append(lacking, command[0])
		}
	}
	option := ""
	if lacking != nil {
		option = "without=" + strings.Join(lacking, ",")
	}
	return strings.Replace(startText, "preload {{without}}", "preload "+option, 1)
}

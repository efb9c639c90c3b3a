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

// usedFormat is the first format of baselines that has the state of package used.
const usedFormat = 6

// startOf returns the shared steps that give a sheet's node its state.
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

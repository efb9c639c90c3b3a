package vocabulary

import (
	_ "embed" // the steps
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/step/matrix/used"
)

var (
	//go:embed start.txt
	startText string
	//go:embed start_sweep.txt
	sweepStartText string
)

// startOf returns the steps, shared by all templates, that set up a sheet's node. The preload step is told to leave out the commands that either build
// lacks.
func startOf(both [2]tables) string {
	var lacking []string
	for _, command := range used.Lasting(nil) {
		inBoth := both[0].catalog.Named(command) != nil && both[1].catalog.Named(command) != nil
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

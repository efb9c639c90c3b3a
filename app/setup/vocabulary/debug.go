package vocabulary

import (
	_ "embed" // the rows
	"slices"

	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// COMMAND does not list the subcommands of DEBUG, so their names come from DEBUG HELP, and their calls from debug.txt.

//go:embed debug.txt
var debugText string

var subcommandLine = lazyre.New(`^([A-Z][A-Z0-9_-]{0,63})( |$)`)

// debugNamesOf returns the subcommands that DEBUG HELP lists, such as "DEBUG SLEEP". There are none if the server refuses DEBUG.
func debugNamesOf(do session) (names []string) {
	for _, line := range texts(do([]string{"DEBUG", "HELP"})[0]) {
		if m := subcommandLine.FindStringSubmatch(line); m != nil && m[1] != "DEBUG" {
			names = append(names, "DEBUG "+m[1])
		}
	}
	return names
}

// debugRows returns the rows of a sheet for the DEBUG subcommands that either build lists. A subcommand that debug.txt lacks is not sent, because
// it might harm the server.
func debugRows(both [2]tables) (rows []*matrix.Row) {
	known, err := matrix.ParseRows(debugText)
	if err != nil {
		panic("vocabulary: debug.txt: " + err.Error()) // the file is embedded, so this is our bug
	}
	names := slices.Concat(both[0].debugNames, both[1].debugNames)
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		switch at := slices.IndexFunc(known, func(r *matrix.Row) bool { return r.Name == name }); {
		case at < 0:
			rows = append(rows, &matrix.Row{Name: name, Traits: matrix.Live, Held: "it is not known to be harmless"})
		case known[at].MostKeys() == 0:
			rows = append(rows, known[at])
		default:
			for _, valueType := range matrix.Types() {
				r := *known[at]
				r.Type = valueType
				rows = append(rows, &r)
			}
		}
	}
	return rows
}

package check

import (
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// refusedCommand matches what Redis logs when it cannot apply a command that a server has accepted before.
var refusedCommand = lazyre.New(`== CRITICAL == This \w+ is sending an error to its (AOF-loading-client|master|primary): .* the command '([^']*)'`)

// Applied checks in a node's log that the node has applied all commands from its master and from its append-only file. The data alone may not show a
// refused command, because later writes or a full sync can cover up the difference.
func Applied(name, log string) (found []*record.Violation) {
	for _, m := range refusedCommand.FindAllStringSubmatch(log, -1) {
		source := "its master"
		if m[1] == "AOF-loading-client" {
			source = "its append-only file"
		}
		found = append(found, record.Violated(record.Applies, "a node fails on "+m[2]+" from "+source, "%s logs %s", name, m[0]))
	}
	return found
}

package execute

import (
	"context"
	"runtime"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// osField captures the processor architecture in INFO's "os:Linux 6.1.0 x86_64".
var osField = lazyre.New(`(?m)^os:\S+ \S+ (\S+)\r?$`)

var x86Machine = lazyre.New(`^(x86_64|amd64|i?[3-6]86)$`)

// otherProcessor returns the node's processor if it is not x86, or "". The node is asked, because it may run in an emulator.
func (n *node) otherProcessor(ctx context.Context) string {
	machine := runtime.GOARCH
	if c, err := n.checkConn(ctx); err == nil {
		if info, err := c.Do("INFO", "server"); err == nil {
			if m := osField.FindSubmatch(info.Str); m != nil {
				machine = string(m[1])
			}
		}
	}
	if x86Machine.MatchString(machine) {
		return ""
	}
	return machine
}

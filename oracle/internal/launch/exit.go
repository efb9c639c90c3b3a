package launch

import (
	"strings"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// ReadyLine is what Redis and its forks log once they accept connections.
const ReadyLine = "Ready to accept connections"

// AllowExit implements oracle.Node.
func (n *Node) AllowExit(allowed bool) { n.mayExit.Store(allowed) }

// SetServing says whether the node's present server has got through its start. A driver clears it before each start.
func (n *Node) SetServing(serving bool) { n.serving.Store(serving) }

// ExitError describes the exit of a server that slotdiff has not killed. Every driver that waits for a process calls it, after [Node.CheckDisk].
//
// Such an exit is a failure, with three exceptions: the server refuses to start with an ordinary exit code, its input has asked it to exit, or the disk
// is full. On a full disk not even a crash counts, because a server may well panic when it cannot write.
func (n *Node) ExitError(status, log string) *oracle.ExitError {
	exit := oracle.NewExitError(n.Name(), explainKill(status, n.group.memoryKills), log)
	switch {
	case n.lackedRoom.Load():
		exit.Crashed = false
	case n.serving.Load():
		exit.Unasked = !n.mayExit.Load()
	default:
		exit.Unasked = !isRefusal(status, log)
	}
	return exit
}

// isRefusal reports whether a server that has ended during its start has given up by choice, before it served anybody.
func isRefusal(status, log string) bool {
	if crash.SignalIn(status) != 0 {
		return false
	}
	return !strings.Contains(log, ReadyLine) || AddressInUse(log)
}

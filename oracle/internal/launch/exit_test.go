package launch

import (
	"math"
	"testing"
)

func TestEveryExitFailsUnlessItIsARefusalOrAsked(t *testing.T) {
	const (
		goPanic = "panic: unknown directive\n\ngoroutine 1 [running]:\nmain.load()\n\t/src/main.go:7 +0x1d\nexit status 2\n"
		ready   = "1:M 01 Jan 2027 00:00:00.000 * Ready to accept connections tcp\n"
	)
	for _, row := range []struct {
		what             string
		serving, allowed bool
		status, log      string
		crashed, failed  bool
	}{
		{what: "it refuses its configuration", status: "exit status 1", log: "Bad directive\n"},
		{what: "it panics during its start", status: "exit status 2", log: goPanic, crashed: true, failed: true},
		{what: "it divides by zero during its start", status: "signal: floating point exception (core dumped)", crashed: true, failed: true},
		{what: "its wrapper reports an illegal instruction", status: "exit status 132", crashed: true, failed: true},
		{what: "it is killed during its start", status: "signal: killed", failed: true},
		{what: "it exits on its first request", status: "exit status 1", log: ready, failed: true},
		{what: "it gives up", serving: true, status: "exit status 1", failed: true},
		{what: "it quits", serving: true, status: "exit status 0", failed: true},
		{what: "it obeys SHUTDOWN", serving: true, allowed: true, status: "exit status 0"},
		{what: "its wrapper ends its group after SHUTDOWN", serving: true, allowed: true, status: "signal: terminated"},
		{what: "it crashes on SHUTDOWN", serving: true, allowed: true, status: "signal: illegal instruction", crashed: true, failed: true},
	} {
		n := &Node{group: &Group{memoryKills: math.MaxInt}}
		n.SetServing(row.serving)
		n.AllowExit(row.allowed)
		if exit := n.ExitError(row.status, row.log); exit.Crashed != row.crashed || exit.Failed() != row.failed {
			t.Errorf("%s: crashed is %t, and failed is %t", row.what, exit.Crashed, exit.Failed())
		}
		n.lackedRoom.Store(true)
		if n.ExitError(row.status, row.log).Failed() {
			t.Errorf("%s: it is blamed on a full disk", row.what)
		}
	}
}

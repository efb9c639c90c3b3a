package process

import (
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// This file says which processes count toward a server's own time.

// measure lets all limits on the incarnation's server go by a meter.
func (inc *incarnation) measure(meter *clock.Meter) {
	n := inc.node
	inc.meter = meter
	inc.unregister = func() {}
	if inc.scheduler == nil { // a server in virtual time has no real port
		inc.unregister = meter.Serve(n.Addr(), n.BusAddr())
	}
	tail := n.log.Tail(inc.mark)
	inc.reports = crash.NewWatcher(meter, func() string {
		inc.out.catchUp()
		return tail()
	}, inc.done)
}

// processes returns the processes of the server, without their descendants. A user's command may have left the server running in the background or
// in a container. The search for those is costly, so its result is kept once the server has answered.
func (inc *incarnation) processes() []int {
	inc.mu.Lock()
	paused := inc.paused
	known := inc.pids
	hasAnswered := inc.addr.IsValid()
	isInForeground := inc.server != 0 && !inc.reaped
	inc.mu.Unlock()
	switch {
	case paused || inc.hasEnded(): // a paused container looks as if it waited for the disk
		return nil
	case inc.family == nil || isInForeground:
		return []int{inc.cmd.Process.Pid}
	case known != nil:
		return known
	}
	found := inc.family.Pids()
	if hasAnswered {
		inc.mu.Lock()
		inc.pids = found
		inc.mu.Unlock()
	}
	return found
}

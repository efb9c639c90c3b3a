package process

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/counters"
)

// keepCounters chooses the store for the servers' coverage counters, if there is one, and points their environment to it.
func (d *Driver) keepCounters() {
	if d.counters = d.opt.Counters; d.counters == nil {
		d.ownCounters = counters.Beside(d.opt.Binary.Argv[0])
		d.counters = d.ownCounters
	}
	if d.counters != nil {
		d.opt.Binary.Env = slices.Concat(d.opt.Binary.Env, d.counters.Env())
	}
}

// flushCounters writes a store that nobody else knows of.
func (d *Driver) flushCounters() error {
	own := d.ownCounters
	if own == nil {
		return nil
	}
	d.ownCounters = nil
	if all, _, lost := own.Servers(); lost > 0 && d.opt.Progress != nil {
		d.opt.Progress(fmt.Sprintf("the coverage counters of %d of %d servers were lost", lost, all))
	}
	if _, err := own.Flush(context.Background()); !errors.Is(err, counters.ErrNone) {
		return err
	}
	return nil
}

// saveCounters is called before the server is killed, also if it has ended by itself. The caller holds the node's Ops, and calls count
// after the kill: only then is it known how a server ended that was just about to.
func (inc *incarnation) saveCounters() (count func()) {
	store := inc.node.d.counters
	if store == nil || inc.counted {
		return func() {}
	}
	inc.counted = true
	saved := false
	switch {
	case inc.host == nil && inc.hasEnded():
	case inc.family != nil:
		for _, p := range inc.family.Members() {
			saved = store.Save(p.PID) || saved
		}
	default:
		saved = store.Save(inc.cmd.Process.Pid)
	}
	return func() { store.Ended(inc.fate(saved)) }
}

func (inc *incarnation) fate(saved bool) counters.Fate {
	switch {
	case saved:
		return counters.Kept
	case inc.host != nil || !inc.hasEnded() || inc.status == "signal: killed": // no crash sends that, whatever the log says
		return counters.Lost
	case inc.status == "exit status 0" || inc.status == "exit status 1": // a Go panic, or a signal behind a shell, has another code
		return counters.Kept
	case oracle.NewExitError(inc.node.Name(), inc.status, inc.log()).Crashed:
		return counters.Crashed
	}
	return counters.Lost
}

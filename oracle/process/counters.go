package process

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/internal/runenv"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/counters"
)

// keepCounters chooses the store for the servers' coverage counters, if there is one, and points their environment to it.
func (d *Driver) keepCounters(ctx context.Context) {
	if d.counters = runenv.Of(ctx).Counters; d.counters == nil {
		if own := counters.Beside(d.opt.Binary.Argv[0]); own != nil {
			d.counters, d.ownCounters = own, own
		}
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

func (inc *incarnation) fate(saved bool) runenv.CountersFate {
	switch {
	case saved:
		return runenv.CountersKept
	case inc.host != nil || !inc.hasEnded() || inc.status == "signal: killed": // no crash sends that, whatever the log says
		return runenv.CountersLost
	case inc.status == "exit status 0" || inc.status == "exit status 1": // a Go panic, or a signal behind a shell, has another code
		return runenv.CountersKept
	case oracle.NewExitError(inc.node.Name(), inc.status, inc.log()).Crashed:
		return runenv.CountersCrashed
	}
	return runenv.CountersLost
}

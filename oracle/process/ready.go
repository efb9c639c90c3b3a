package process

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"

	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

// verify waits until the incarnation is ready, and checks that it is the server that answers on its port.
func (n *node) verify(ctx context.Context, inc *incarnation) error {
	ctx, cancel := n.Starting(ctx, inc.meter, n.d.opt.StartTimeout)
	defer cancel()
	await := n.awaitRedis
	switch {
	case inc.scheduler != nil:
		return n.awaitScheduled(ctx, inc)
	case inc.family != nil:
		await = n.awaitCommand
	case inc.host == nil:
		n.record(inc.cmd.Process.Pid)
	}
	info, err := await(ctx, inc)
	if err != nil {
		return err
	}
	n.SetServing(true)
	n.mu.Lock()
	n.info = info
	n.mu.Unlock()
	return nil
}

// record saves the pids so that a later run can kill the processes. Errors are ignored: either the processes have exited, which the caller
// notices, or the system cannot identify them, which need not stop the run.
func (n *node) record(pids ...int) { _ = n.d.run.Record(n.Dir(), pids...) }

// awaitRedis waits for launch.ReadyLine in the log, and then expects Redis's replies.
func (n *node) awaitRedis(ctx context.Context, inc *incarnation) (info probe.Info, err error) {
	select {
	case <-inc.done:
		return info, n.endedEarly(inc)
	case <-ctx.Done():
		if err = ctx.Err(); errors.Is(err, context.DeadlineExceeded) {
			err = fmt.Errorf("no line %q in its log: %w", launch.ReadyLine, err)
		}
		return info, n.abandon(inc, "wait for readiness", err)
	case <-inc.ready:
	}
	if info, err = probe.Ask(ctx, n.Addr()); err != nil && !launch.Locked(err, n.Directives) {
		if inc.hasEnded() {
			return info, n.endedEarly(inc)
		}
		return info, n.abandon(inc, "check identity", err)
	}
	if pid := inc.cmd.Process.Pid; info.PID != 0 && info.PID != pid {
		// A wrapper's server is in the wrapper's process group.
		if pgid, err := syscall.Getpgid(info.PID); err != nil || pgid != pid {
			return info, n.abandon(inc, "check identity", launch.ErrPortTaken)
		}
		n.record(pid, info.PID)
	}
	// A server with both kinds of port reports the plain one.
	if n.TLS == nil && info.Port != 0 && info.Port != n.Port.Client() {
		return info, n.abandon(inc, "check identity", fmt.Errorf("the server says it listens on port %d, not %d", info.Port, n.Port.Client()))
	}
	return info, nil
}

func (n *node) awaitScheduled(ctx context.Context, inc *incarnation) error {
	if err := inc.scheduler.AwaitReady(ctx, n.Addr(), inc.done); err != nil {
		return n.abandon(inc, "wait for readiness", err)
	}
	if inc.hasEnded() {
		return n.endedEarly(inc)
	}
	n.SetServing(true)
	return nil
}

// awaitCommand waits until a user's server answers PING.
func (n *node) awaitCommand(ctx context.Context, inc *incarnation) (info probe.Info, err error) {
	wait := launch.Wait{Addr: n.Addr(), HasPassword: launch.HasPassword(n.Directives), Ended: inc.done, Likely: inc.ready}
	if n.d.learning {
		wait.Progress = n.d.opt.Progress
	}
	// Otherwise the server has shown that it listens where it should, and is only slow.
	if n.d.learning || oracle.SetsPlace(n.Directives) {
		wait.Listeners = inc.family.Listeners
	}
	switch err := wait.Await(ctx); {
	case errors.Is(err, launch.ErrEnded):
		return info, n.endedEarly(inc)
	case err != nil:
		return info, n.abandon(inc, "wait for readiness", err)
	}
	n.SetServing(true) // it has answered, so an exit from here on is no refusal
	if n.d.learning || n.d.reportsPID {
		info = launch.Describe(ctx, n.Addr(), n.d.cmd.name)
	}
	// The pid in INFO may be that of a proxy's backend, or from another pid namespace.
	server := 0
	switch {
	case inc.family.UsesContainers():
	case info.PID == 0:
		inc.family.Members() // records the server now, because a daemon that is dying no longer shows its environment
	case info.PID == inc.cmd.Process.Pid || inc.family.Has(info.PID):
		server = info.PID
	case slices.ContainsFunc(proc.Listeners(info.PID), func(a netip.AddrPort) bool { return a.Port() == n.Port.Client() }):
		return info, n.abandon(inc, "check identity", launch.ErrPortTaken)
	}
	inc.serves(n.Addr(), server)
	return info, nil
}

func (n *node) endedEarly(inc *incarnation) error {
	cause := inc.err
	if inc.err == nil {
		cause = errors.New("stopped")
	}
	// A user's server may have failed on a port of its own choice, and would do so again.
	if launch.AddressInUse(inc.log()) && (!n.d.learning || launch.Occupied(n.Addr(), n.BusAddr())) {
		cause = fmt.Errorf("%w: %w", launch.ErrPortTaken, cause)
	}
	return &oracle.StartError{Node: n.Name(), Stage: "wait for readiness", Cause: cause, Addr: n.Addr(), Bus: n.BusAddr(), Dir: n.Dir()}
}

// abandon ends the incarnation and returns the error with the log's last lines.
func (n *node) abandon(inc *incarnation, stage string, cause error) error {
	if err := inc.kill(); err != nil {
		cause = fmt.Errorf("%w; %w", cause, err)
	}
	return n.startError(stage, cause)
}

func (n *node) startError(stage string, cause error) error {
	return &oracle.StartError{
		Node: n.Name(), Stage: stage, Cause: resources.Note(cause), Log: oracle.LogExcerpt(n.log.String()),
		Addr: n.Addr(), Bus: n.BusAddr(), Dir: n.Dir(),
	}
}

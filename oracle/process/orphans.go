package process

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/internal/family"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

var _ oracle.ParentKiller = (*node)(nil)

// KillParent implements oracle.ParentKiller. A command's wrappers are killed with the server.
func (n *node) KillParent() error {
	n.Ops.Lock()
	defer n.Ops.Unlock()
	inc := n.current()
	if inc.host != nil || inc.hasEnded() { // a hosted server does not fork
		return n.kill()
	}
	all := proc.Tree(inc.cmd.Process.Pid)
	if inc.family != nil {
		if inc.family.UsesContainers() {
			return fmt.Errorf("%w: a container ends with its first process", errors.ErrUnsupported)
		}
		all = inc.family.Members()
	}
	server, found := n.serverAmong(all)
	if !found {
		return fmt.Errorf("%w: the server's process is not visible from here", errors.ErrUnsupported)
	}
	children := slices.DeleteFunc(proc.Tree(server), func(p proc.Status) bool { return p.PID == server })
	parents := slices.DeleteFunc(all, func(p proc.Status) bool {
		return slices.ContainsFunc(children, func(c proc.Status) bool { return c.PID == p.PID })
	})
	n.hasOrphans = true
	count := inc.saveCounters()
	defer count()
	inc.mu.Lock()
	inc.wanted, inc.sparesChildren = true, true
	inc.mu.Unlock()
	for _, p := range parents {
		_ = syscall.Kill(p.PID, syscall.SIGKILL) // it may have exited with another one
	}
	if err := inc.awaitEnd(killTimeout); err != nil {
		return err
	}
	return family.AwaitGone(parents)
}

// serverAmong finds the first process that listens on the node's port. Parents come before their children.
func (n *node) serverAmong(processes []proc.Status) (pid int, found bool) {
	for _, p := range processes {
		if slices.ContainsFunc(proc.Listeners(p.PID), func(a netip.AddrPort) bool { return a.Port() == n.Port.Client() }) {
			return p.PID, true
		}
	}
	return 0, false
}

// endOrphans kills what KillParent has spared. Those processes still work in the node's directory.
func (n *node) endOrphans() error {
	if !n.hasOrphans {
		return nil
	}
	_, err := family.In(n.Dir()).Kill()
	return err
}

package container

import (
	"errors"
	"fmt"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

var _ oracle.Disk = (*node)(nil)

// LimitFiles implements oracle.Disk. It sets the limit from outside, because an image need not have a tool for that.
// The first process of a container is not killed by SIGXFSZ.
func (n *node) LimitFiles(size int64) error {
	n.Ops.Lock()
	defer n.Ops.Unlock()
	ctx, cancel := clock.WithTimeout(n.d.nodes.Closing, answerTime)
	defer cancel()
	if n.box.guest {
		return fmt.Errorf("%w: the node shares its container with others", errors.ErrUnsupported)
	}
	pid, err := n.box.pid(ctx)
	if err != nil {
		return err
	}
	processes := proc.Tree(pid)
	if n.d.custom() && len(processes) > 1 {
		return fmt.Errorf("%w: SIGXFSZ would kill a server that is not the first process of its container", errors.ErrUnsupported)
	}
	n.Limited.Store(true)
	return launch.LimitFiles(processes, size)
}

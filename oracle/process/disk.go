package process

import (
	"errors"
	"fmt"
	"os/signal"
	"sync"
	"syscall"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

var _ oracle.Disk = (*node)(nil)

// ignoreFileLimitSignal makes every server inherit that SIGXFSZ is ignored, so that a write beyond the limit of LimitFiles fails instead
// of killing it. A Go program does nothing on that signal anyway.
var ignoreFileLimitSignal = sync.OnceFunc(func() { signal.Ignore(syscall.SIGXFSZ) })

// LimitFiles implements oracle.Disk.
func (n *node) LimitFiles(size int64) error {
	n.Ops.Lock()
	defer n.Ops.Unlock()
	n.Limited.Store(true)
	switch inc := n.current(); {
	case inc.host != nil:
		return errors.New("the node shares its process with others")
	case inc.hasEnded():
		return errNotRunning
	case inc.family == nil:
		return launch.LimitFiles(proc.Tree(inc.cmd.Process.Pid), size)
	case inc.family.UsesContainers():
		return fmt.Errorf("%w: the command starts a container", errors.ErrUnsupported)
	default:
		return launch.LimitFiles(inc.family.Members(), size)
	}
}

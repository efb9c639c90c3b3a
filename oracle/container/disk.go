package container

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/moby/moby/client"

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
	ctx, cancel := context.WithTimeout(n.d.nodes.Closing, answerTime)
	defer cancel()
	id := n.box.c.GetContainerID()
	res, err := n.d.eng.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return err
	}
	if res.Container.State == nil || !res.Container.State.Running {
		return errors.New("the server is not running")
	}
	// The engine's pids are valid here only if it runs on this kernel, in our pid namespace.
	pid := res.Container.State.Pid
	if cgroup, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cgroup"); !strings.Contains(string(cgroup), id) {
		return fmt.Errorf("%w: the container's process is not visible from here", errors.ErrUnsupported)
	}
	processes := proc.Tree(pid)
	if n.d.custom() && len(processes) > 1 {
		return fmt.Errorf("%w: SIGXFSZ would kill a server that is not the first process of its container", errors.ErrUnsupported)
	}
	n.limited = true
	return launch.LimitFiles(processes, size)
}

//go:build !linux || portable

package process

import (
	"os/exec"
	"syscall"
)

// spawn starts cmd in its own process group. Only Linux kills a child with its parent, so here that is left to Close and to the next run's
// sweep.
func spawn(cmd *exec.Cmd, _ spawnOptions) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd.Start()
}

// awaitExit returns false: this system cannot wait without reaping.
func awaitExit(int) bool { return false }

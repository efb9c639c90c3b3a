package counters

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"time"
)

// export has the program's runtime write the sums. Only its initializers and finalizers run.
func (p *program) export(ctx context.Context, dir string, env []string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, p.Path)
	cmd.Dir, cmd.Stderr, cmd.Env = dir, &stderr, append(env, "LD_LIBRARY_PATH="+os.Getenv("LD_LIBRARY_PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Ptrace: true, Pdeathsig: syscall.SIGKILL} // it stops before its first instruction
	runtime.LockOSThread()                                                           // the tracer is a thread
	defer runtime.UnlockOSThread()
	if err := cmd.Start(); err != nil {
		return err
	}
	if err := p.resume(cmd.Process.Pid); err != nil {
		cancel()
		return errors.Join(err, cmd.Wait())
	}
	// The runtimes report a file that they cannot write, and leave the exit code alone.
	err := cmd.Wait()
	if said := strings.TrimSpace(stderr.String()); err != nil {
		return fmt.Errorf("%w: %s", err, said)
	} else if strings.Contains(said, "profiling") || strings.Contains(said, "LLVM Profile") || strings.Contains(said, "coverage") {
		return errors.New(said)
	}
	return nil
}

func (p *program) resume(pid int) error {
	if _, err := syscall.Wait4(pid, nil, 0, nil); err != nil {
		return err
	}
	if err := p.access(pid, os.O_WRONLY, p.load); err != nil {
		return err
	}
	return syscall.PtraceDetach(pid)
}

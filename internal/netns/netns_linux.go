//go:build !portable

package netns

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// stageVariable gives the child its stage and the descriptor of a socket to its parent, as in "setup 7". The child writes to the socket why
// it declines, and stops when it reads EOF.
const stageVariable = "SLOTDIFF_NETNS"

// The child sets up the namespace, and then executes itself again without the capabilities that this needed.
const (
	stageSetup = "setup"
	stageRun   = "run"
)

const self = "/proc/self/exe"

// Rerun runs this program with the same arguments in a new namespace, and returns its exit code. The program must call Enter.
// It is asked to stop when ctx ends or this process dies.
func Rerun(ctx context.Context) (code int, err error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	link := os.NewFile(uintptr(fds[0]), "child")
	defer link.Close()
	cmd, err := start(fds[1])
	unix.Close(fds[1])
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrUnavailable, withAdvice(err))
	}
	// A signal would not do: the child also gets the terminal's, and exits at once on a second one.
	defer context.AfterFunc(ctx, func() { _ = unix.Shutdown(fds[0], unix.SHUT_WR) })()
	reason, _ := io.ReadAll(link) // EOF comes when the child exits
	err = cmd.Wait()
	switch {
	case len(reason) > 0:
		return 0, fmt.Errorf("%w: %s", ErrUnavailable, reason)
	case cmd.ProcessState == nil || !cmd.ProcessState.Exited():
		return 0, fmt.Errorf("in the network namespace: %w", err)
	}
	return cmd.ProcessState.ExitCode(), nil
}

// withAdvice says what to do if the system forbids user namespaces. Ubuntu 24.04 lets a program make one, but not configure it.
func withAdvice(err error) error {
	if !errors.Is(err, os.ErrPermission) && !errors.Is(err, syscall.ENOSPC) {
		return err
	}
	return fmt.Errorf("%w. This user may not make namespaces: run slotdiff as root, or allow user namespaces "+
		"(on Ubuntu 24.04: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0)", err)
}

// start tries without a user namespace first. The child inherits link under its own number, so that it also keeps the
// descriptors which arguments such as /dev/fd/3 name.
func start(link int) (cmd *exec.Cmd, err error) {
	if _, err := unix.FcntlInt(uintptr(link), unix.F_SETFD, 0); err != nil {
		return nil, err
	}
	const flags = syscall.CLONE_NEWNET | syscall.CLONE_NEWNS
	for _, attr := range []*syscall.SysProcAttr{{Cloneflags: flags}, {
		Cloneflags:  flags | syscall.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getuid(), HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getgid(), HostID: os.Getgid(), Size: 1}},
		AmbientCaps: []uintptr{unix.CAP_NET_ADMIN, unix.CAP_SYS_ADMIN},
	}} {
		cmd = &exec.Cmd{Path: self, Args: os.Args, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, SysProcAttr: attr}
		cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%s %d", stageVariable, stageSetup, link))
		if err = cmd.Start(); err == nil {
			return cmd, nil
		}
	}
	return nil, errors.Unwrap(err)
}

// parent is the socket to the process that called Rerun.
var parent *os.File

// Enter reports whether Rerun started this process. If so, it has checked that only loopback can be reached, and the
// returned context ends when the parent asks for that.
func Enter(ctx context.Context) (_ context.Context, inside bool) {
	stage, number, _ := strings.Cut(os.Getenv(stageVariable), " ")
	fd, err := strconv.Atoi(number)
	if err != nil {
		return ctx, false
	}
	parent = os.NewFile(uintptr(fd), "parent")
	if err := errors.Join(onlyLoopback(), os.Unsetenv(stageVariable)); err != nil {
		Decline(err)
	}
	if stage == stageSetup {
		runtime.LockOSThread() // capabilities belong to a thread
		if err := setUp(); err != nil {
			Decline(withAdvice(err))
		}
		Decline(syscall.Exec(self, os.Args, append(os.Environ(), stageVariable+"="+stageRun+" "+number)))
	}
	unix.CloseOnExec(fd)
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		_, _ = io.Copy(io.Discard, parent) // the parent writes nothing
	}()
	return ctx, true
}

// Decline ends a process that Rerun started, and makes Rerun return ErrUnavailable with the reason.
func Decline(reason error) {
	if _, err := fmt.Fprint(parent, reason); err != nil {
		fmt.Fprintln(os.Stderr, reason)
	}
	os.Exit(125)
}

// onlyLoopback returns an error if an interface other than loopback is up. A new namespace may have tunnels that are down.
func onlyLoopback() error {
	all, err := net.Interfaces()
	for _, i := range all {
		if i.Flags&net.FlagUp != 0 && i.Flags&net.FlagLoopback == 0 {
			return fmt.Errorf("the network is not isolated: the interface %s is up, and only loopback may be", i.Name)
		}
	}
	return err
}

// resolvers are the directories with the Unix sockets of daemons that would look up names outside the namespace.
var resolvers = []string{"/run/nscd", "/run/systemd/resolve", "/run/avahi-daemon"}

func setUp() error {
	if err := LoopbackUp(); err != nil {
		return err
	}
	for _, dir := range resolvers {
		if _, err := os.Stat(dir); err != nil {
			continue
		}
		err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, "")
		if err == nil {
			err = unix.Mount("none", dir, "tmpfs", unix.MS_RDONLY, "")
		}
		if err != nil {
			return fmt.Errorf("hide %s: %w", dir, err)
		}
	}
	return unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0)
}

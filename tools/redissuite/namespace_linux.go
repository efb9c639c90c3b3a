package main

import (
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/internal/netns"
)

// inside is the environment variable that gives the process in the namespace its working directory.
const inside = "REDISSUITE_INSIDE"

// onlyLoopback puts a process in new network and PID namespaces. It can reach only loopback, and its children die with it.
func onlyLoopback() *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWPID | syscall.CLONE_NEWNS}
	if os.Getuid() != 0 {
		attr.Cloneflags |= syscall.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}
	}
	return attr
}

// runInside brings loopback up and runs the program there.
func runInside(dir string, argv []string) error {
	if err := netns.LoopbackUp(); err != nil {
		return err
	}
	// The tests look up processes by id, so /proc must be the namespace's own, and the mount must not propagate.
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return err
	}
	if err := unix.Mount("proc", "/proc", "proc", 0, ""); err != nil {
		return err
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, os.Stdout, os.Stderr
	return cmd.Run()
}

package server

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"syscall"

	"github.com/slotdiff/slotdiff/node/command/config"
)

// inBackground is the environment variable that marks the process started by daemonize.
const inBackground = "SLOTNODE_IN_BACKGROUND"

// daemonize re-executes the program in a new session without a terminal, and reports whether this process should exit. Redis forks instead,
// which a multithreaded program cannot do. Mirrors server.c:daemonize.
func daemonize(cfg *config.Config, args []string) (done bool, err error) {
	if !cfg.Bool("daemonize") || os.Getenv(inBackground) != "" || supervisor(cfg) != "" {
		return false, os.Unsetenv(inBackground)
	}
	if slices.Contains(args, "-") {
		return true, errors.New("daemonize: a daemon cannot read its configuration from stdin; pass a file")
	}
	exe, err := os.Executable()
	if err != nil {
		return true, fmt.Errorf("daemonize: %w", err)
	}
	cmd := exec.Command(exe, args...)
	cmd.Env = append(os.Environ(), inBackground+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return true, fmt.Errorf("daemonize: %w", err)
	}
	return true, cmd.Process.Release()
}

// defaultPIDFile is used by a daemon that has no pidfile directive (server.h:CONFIG_DEFAULT_PID_FILE).
const defaultPIDFile = "/var/run/redis.pid"

// writePIDFile writes the pid file and returns a function that removes it. A failure is logged and does not prevent startup. Mirrors
// server.c:createPidFile.
func (s *server) writePIDFile() (remove func()) {
	name := s.cfg.Text("pidfile")
	if name == "" && s.cfg.Bool("daemonize") && supervisor(s.cfg) == "" {
		name = defaultPIDFile
		s.cfg.Force("pidfile", name)
	}
	if name == "" {
		return func() {}
	}
	name = s.inDir(name)
	if err := os.WriteFile(name, []byte(strconv.Itoa(pid)+"\n"), 0o644); err != nil {
		s.log.warning("Failed to write PID file: %s", reason(err))
		return func() {}
	}
	return func() {
		s.log.notice("Removing the pid file.")
		os.Remove(name)
	}
}

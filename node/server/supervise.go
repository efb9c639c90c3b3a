package server

import (
	"net"
	"os"
	"syscall"

	"github.com/slotdiff/slotdiff/node/command/config"
)

// supervisor returns "systemd", "upstart" or "", from the supervised directive and the environment. Mirrors server.c:redisIsSupervised.
func supervisor(cfg *config.Config) string {
	mode := cfg.Text("supervised")
	if (mode == "auto" || mode == "upstart") && os.Getenv("UPSTART_JOB") != "" {
		return "upstart"
	}
	if (mode == "auto" || mode == "systemd") && os.Getenv("NOTIFY_SOCKET") != "" {
		return "systemd"
	}
	return ""
}

// notifySupervisor reports a state to systemd. Under upstart, the process signals readiness by stopping itself until upstart continues it.
func (s *server) notifySupervisor(state string) {
	if !s.ownsProcess {
		return
	}
	switch supervisor(s.cfg) {
	case "upstart":
		if state == ready {
			_ = syscall.Kill(pid, syscall.SIGSTOP) // a process may always stop itself
		}
	case "systemd":
		c, err := net.Dial("unixgram", os.Getenv("NOTIFY_SOCKET"))
		if err == nil {
			_, err = c.Write([]byte(state))
			c.Close()
		}
		if err != nil {
			s.log.warning("systemd supervision error: sd_notify: %v", err)
		}
	}
}

// States of sd_notify(3).
const (
	ready    = "STATUS=Ready to accept connections\nREADY=1\n"
	stopping = "STOPPING=1\n"
)

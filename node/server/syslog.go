package server

import (
	"log/syslog"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/config"
)

// dialSyslog opens the system log.
type dialSyslog func(as syslog.Priority, ident string) (*syslog.Writer, error)

// enableSyslog copies every line to syslog if syslog-enabled is on. If syslog is unreachable, that is logged once, and the node's own log
// still has every line, as in Redis. Mirrors that part of server.c:initServer.
func (l *logger) enableSyslog(cfg *config.Config, dial dialSyslog) {
	if !cfg.Bool("syslog-enabled") {
		return
	}
	facility := syslog.LOG_USER
	if name := cfg.Text("syslog-facility"); name != "user" {
		facility = syslog.LOG_LOCAL0 + syslog.Priority(name[len("local")]-'0')<<3
	}
	system, err := dial(facility|syslog.LOG_NOTICE, cfg.Text("syslog-ident"))
	if err != nil {
		l.warning("Can't connect to syslog: %v", err)
		return
	}
	l.mu.Lock()
	l.syslog = system
	l.mu.Unlock()
}

// writeSyslog ignores errors, because the line is also in the node's own log.
func writeSyslog(w *syslog.Writer, level cluster.Level, text string) {
	switch level {
	case cluster.LevelDebug:
		_ = w.Debug(text)
	case cluster.LevelVerbose:
		_ = w.Info(text)
	case cluster.LevelNotice:
		_ = w.Notice(text)
	default:
		_ = w.Warning(text)
	}
}

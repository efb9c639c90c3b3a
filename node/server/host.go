package server

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/command/config"
)

// host is the server as the engine sees it.
type host server

// The engine finds these by type assertion, so a changed signature would silently turn a feature off.
var _ interface {
	command.DataHost
	command.SlotHost
	command.Stopper
	command.Recorder
	command.Buffering
	command.Attendant
	command.Reloader
	command.Gauges
	command.UserFile
} = (*host)(nil)

func (h *host) Log(level cluster.Level, text string) { h.log.Log(level, text) }

func (h *host) Sleep(us int64) {
	for end := h.clock.micros() + us; h.clock.micros() < end; {
		select {
		case <-time.After(h.clock.realDuration(end - h.clock.micros())):
		case <-h.clock.changed: // consuming the signal is safe: the event loop resets its timer after the sleep
		case <-h.ctx.Done():
			return
		}
	}
}

func (h *host) Apply(directive string) error {
	switch directive {
	case "dir":
		return h.chdir(h.cfg.Text("dir"))
	case "appendonly":
		return (*server)(h).setAppendOnly(h.cfg.Bool("appendonly"))
	case "aof-disable-auto-gc":
		if h.aof != nil {
			h.aof.KeepHistory = h.cfg.Bool(directive)
			return h.aof.DropHistory()
		}
	case "proto-max-bulk-len", "client-query-buffer-limit":
		for _, c := range h.conns {
			c.in.SetLimits((*server)(h).queryLimits())
		}
	case "watchdog-period", "hz":
		(*server)(h).setWatchdog()
	case "proc-title-template":
		showTitle(h.cfg, h.file)
	case "port":
		return (*server)(h).relisten("Unable to listen on this port. Check server logs.")
	case "bind":
		return (*server)(h).relisten("Failed to bind to specified addresses.")
	case "oom-score-adj", "oom-score-adj-values":
		return (*server)(h).adjustOOM()
	case "key-load-delay":
		h.loadDelay.Store(h.cfg.Int(directive))
	case "loglevel":
		h.log.setLevel(level(h.cfg))
	}
	return nil
}

// inDir resolves a file name relative to the dir directive.
func (s *server) inDir(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(s.dir, name)
}

// chdir changes the directory that relative paths start from, including that of nodes.conf. The log stays where it was opened. The process
// keeps its working directory, because several nodes may share it.
func (h *host) chdir(dir string) error {
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(h.dir, dir)
	}
	_, err := os.ReadDir(dir)
	if name := h.cfg.Text("cluster-config-file"); err == nil && h.nodes != nil && !filepath.IsAbs(name) {
		err = h.nodes.move(filepath.Join(dir, name))
	}
	if err == nil {
		err = (*server)(h).openDataDir(dir)
	}
	if err != nil {
		return errors.New(reason(err))
	}
	h.cfg.Force("dir", dir)
	return nil
}

func (h *host) Rewrite(cfg *config.Config) error { return rewrite(h.file, cfg) }

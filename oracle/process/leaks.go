package process

import (
	"context"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

// LeakSanitizer looks for leaks when a process exits, so the servers of a sanitizer build are asked to end before they are killed.

const (
	// probeExit is how long the first server gets to end, and cleanExit one of a sanitizer build, which has a report to symbolize.
	probeExit, cleanExit = 3 * time.Second, 15 * time.Second
	// wrapperExit is how long a wrapper may outlive its server.
	wrapperExit = 500 * time.Millisecond
)

// stopProbe stops the server that has identified the driver, and notes whether it looks for leaks when it ends.
func (d *Driver) stopProbe(n *node) error {
	if inc := n.current(); d.asksForLeaks && !inc.family.UsesContainers() && inc.expectExit() {
		inc.terminate(probeExit)
		d.findsLeaks = crash.CheckedLeaks(n.Log())
	}
	return n.Stop()
}

// Exit implements crash.Sanitized.
func (n *node) Exit() {
	n.Ops.Lock()
	defer n.Ops.Unlock()
	n.endCleanly()
}

// endCleanly lets a sanitizer build exit. SIGTERM alone would wait for its replicas, and SHUTDOWN alone may be refused. The caller holds Ops.
func (n *node) endCleanly() {
	inc := n.current()
	if !n.d.id.FindsLeaks || inc == nil || !inc.expectExit() {
		return
	}
	if inc.scheduler != nil { // only its scheduler can reach it; the real port of that number is somebody else's
		return
	}
	_ = inc.freeze(syscall.SIGCONT) // a server that stays paused is killed
	c := probe.ClientOver(n.TLS, n.Addr())
	defer c.Close()
	c.Do(context.Background(), "SHUTDOWN", "NOSAVE", "NOW", "FORCE")
	inc.terminate(cleanExit)
}

// expectExit makes the server's end no error. It reports whether that is still to come.
func (inc *incarnation) expectExit() bool {
	inc.mu.Lock()
	defer inc.mu.Unlock()
	inc.asked = inc.asked || !inc.exited
	return !inc.exited
}

// terminate sends SIGTERM to the server, and not to a wrapper that would take it along. It waits for the end, at most for limit.
func (inc *incarnation) terminate(limit time.Duration) {
	inc.mu.Lock()
	server := inc.server
	inc.mu.Unlock()
	if server == 0 {
		inc.signal(syscall.SIGTERM)
	} else if !inc.hasEnded() && (server == inc.cmd.Process.Pid || inc.family.Has(server)) {
		_ = syscall.Kill(server, syscall.SIGTERM) // it may have ended just now
	}
	for end := inc.meter.In(limit); !end.Passed(); {
		select {
		case <-inc.done:
			return
		case <-time.After(detachedPoll):
		}
		if server == 0 {
			continue
		}
		if _, runs := proc.Get(server); !runs {
			server = 0
			end = inc.meter.In(wrapperExit)
		}
	}
}

// Killed implements crash.Sanitized.
func (n *node) Killed() bool {
	inc := n.current()
	inc.mu.Lock()
	defer inc.mu.Unlock()
	return inc.wanted
}

package server

import (
	"runtime"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// watchdog logs the event loop's stack when one iteration takes longer than watchdog-period. Mirrors debug.c:sigalrmSignalHandler and its
// setup.
type watchdog struct {
	timer  *time.Timer // nil until the watchdog is first enabled
	period time.Duration
}

// setWatchdog applies watchdog-period. It raises a period so short that an idle node would trigger it.
func (s *server) setWatchdog() {
	ms := s.cfg.Int("watchdog-period")
	if least := 1000 / s.cfg.Int("hz") * 2; ms != 0 && ms < least {
		ms = least
		s.cfg.Force("watchdog-period", itoa(int(ms)))
	}
	s.watchdog.period = time.Duration(ms) * time.Millisecond
	if s.watchdog.timer == nil && ms != 0 {
		s.watchdog.timer = time.AfterFunc(s.watchdog.period, func() {
			s.log.write(cluster.LevelWarning, "--- WATCHDOG TIMER EXPIRED ---\n"+eventLoopStacks()+"--------")
		})
	}
	s.resetWatchdog()
}

// resetWatchdog restarts the period, or stops the timer if the period is zero.
func (s *server) resetWatchdog() {
	switch w := &s.watchdog; {
	case w.timer == nil:
	case w.period == 0:
		w.timer.Stop()
	default:
		w.timer.Reset(w.period)
	}
}

// eventLoopStacks returns the stacks of all event loops in this process.
func eventLoopStacks() string {
	b := make([]byte, 1<<20)
	var out strings.Builder
	for stack := range strings.SplitSeq(string(b[:runtime.Stack(b, true)]), "\n\n") {
		if strings.Contains(stack, "node/server.(*server).eventLoop(") {
			out.WriteString(stack + "\n")
		}
	}
	return out.String()
}

package suite

import (
	"os"
	"path/filepath"
	"strconv"
	"time"
)

// timerSlack is how late this process's timers may fire during a suite. It is a fraction of the shortest polling interval.
const timerSlack = time.Millisecond

// lazyTimers lets the kernel coalesce this process's timers. Otherwise Go's sysmon, which sleeps for microseconds, costs a tenth of the
// harness's CPU time. Only root may set this for other threads; for other users nothing changes.
func lazyTimers() {
	threads, _ := filepath.Glob("/proc/self/task/*")
	for _, t := range threads {
		_ = os.WriteFile(filepath.Join("/proc", filepath.Base(t), "timerslack_ns"), strconv.AppendInt(nil, int64(timerSlack), 10), 0)
	}
}

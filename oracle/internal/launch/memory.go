package launch

import (
	"fmt"
	"os"
	"strings"

	"github.com/slotdiff/slotdiff/oracle"
)

// memoryKills returns how many processes Linux has killed for lack of memory since it started, those in containers included. It is zero on other
// systems.
func memoryKills() (count int) {
	text, _ := os.ReadFile("/proc/vmstat")
	_, after, _ := strings.Cut(string(text), "\noom_kill ")
	_, _ = fmt.Sscan(after, &count) // the count stays zero without the line
	return count
}

// explainKill returns the status of a server that has ended unasked. SIGKILL does not name its sender, so it is put down to a lack of memory if the
// kernel has killed any process for that reason since [memoryKills] was before.
func explainKill(status string, before int) string {
	isKilled := strings.HasPrefix(status, "signal: killed") || status == "exit status 137" // a shell or docker run reports the signal so
	if isKilled && memoryKills() > before {
		return oracle.KilledForMemory
	}
	return status
}

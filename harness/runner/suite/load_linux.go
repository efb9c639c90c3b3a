package suite

import (
	"os"
	"strconv"
	"strings"
)

// runnableTasks returns how many tasks are running or waiting for a CPU, or 0 if that is unknown.
func runnableTasks() int {
	b, _ := os.ReadFile("/proc/loadavg") // 0.20 0.18 0.12 3/80 11206
	if f := strings.Fields(string(b)); len(f) > 3 {
		running, _, _ := strings.Cut(f[3], "/")
		n, _ := strconv.Atoi(running)
		return n
	}
	return 0
}

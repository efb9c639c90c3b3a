package crash

import (
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	kvrocksHead = lazyre.New(`Ooops! .* got signal: .*\((\d+)\)`)
	// cpptraceFrame matches "#1 0x562e in Cluster::Read(int) at cluster.cc:10". The function and the place may each be missing.
	cpptraceFrame = lazyre.New(`^#\d+ +(?:0x[0-9a-f]+|\(inlined\))(?: +in (.*?))?(?: at (\S+))?\s*$`)
)

// readKvrocks reads what the signal handler of Kvrocks logs.
func readKvrocks(r *Report, lines []string) int {
	m := kvrocksHead.FindStringSubmatch(lines[0])
	if m == nil {
		return 0
	}
	r.Kind, r.Terse = "signal "+m[1], true
	return r.kvrocksStack(lines)
}

// kvrocksStack reads the first line of such a report and the stack that cpptrace prints below it, and returns the number of lines.
func (r *Report) kvrocksStack(lines []string) (n int) {
	r.show(lines[0])
	for n = 1; n < len(lines); n++ {
		m := cpptraceFrame.FindStringSubmatch(lines[n])
		if m == nil && !strings.Contains(lines[n], "Stack trace (") {
			break
		}
		if m == nil || m[1] == "SegvHandler" || systemLibrary.MatchString(m[2]) {
			continue
		}
		if name := nativeFunction(m[1]); name != "" {
			r.addFrame(name, lines[n])
		}
	}
	return n
}

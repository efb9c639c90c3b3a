package crash

import (
	"fmt"
	"slices"
	"strings"
	"syscall"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// redisLogLine matches a line that Redis writes only if its log level allows it.
var redisLogLine = lazyre.New(`^\d+:([A-Z] \d+ \w+ \d+ |signal-handler )`)

// reportedSignals are the signals for which Redis writes a report (debug.c:setupSigSegvHandler).
var reportedSignals = []syscall.Signal{syscall.SIGSEGV, syscall.SIGBUS, syscall.SIGFPE, syscall.SIGILL, syscall.SIGABRT}

// Announce returns the log of a process that has ended with a status, with the heading that Redis's report lacks at "loglevel nothing".
// Any other log is returned as it is.
//
// At that level Redis prints only its stacks. They are no report by themselves, because its watchdog prints the same and continues.
// A signal gets the key that it has at any other level. The text of an assertion or a panic is lost, so their functions name them.
func Announce(log, status string) string {
	const stackHeading = "------ STACK TRACE ------"
	signal := SignalIn(status)
	if !slices.Contains(reportedSignals, signal) || !strings.Contains(log, stackHeading) {
		return log
	}
	lines := splitLines(log)
	if r := final(lines); r != nil && r.Class == Fatal {
		return log
	}
	// The server has survived the stacks before its last log line. Of the others the first counts, because the report itself may crash.
	stack := -1
	for i := len(lines) - 2; i >= 0 && !redisLogLine.MatchString(lines[i+1]); i-- {
		if lines[i] == stackHeading {
			stack = i
		}
	}
	if stack < 0 {
		return log
	}
	heading := "slotdiff: the log level hides the BUG REPORT START of an assertion or a panic"
	if lines[stack+1] == "EIP:" { // only the handler of a signal knows the instruction
		heading = fmt.Sprintf("slotdiff: the exit status says that the server crashed by signal: %d", signal)
	}
	return strings.Join(slices.Insert(lines, stack, heading), "\n")
}

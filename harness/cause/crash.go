package cause

import "github.com/slotdiff/slotdiff/internal/base/crash"

// Crash names a crash by the report in the server's log: what went wrong, and the two innermost functions of the server's own code.
// It is empty if the log has no report.
func Crash(log string) string {
	if r := crash.Final(log); r != nil {
		return r.Key()
	}
	return ""
}

// crashReport returns the report in the first of the logs that names a cause, or nil.
func crashReport(logs ...string) *crash.Report {
	for _, log := range logs {
		if r := crash.Final(log); r != nil && r.Key() != "" {
			return r
		}
	}
	return nil
}

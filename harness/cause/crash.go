package cause

import (
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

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

// furtherLeaks returns a cause for each leak of the target at the end of a case, apart from the one that names its fault.
func furtherLeaks(step *verdict.Step) (out []verdict.Cause) {
	f := step.Target.Fault
	for _, r := range crash.Leaks(f.Detail) {
		if f.Report != "" && f.Report != r.Key() {
			key := causekey.Key{Kind: string(Invariant), Subject: "logged " + r.Key()}.String()
			out = append(out, verdict.Cause{Key: key, Kind: string(Invariant), Title: "target: invariant at the end: " + r.Key(), General: key})
		}
	}
	return out
}

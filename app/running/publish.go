package running

import (
	"errors"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// publish is the last phase of [Run]. It writes the files for CI, prints the end of the report, and returns the error that carries the
// exit code.
func publish(r *opened, e *executed, ruled ruling) error {
	sum := ruled.summary
	unwritten := errors.Join(ruled.unwritten, r.Output.WriteForCI(sum))
	notes := slices.Concat(report.Untested(sum), ruled.notes, r.suite.Notes(e.cases, r.isFullRun(e)))
	if r.Times > 1 {
		notes = append(notes, reproduced(e.cases.Results))
	}
	if r.replay != nil {
		notes = slices.Concat(notes, r.replay.after(e.cases.Results), r.replay.doubts(e.cases.Results))
	}
	for _, note := range notes {
		e.out.Note(note)
	}
	unprinted := exit.Prefixed("print", e.out.End(sum, ruled.dir))
	r.Output.Warn(r.suite.Fallback(r.Servers.Oracle))
	return exit.After(sum.ExitCode, errors.Join(ruled.problems, unwritten, unprinted))
}

// reproduced says how many of the runs of --times showed a difference or a failure.
func reproduced(results []*verdict.Result) string {
	n := 0
	for _, r := range results {
		if r.Verdict != verdict.Pass && r.Verdict != verdict.Skip {
			n++
		}
	}
	return fmt.Sprintf("reproduced %d of %d", n, len(results))
}

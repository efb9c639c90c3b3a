package running

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/app/running/history"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/internal/transport"
)

// This file relates a run to the earlier runs on the same servers.

// historyFile returns the path of the file that keeps the results of earlier runs. Each combination of target, reference and related flags has its own
// file.
func historyFile(ctx context.Context, o Options) string {
	names := []string{o.Servers.Target, o.Servers.Oracle, strconv.FormatBool(o.Rules.New), o.Rules.TopologyHook}
	return history.File(o.Output.Dir, append(names, transport.Flags(ctx)...)...)
}

// Failed is --failed: it selects the cases that failed when they last ran.
type Failed struct {
	// Dir is the directory of the earlier run. Named is set if the user has chosen Dir, so that only the results in Dir count, not the history of all
	// runs.
	Dir   string
	Named bool
	// Adopted has the flags that were taken over from the earlier run, such as --target, as command-line arguments.
	Adopted []string
}

// cases returns the names of the failed cases. Any patterns narrow them.
func (f *Failed) cases(ctx context.Context, o Options, patterns []string) ([]string, error) {
	past, err := history.Read(historyFile(ctx, o))
	if f.Named || err != nil || len(past.Results) == 0 {
		sum, err := evidence.ReadSummary(f.Dir)
		if err != nil {
			return nil, err
		}
		past = history.Of(sum.Cases...)
	}
	failed := slices.DeleteFunc(past.Failed(), func(name string) bool {
		if !selection.IsSelectable(name) {
			reporting.Lines(o.Output.Stderr)("left out: " + name + ", which is no case here")
		}
		return !selection.IsSelectable(name)
	})
	if len(patterns) > 0 {
		wanted, _, err := selection.Valid(patterns, scenario.MixesAll)
		if err != nil {
			return nil, err
		}
		failed = slices.DeleteFunc(failed, func(name string) bool {
			return !slices.ContainsFunc(wanted, func(c *scenario.Case) bool { return c.Name() == name })
		})
	}
	if len(failed) == 0 {
		return nil, errors.New("no failed case is left; run without the flag to check the others")
	}
	return failed, nil
}

// recordProgress compares this run with the history of earlier results, and then adds this run's results to the history. An error in the history file
// is only a warning. A job whose output is public keeps no history, because the file might name a crash of a released build.
func (r *opened) recordProgress(sum *evidence.Summary) {
	sum.Unselected = selection.Unselected(sum)
	if r.Servers.Control || r.Times > 1 || r.Output.IsPublic() {
		return
	}
	past, err := history.Read(r.historyFile)
	if err != nil {
		r.Output.Warn(fmt.Sprintf("the earlier results cannot be read, so they start over: %v", err))
	}
	if r.replay != nil && r.replay.earlier != nil && len(sum.Cases) == 1 {
		r.replay.earlier.Case = sum.Cases[0].Case // the saved copy of a case has another name
		past.Add([]evidence.CaseEntry{*r.replay.earlier})
	}
	sum.Progress = past.Compare(sum.Cases, r.partial)
	if r.partial {
		sum.Unselected = selection.Unselected(sum, past.Cases()...)
	}
	selectable := slices.DeleteFunc(slices.Clone(sum.Cases), func(c evidence.CaseEntry) bool { return !selection.IsSelectable(c.Case) })
	if err := history.Append(r.historyFile, selectable); err != nil {
		r.Output.Warn(fmt.Sprintf("the results cannot be kept for the next run: %v", err))
	}
}

// maxAnnounced is how many fixed causes a run with --failed prints while it runs. The result at the end counts all of them.
const maxAnnounced = 5

// fixAnnouncer returns a function that prints the causes that a case no longer has, as soon as the case ends. With --failed, the cases that still fail
// may wait long for their timeouts, and the good news should not wait for them.
func (r *opened) fixAnnouncer(out report.Printer) func(evidence.CaseEntry) {
	if r.failed == nil || r.Output.IsPublic() {
		return func(evidence.CaseEntry) {}
	}
	past, _ := history.Read(r.historyFile) // recordProgress warns of an error
	announced := map[string]bool{}
	return func(c evidence.CaseEntry) {
		for _, change := range past.Compare([]evidence.CaseEntry{c}, false).Changes {
			if change.Trend == overview.NewlyRight && !announced[change.Title] && len(announced) < maxAnnounced {
				announced[change.Title] = true
				out.Note(fmt.Sprintf("%s in %s: %s", change.Trend, c.Case, safetext.Line(change.Title)))
			}
		}
	}
}

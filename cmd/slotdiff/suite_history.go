package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
	"github.com/slotdiff/slotdiff/internal/harness/history"
	"github.com/slotdiff/slotdiff/internal/harness/overview"
)

// historyFile is that of the servers, as the flags describe them.
func (o *suiteOptions) historyFile(ctx context.Context) string {
	servers := []string{o.target, o.oracle, strconv.FormatBool(o.gate.New), o.gate.TopologyHook}
	return history.File(o.out, append(servers, transport.Flags(ctx)...)...)
}

// recordProgress compares a run with the earlier results in a file, and adds its own. A problem with the file is only a warning.
// A job whose output is public keeps no history, which might name a crash that has shipped.
func (s *session) recordProgress(file string, sum *evidence.Summary) {
	sum.Unselected = unselected(sum)
	if s.control || s.times > 1 || evidence.HidesShipped(s.format == "github") {
		return
	}
	past, err := history.Read(file)
	if err != nil {
		s.warn(fmt.Sprintf("the earlier results cannot be read, so they start over: %v", err))
	}
	if s.replayed != nil && len(sum.Cases) == 1 {
		s.replayed.Case = sum.Cases[0].Case // the saved copy of a case has another name
		past.Add([]evidence.CaseEntry{*s.replayed})
	}
	sum.Progress = past.Compare(sum.Cases, s.partial)
	if s.partial {
		sum.Unselected = unselected(sum, past.Cases()...)
	}
	past.Add(slices.DeleteFunc(slices.Clone(sum.Cases), func(c evidence.CaseEntry) bool { return !isSelectable(c.Case) }))
	if err := past.Write(file); err != nil {
		s.warn(fmt.Sprintf("the results cannot be kept for the next run: %v", err))
	}
}

// unselected returns [evidence.Summary].Unselected. kept names the cases whose earlier results complete the summary.
func unselected(sum *evidence.Summary, kept ...string) int {
	for i := range sum.Cases {
		kept = append(kept, sum.Cases[i].Case)
	}
	return catalog.CountOthers(kept)
}

// maxAnnounced is how many fixes a round prints before its end. Its result counts all.
const maxAnnounced = 5

// fixAnnouncer returns what prints the newly right causes of a case as soon as it ends. The cases of --failed that still fail may wait
// for their timeouts much longer.
func (s *session) fixAnnouncer(file string, out report.Printer) func(evidence.CaseEntry) {
	if !s.failed.wanted || evidence.HidesShipped(s.format == "github") {
		return func(evidence.CaseEntry) {}
	}
	past, _ := history.Read(file) // recordProgress warns of an error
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

package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/internal/harness/history"
)

// historyFile is that of the servers, as the flags describe them.
func (o *suiteOptions) historyFile(ctx context.Context) string {
	servers := []string{o.target, o.oracle, strconv.FormatBool(o.gate.New), o.gate.TopologyHook}
	return history.File(o.out, append(servers, transport.Flags(ctx)...)...)
}

// recordProgress compares a run with the earlier results in a file, and adds its own. A problem with the file is only a warning.
// A job whose output is public keeps no history, which might name a crash that has shipped.
func (s *session) recordProgress(file string, sum *evidence.Summary) {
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
	past.Add(slices.DeleteFunc(slices.Clone(sum.Cases), func(c evidence.CaseEntry) bool { return !isSelectable(c.Case) }))
	if err := past.Write(file); err != nil {
		s.warn(fmt.Sprintf("the results cannot be kept for the next run: %v", err))
	}
}

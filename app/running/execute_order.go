package running

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/app/running/history"
	"github.com/slotdiff/slotdiff/app/running/locate"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle"
)

// preferences selects the cases that are likeliest to fail in this run, so that they begin first. A short run never asks, and reads nothing.
func (r *opened) preferences(ctx context.Context) []suite.Preference {
	touched := sync.OnceValue(func() locate.Touched {
		if r.suite.Target.Identity().How == oracle.Bundled {
			return locate.TouchedInNode(ctx, r.change)
		}
		return locate.TouchedBy(r.change)
	})
	failed := sync.OnceValue(func() []string {
		past, _ := history.Read(r.historyFile) // recordProgress warns of an error
		return past.Failed()
	})
	return []suite.Preference{
		func(c *scenario.Case) bool { return touched().HasFunctionOf(c) },
		func(c *scenario.Case) bool { return slices.Contains(failed(), c.Name()) },
		func(c *scenario.Case) bool { return touched().HasFileOf(c) },
	}
}

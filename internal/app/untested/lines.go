package untested

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/app/linecov"
	"github.com/slotdiff/slotdiff/internal/base/probes"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// changedLines gives the changed lines of an ordinary build probes. Its zero value does nothing.
type changedLines struct {
	base   *linecov.Base
	set    *probes.Set
	probed *linecov.Probed
	// whyNot says why they have none. That alone fails no run.
	whyNot error
}

// begin returns the context in which to open the target.
func (c *changedLines) begin(ctx context.Context, base *linecov.Base, dir *rundir.Dir) context.Context {
	c.base = base
	var path string
	if path, c.whyNot = dir.Node("probes"); c.whyNot == nil {
		c.set, c.whyNot = probes.New(ctx, path)
	}
	return probes.With(ctx, c.set)
}

// arm is called once the target is open.
func (c *changedLines) arm(ctx context.Context) {
	if c.set == nil {
		return
	}
	if c.probed, c.whyNot = c.base.Probe(ctx, c.set); c.whyNot != nil {
		c.set.Off()
	}
}

// drop takes its place for a target that has counters.
func (c *changedLines) drop() {
	if c.set != nil {
		c.set.Off()
	}
	*c = changedLines{}
}

// coverage is nil if the run has not wanted probes.
func (c *changedLines) coverage() *evidence.Coverage {
	switch {
	case c.whyNot != nil:
		return &evidence.Coverage{Probes: true, Error: c.whyNot.Error()}
	case c.probed != nil:
		return c.probed.Coverage()
	}
	return nil
}

package untested

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/app/linecov"
	"github.com/slotdiff/slotdiff/internal/base/breakpoints"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// changedLines gives the changed lines of an ordinary build breakpoints. Its zero value does nothing.
type changedLines struct {
	base  *linecov.Base
	set   *breakpoints.Set
	armed *linecov.Armed
	// whyNot says why they have none. That alone fails no run.
	whyNot error
}

// begin returns the context in which to open the target.
func (c *changedLines) begin(ctx context.Context, base *linecov.Base, dir *rundir.Dir) context.Context {
	c.base = base
	var path string
	if path, c.whyNot = dir.Node("breakpoints"); c.whyNot == nil {
		c.set, c.whyNot = breakpoints.New(ctx, path)
	}
	return breakpoints.With(ctx, c.set)
}

// arm is called once the target is open.
func (c *changedLines) arm(ctx context.Context) {
	if c.set == nil {
		return
	}
	if c.armed, c.whyNot = c.base.Arm(ctx, c.set); c.whyNot != nil {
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

// coverage is nil if the run has not wanted breakpoints.
func (c *changedLines) coverage() *evidence.Coverage {
	switch {
	case c.whyNot != nil:
		return &evidence.Coverage{Probes: true, Error: c.whyNot.Error()}
	case c.armed != nil:
		return c.armed.Coverage()
	}
	return nil
}

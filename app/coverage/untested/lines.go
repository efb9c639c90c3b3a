package untested

import (
	"context"

	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/oracle/breakpoints"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// changedLines puts breakpoints on the changed lines of a build without coverage counters. The zero value does nothing.
type changedLines struct {
	base  *linecov.Base
	set   *breakpoints.Set
	armed *linecov.Armed
	// whyNot says why the lines have no breakpoints. That alone does not fail a run.
	whyNot error
}

// begin builds the library that sets breakpoints.
func (c *changedLines) begin(ctx context.Context, base *linecov.Base, dir *rundir.Dir) {
	c.base = base
	var path string
	if path, c.whyNot = dir.Node("breakpoints"); c.whyNot == nil {
		c.set, c.whyNot = breakpoints.New(ctx, path)
	}
}

// arm sets the breakpoints. It must be called after the target is open, because only then is the target's program known.
func (c *changedLines) arm(ctx context.Context) {
	if c.set == nil {
		return
	}
	if c.armed, c.whyNot = c.base.Arm(ctx, c.set); c.whyNot != nil {
		c.set.Off()
	}
}

// drop turns the breakpoints off. It is called instead of arm for a target that has coverage counters, and so needs none.
func (c *changedLines) drop() {
	if c.set != nil {
		c.set.Off()
	}
	*c = changedLines{}
}

// coverage returns which changed lines have run, or why that is unknown. It returns nil if the run has not asked for breakpoints.
func (c *changedLines) coverage() *evidence.Coverage {
	switch {
	case c.whyNot != nil:
		return &evidence.Coverage{Probes: true, Error: c.whyNot.Error()}
	case c.armed != nil:
		return c.armed.Coverage()
	}
	return nil
}

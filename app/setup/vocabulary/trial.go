package vocabulary

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/oracle"
)

// Prepare returns the case that two builds run in place of c. A sheet that RESTOREs damaged payloads loses those that the reference does not survive,
// which takes up to some seconds to find out. Any other case stays as it is.
func Prepare(ctx context.Context, reference, target oracle.Driver, c *scenario.Case) *scenario.Case {
	if !startsBoth([2]oracle.Driver{reference, target}) || !matrix.HasUnsafe(c) {
		return c
	}
	safe, err := withoutFatal(ctx, reference, c)
	if err != nil || ctx.Err() != nil { // all calls are then sent, and the judge rules on each crash
		return c
	}
	return safe
}

// withoutFatal returns a copy of a sheet that does not send the calls which crash or hang the reference. It finds them by trying the unsafe calls
// on the reference first ([matrix.HoldFatal]). The target has no say in what is left out.
func withoutFatal(ctx context.Context, reference oracle.Driver, sheet *scenario.Case) (*scenario.Case, error) {
	t := &trial{ctx: ctx, driver: register.Unwatched(reference)} // crashes are expected here, and are no failures of the run
	defer t.stop()
	return matrix.HoldFatal(sheet, t)
}

const (
	// trialTimeout is how long the reference gets to answer a call that is tried in advance. It is far below the limit of a step, so that a call
	// which passes here is not taken for a hang later.
	trialTimeout = time.Second
	// maxFatal is how many calls may crash or hang the reference before no more are tried in advance, because that reference fails on nearly
	// everything. The remaining calls are sent untried, and the judge rules on them.
	maxFatal = 200
)

// trial is a node of the reference on which unsafe calls are tried in advance ([matrix.Trial]). The node is replaced after each failure.
type trial struct {
	ctx      context.Context
	driver   oracle.Driver
	settings [][]string

	node  oracle.Node  // nil until it is needed
	conn  *client.Conn // nil without a node
	fatal int
}

// Configure sends a command that changes a setting, and keeps it for the nodes that start later. It implements [matrix.Trial].
func (t *trial) Configure(command []string) {
	t.settings = append(t.settings, command)
	if t.conn != nil {
		_, _ = t.conn.Do(command...) // if this fails, the next call shows it
	}
}

// Survives reports whether send succeeds on the node, and implements [matrix.Trial]. A call that cannot be tried counts as survived, so that the
// sheet sends it.
func (t *trial) Survives(send func(*client.Conn) bool) bool {
	if t.fatal == maxFatal || t.ctx.Err() != nil {
		return true
	}
	if t.node == nil && t.start() != nil {
		t.fatal = maxFatal
		return true
	}
	if send(t.conn) {
		return true
	}
	t.stop()
	t.fatal++
	return false
}

func (t *trial) start() error {
	n, err := t.driver.Start(t.ctx, standalone)
	if err != nil {
		return err
	}
	t.node = n
	if t.conn, err = client.Dial(t.ctx, n.Addr(), trialTimeout); err != nil {
		return err
	}
	_, err = t.conn.Pipeline(t.settings...)
	return err
}

func (t *trial) stop() {
	if t.node != nil {
		t.conn.Close()
		_ = t.node.Stop() // the driver's Close reports a node that is left over
	}
	t.node, t.conn = nil, nil
}

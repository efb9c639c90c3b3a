package vocabulary

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/harness/matrix"
	"github.com/slotdiff/slotdiff/internal/harness/register"
	"github.com/slotdiff/slotdiff/oracle"
)

// withoutFatal holds back the calls of a sheet that crash or hang the reference: it is [matrix.HoldFatal] with a trial on the reference. The target
// has no say in what is held back.
func withoutFatal(ctx context.Context, reference oracle.Driver, sheet *scenario.Case) (*scenario.Case, error) {
	t := &trial{ctx: ctx, driver: register.Unwatched(reference)} // crashes are expected here, and are no failures of the run
	defer t.stop()
	return matrix.HoldFatal(sheet, t)
}

const (
	// trialTimeout is far below the limit of a step, so that a call which passes the trial is not taken for a hang later.
	trialTimeout = time.Second
	// maxFatal is the number of fatal calls after which the trial gives up on a reference that fails on nearly everything. The remaining calls are
	// sent untried, and the judge rules on them.
	maxFatal = 200
)

// trial implements [matrix.Trial]. It replaces its node after each failure.
type trial struct {
	ctx      context.Context
	driver   oracle.Driver
	settings [][]string

	node  oracle.Node  // nil until it is needed
	conn  *client.Conn // nil without a node
	fatal int
}

// Configure implements [matrix.Trial].
func (t *trial) Configure(command []string) {
	t.settings = append(t.settings, command)
	if t.conn != nil {
		_, _ = t.conn.Do(command...) // the next call shows a failure
	}
}

// Survives implements [matrix.Trial]. A call that cannot be tried counts as survived, so that it is sent.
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
	if t.conn, err = client.Dial(t.ctx, n.Addr(), slowdown.Limit(t.ctx, trialTimeout)); err != nil {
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

package execute

import (
	"context"
	"errors"
	"time"

	"github.com/slotdiff/slotdiff/harness/runner/internal/verb"
	"github.com/slotdiff/slotdiff/internal/base/crash"
	"github.com/slotdiff/slotdiff/oracle"
)

func (c *call) exits(ctx context.Context, op *verb.Exits) (Output, error) {
	n := c.node
	select {
	case <-ctx.Done():
		return Output{}, ctx.Err()
	case <-time.After(op.Within):
		n.down = false
		return status("running"), nil
	case <-n.live.Done():
	}
	if end, is := errors.AsType[*oracle.ExitError](n.live.Err()); is && end.Crashed {
		return Output{}, n.crash()
	}
	// Two sanitizer builds compare all their leaks at the end of the case.
	if report := crash.Final(n.live.Log()); report != nil && report.Class == crash.Leak && !(c.side.pair && n.driver.Identity().FindsLeaks) {
		return Output{}, n.crash()
	}
	n.down = true
	n.closeConns()
	return status("exited"), nil
}

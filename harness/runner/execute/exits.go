package execute

import (
	"context"
	"errors"
	"time"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// running is the answer of a node that has not exited.
const running = "running"

func (c *call) exits(ctx context.Context, op *verb.Exits) (Output, error) {
	n := c.node
	end := c.side.deadline(ctx, op.Within)
	if verb.Is(c.Step.Expect, running) {
		end = clock.In(op.Within)
	}
	for exited := false; !exited; {
		select {
		case <-ctx.Done():
			return Output{}, ctx.Err()
		case <-time.After(end.Left()):
			if end.Passed() {
				n.down = false
				return status(running), nil
			}
		case <-n.live.Done():
			exited = true
		}
	}
	if exit, is := errors.AsType[*oracle.ExitError](n.live.Err()); is && exit.Crashed {
		return Output{}, n.crash()
	}
	// Two sanitizer builds compare all their leaks at the end of the case, so a leak does not count as a crash here.
	comparesLeaks := c.side.referenceKind == refkind.OtherBuild && n.driver.Identity().FindsLeaks
	if report := crash.Final(n.live.Log()); report != nil && report.Class == crash.Leak && !comparesLeaks {
		return Output{}, n.crash()
	}
	n.down = true
	n.closeConns()
	return status("exited"), nil
}

package live

import (
	"context"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
)

const (
	// pollInterval is the pause between two polls of a cluster of six nodes.
	pollInterval = 100 * time.Millisecond
	// maxStretch is how many times its limit a wait may take in real time.
	maxStretch = 3
	// dataLimit is how long keys, routes or files may be wrong while all nodes agree.
	dataLimit = 6 * time.Second
)

func (c *cluster) interval() time.Duration {
	return pollInterval * time.Duration(1+len(c.members)/12)
}

// await polls until try finds nothing, and otherwise returns its last violation. While the reference is slow, a poll counts as one interval however
// long it takes, so the limit stretches on a busy machine. Beyond maxStretch the run is abandoned without a verdict.
func (c *cluster) await(ctx context.Context, limit time.Duration, try func() *record.Violation) error {
	began := c.clock.Start()
	var lasted time.Duration // how long a check has kept failing although the nodes agree
	for spent, last := time.Duration(0), c.clock.Now(); ; {
		v := try()
		took := c.interval()
		if !c.machine.busySince(last) {
			took = max(took, c.clock.Since(last))
		}
		last, spent, lasted = c.clock.Now(), spent+took, lasted+took
		grace := c.grace(v)
		if grace == forever {
			lasted = 0
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case v == nil:
			return nil
		case spent >= limit || lasted > grace:
			return v
		case began.Elapsed() > maxStretch*limit:
			c.locked(func() { c.run.Starved, c.run.Awaited, v.At, v.Step = true, v, c.now(), c.steps })
			c.abort()
		}
		c.sleep(ctx, c.interval())
	}
}

// grace returns how long a check may fail while all nodes agree. It is forever for the checks that wait for them to agree.
func (c *cluster) grace(v *record.Violation) time.Duration {
	switch {
	case v == nil:
	case slices.Contains([]record.Check{record.Placement, record.ReplicasSame, record.Routes, record.Saved}, v.Check):
		return dataLimit
	case v.Check == record.Detects:
		return check.ReportLife(c.timeout)
	}
	return forever
}

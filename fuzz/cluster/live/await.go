package live

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

const (
	// pollInterval is the pause between two polls of a cluster of six nodes.
	pollInterval = 100 * time.Millisecond
	// dataLimit is how long keys, routes or files may be wrong while all nodes agree.
	dataLimit = 6 * time.Second
)

func (c *cluster) interval() time.Duration {
	return pollInterval * time.Duration(1+len(c.members)/12)
}

// addrs returns the addresses of the nodes.
func (c *cluster) addrs() (addrs []netip.AddrPort) {
	for _, m := range c.members {
		addrs = append(addrs, m.at().addr)
	}
	return addrs
}

// await polls until try finds nothing. It returns the last violation once the limit has passed in the nodes' own time.
func (c *cluster) await(ctx context.Context, limit time.Duration, try func() *record.Violation) error {
	end := c.clock.In(slowdown.Limit(ctx, limit)).And(ctx, c.addrs()...)
	agreed := end.Stopwatch() // it has run since the nodes last disagreed
	for {
		isLast := end.Passed()
		v := try()
		grace := c.grace(v)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case v == nil:
			return nil
		case isLast:
			return v
		case grace == forever:
			agreed = end.Anew(dataLimit).Stopwatch()
		case agreed.Elapsed() > slowdown.Limit(ctx, grace):
			return v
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

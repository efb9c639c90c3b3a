package sim

import "github.com/slotdiff/slotdiff/node/cluster"

// epoch is what a correct clock shows when the simulation begins.
const epoch cluster.Time = 1_700_000_000_000

// clock is a host's clock. It runs at its own rate and may jump ahead. It never goes back, because node/server uses a monotonic clock.
type clock struct {
	base  cluster.Time // the local time at since
	since int64        // virtual time
	rate  int64        // local milliseconds per 1000 virtual ones
}

func (c *clock) local(now int64) cluster.Time { return c.base + (now-c.since)*c.rate/1000 }

// virtual returns the first virtual time, not before now, at which the clock shows at least t.
func (c *clock) virtual(t cluster.Time, now int64) int64 {
	return max(now, c.since+((t-c.base)*1000+c.rate-1)/c.rate)
}

// skew jumps ahead and changes the rate.
func (c *clock) skew(now, jump, rate int64) {
	*c = clock{base: c.local(now) + jump, since: now, rate: rate}
}

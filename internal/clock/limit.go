package clock

import (
	"context"
	"net/netip"
	"time"

	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// Deadline is the end of a wait for some servers. It passes when their [Stopwatch] has reached its length, so it moves later while the machine holds
// them up. For example, with a limit of one second, a server that sleeps misses it after one second, however busy the machine is. One that loops
// misses it after a second of processor time, which may take twenty on a busy machine.
//
// The zero value has passed.
type Deadline struct {
	watch  Stopwatch
	length time.Duration
}

const (
	// look is how often a server is looked at while it is being held up beyond the real time of its limit.
	look = 50 * time.Millisecond
	// maxHeldUp is by how much the machine can prolong a wait, so that every wait ends.
	maxHeldUp = 5 * time.Minute
)

// Limit returns the deadline for something that the server at an address must do within d of its own time. --slowdown multiplies d.
func Limit(ctx context.Context, d time.Duration, server netip.AddrPort) Deadline {
	return Of(ctx).In(slowdown.Limit(ctx, d)).watching(metersAt(ctx, server))
}

// ClusterLimit is [Limit] for something that needs several servers, or slotdiff's own puppets, relays or clients.
func ClusterLimit(ctx context.Context, d time.Duration, servers ...netip.AddrPort) Deadline {
	return Of(ctx).In(slowdown.Limit(ctx, d)).And(ctx, servers...)
}

// Limit is the function [Limit] for the meter's server, in real time. The server need not have an address.
func (m *Meter) Limit(ctx context.Context, d time.Duration) Deadline {
	return m.In(slowdown.Limit(ctx, d))
}

// In returns the deadline that is d of the server's own time from now.
func (m *Meter) In(d time.Duration) Deadline { return In(d).watching([]*Meter{m}) }

// In returns the deadline that is d from now, and that only a standstill moves. It is for a time that is meant to pass, and for a wait whose process
// slotdiff cannot see, such as one for the container engine.
func (t Time) In(d time.Duration) Deadline { return Deadline{t.Start(), d} }

// In is [Time.In] in real time.
func In(d time.Duration) Deadline { return Time{}.In(d) }

// And returns the deadline as a [ClusterLimit] that also watches some more servers from now on.
func (d Deadline) And(ctx context.Context, servers ...netip.AddrPort) Deadline {
	return d.watching(withSelf(metersAt(ctx, servers...)))
}

// Anew returns a deadline on the same servers that is length from now.
func (d Deadline) Anew(length time.Duration) Deadline {
	var same []*Meter
	for _, server := range d.watch.servers {
		same = append(same, server.meter)
	}
	return d.watch.on.In(length).watching(same)
}

func (d Deadline) watching(servers []*Meter) Deadline {
	if d.length > 0 {
		d.watch = d.watch.watching(servers, min(stale, max(fresh, d.length/2)))
	}
	return d
}

// Later returns the deadline with more time.
func (d Deadline) Later(by time.Duration) Deadline { return Deadline{d.watch, d.length + by} }

// Stopwatch returns the stopwatch that has run since the start.
func (d Deadline) Stopwatch() Stopwatch { return d.watch }

// IsZero reports whether d is the zero value.
func (d Deadline) IsZero() bool { return d.watch.began.IsZero() }

// Left returns how long to wait before asking again, because the deadline may move meanwhile. It is not positive once the deadline has passed.
func (d Deadline) Left() time.Duration {
	if d.IsZero() {
		return 0
	}
	known := d.watch.lap(Forever) // a new reading could only add time
	inRealTime := d.length - known.real
	if inRealTime > 0 {
		return max(inRealTime, d.length-known.own)
	}
	if len(d.watch.servers) == 0 || -inRealTime > maxHeldUp {
		return inRealTime
	}
	now := d.watch.lap(fresh)
	left := d.length - now.own
	if left > 0 || now.waits {
		return max(left, look)
	}
	return left
}

// Passed reports whether no time is left.
func (d Deadline) Passed() bool { return d.Left() <= 0 }

// Time returns the real time at which to ask again, as a [net.Conn] takes it. It is zero for the zero deadline.
func (d Deadline) Time() time.Time {
	if d.IsZero() {
		return time.Time{}
	}
	return time.Now().Add(d.Left())
}

// Await calls read with the time that is left. If read times out and the deadline has moved meanwhile, Await calls read again.
func (d Deadline) Await[T any](ctx context.Context, timedOut func(error) bool, read func(context.Context, time.Duration) (T, error)) (T, error) {
	for left := d.Left(); ; {
		if len(d.watch.servers) == 0 {
			left = min(left, longestPoll) // a socket would make a limit on its peer of anything longer
		}
		v, err := read(ctx, left)
		if !timedOut(err) || ctx.Err() != nil {
			return v, err
		}
		if left = d.Left(); left <= 0 {
			return v, err
		}
	}
}

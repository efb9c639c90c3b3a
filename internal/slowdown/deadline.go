package slowdown

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/runenv"
)

// Deadline is a [clock.Deadline] that, in a context from [Watch], also moves later by the time that is lost to the machine's load. For example, while
// three threads are ready for each processor, a wait lasts three times as long. The zero value has already passed.
type Deadline struct {
	end   clock.Deadline
	meter runenv.LoadMeter // nil if the deadline does not move
	lost  time.Duration    // the time that the meter had counted as lost when the wait began
}

// After returns the deadline that is d from now on an idle machine. Unlike [Limit], it does not stretch d by the run's slowdown factor.
func After(ctx context.Context, d time.Duration) Deadline {
	out := Deadline{end: clock.In(d), meter: runenv.Of(ctx).Load}
	if out.meter != nil {
		out.lost = out.meter.Lost()
	}
	return out
}

// Left returns the time that is left. That is a lower bound, because the deadline may still move. It is not positive once the deadline has passed.
func (d Deadline) Left() time.Duration {
	left := d.end.Left()
	if d.meter != nil {
		left += d.meter.Lost() - d.lost
	}
	return left
}

// Passed reports whether no time is left.
func (d Deadline) Passed() bool { return d.Left() <= 0 }

// Await calls read with the time that is left until d. If read times out but the deadline has moved meanwhile, Await calls read again.
func Await[T any](ctx context.Context, d Deadline, timedOut func(error) bool, read func(context.Context, time.Duration) (T, error)) (T, error) {
	for left := d.Left(); ; {
		v, err := read(ctx, left)
		if left = d.Left(); !timedOut(err) || left <= 0 || ctx.Err() != nil {
			return v, err
		}
	}
}

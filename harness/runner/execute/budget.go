package execute

import (
	"context"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
)

// budget is the time that a case may take, in the own time of its nodes. It is paused while the case queues to start a server, because that wait
// depends on other cases. A nil budget is unlimited.
type budget struct {
	mu      sync.Mutex
	timer   *time.Timer
	end     clock.Deadline
	paused  clock.Stopwatch // has run since the pause began
	waiting int             // queued sides; the timer is paused while there are any
}

// withBudget returns a context that is canceled, with a cause that names the deadline, when the budget d is spent.
func withBudget(ctx context.Context, d time.Duration) (context.Context, *budget, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	b := &budget{end: clock.In(d)}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.timer = time.AfterFunc(d, func() {
		if b.spent() {
			cancel(fmt.Errorf("the case exceeded its deadline of %v", d))
		}
	})
	return ctx, b, func() {
		b.pause()
		cancel(nil)
	}
}

// watch leaves out the time in which the machine holds up these nodes, from now on.
func (b *budget) watch(ctx context.Context, nodes []netip.AddrPort) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.end = b.end.And(ctx, nodes...)
}

// spent reports whether the time is up. If the deadline has moved, it sets the timer again.
func (b *budget) spent() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.waiting > 0 {
		return false
	}
	left := b.end.Left()
	if left > 0 {
		b.timer.Reset(left)
	}
	return left <= 0
}

// pause stops the timer until resume has been called as many times.
func (b *budget) pause() {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiting++
	if b.waiting == 1 {
		b.timer.Stop()
		b.paused = clock.Start()
	}
}

func (b *budget) resume() {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiting--
	if b.waiting == 0 {
		b.end = b.end.Later(b.paused.Elapsed())
		b.timer.Reset(b.end.Left())
	}
}

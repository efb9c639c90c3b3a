package execute

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// budget is the time that a case may take. It is paused while the case queues to start a server, because that wait depends on other cases.
// A nil budget is unlimited.
type budget struct {
	mu      sync.Mutex
	timer   *time.Timer
	after   func(time.Duration) slowdown.Deadline
	end     slowdown.Deadline // valid while the timer runs
	left    time.Duration     // valid while it is paused
	waiting int               // queued sides; the timer is paused while there are any
}

// withBudget returns a context that is canceled, with a cause that names the deadline, when the budget d is spent.
func withBudget(ctx context.Context, d time.Duration) (context.Context, *budget, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	b := &budget{after: func(left time.Duration) slowdown.Deadline { return slowdown.After(ctx, left) }}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.end = b.after(d)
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

// spent reports whether the time is up. If the machine's load has moved the deadline, it sets the timer again.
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
		b.left = b.end.Left()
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
		b.end = b.after(b.left)
		b.timer.Reset(max(0, b.left))
	}
}

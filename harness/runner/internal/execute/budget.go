package execute

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// budget is the time that a case may take. It is paused while the case queues to start a server, because that wait depends on other cases.
// A nil budget is unlimited.
type budget struct {
	mu      sync.Mutex
	timer   *time.Timer
	left    time.Duration
	since   time.Time // when the timer was last resumed
	waiting int       // queued sides; the timer is paused while there are any
}

// withBudget returns a context that is canceled, with a cause that says so, when d is spent.
func withBudget(ctx context.Context, d time.Duration) (context.Context, *budget, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	b := &budget{left: d, since: time.Now()}
	b.timer = time.AfterFunc(d, func() { cancel(fmt.Errorf("the case exceeded its deadline of %v", d)) })
	return ctx, b, func() {
		b.pause()
		cancel(nil)
	}
}

// pause stops the timer until resume has been called as many times.
func (b *budget) pause() {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiting++
	if b.waiting == 1 && b.timer.Stop() {
		b.left -= time.Since(b.since)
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
		b.since = time.Now()
		b.timer.Reset(max(0, b.left))
	}
}

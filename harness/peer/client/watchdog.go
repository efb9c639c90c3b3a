package client

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// Watchdog notices a server that freezes while an engine waits for its reply. [Health] alone is asked when the wait has ended, and by then such a
// server may answer again, as if it had only lost the reply.
//
//	dog := client.Watch(ctx, node, replyTimeout)
//	defer dog.Stop()
//	if _, err := conn.Do("GET", "k"); err != nil {
//		return dog.Health(ctx, node)
//	}
//
// A nil Watchdog notices nothing.
type Watchdog struct {
	first   *time.Timer
	stopped atomic.Bool
	silence time.Duration
	froze   atomic.Bool
}

// Watch starts a watchdog for a server whose replies are awaited for limit, which must be well above [Pulse]. It sends one PING per Pulse, so work
// that ends sooner sees none of them, and costs only a timer.
func Watch(ctx context.Context, s Server, limit time.Duration) *Watchdog {
	// A PING follows the beginning of a freeze within one Pulse. Another Pulse makes sure that it is given up before the reply is.
	w := &Watchdog{silence: limit - 2*Pulse}
	w.first = time.AfterFunc(Pulse, func() {
		for !w.stopped.Load() {
			err := Ping(ctx, s.Addr(), w.silence)
			if IsTimeout(err) && ctx.Err() == nil && !w.stopped.Load() {
				w.froze.Store(true)
			}
			if w.Froze() || !clock.Sleep(ctx, Pulse) {
				return
			}
		}
	})
	return w
}

// Stop ends the PINGs. It must come before the server's port is given to another.
func (w *Watchdog) Stop() {
	if w != nil {
		w.stopped.Store(true)
		w.first.Stop()
	}
}

// Froze reports whether a PING has gone unanswered for nearly the whole limit.
func (w *Watchdog) Froze() bool { return w != nil && w.froze.Load() }

// Health is [Health], to which a server that has frozen hangs even if it has recovered.
func (w *Watchdog) Health(ctx context.Context, s Server) error {
	err := Health(ctx, s)
	if err == nil && w.Froze() {
		return fmt.Errorf("%w within %v; it answered later", ErrHangs, slowdown.Limit(ctx, w.silence))
	}
	return err
}

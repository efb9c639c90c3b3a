package feature

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// The usual limits suit a server that starts within usualStart and answers a simple command within usualReply. For a slower one they grow
// in proportion, up to maxSlowdown.
const (
	usualStart  = 2 * time.Second
	usualReply  = client.Pulse / 4
	maxSlowdown = 10
)

// measure times a PING, and returns the context for the other questions. A slow node gets them one at a time, so that none times out
// in the queue.
func (p *prober) measure(ctx context.Context) context.Context {
	p.try(patient(ctx), "PING")
	if p.replyTime > usualReply/4 {
		p.turn = make(chan struct{}, 1)
	}
	if slowdown.Factor(ctx) != 0 {
		return ctx
	}
	return slowdown.With(ctx, p.slowdown())
}

// patient returns the context for a question that is asked for its time.
func patient(ctx context.Context) context.Context {
	return slowdown.With(ctx, max(slowdown.Factor(ctx), maxSlowdown/2))
}

func (p *prober) answeredIn(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.replyTime = max(p.replyTime, d)
}

// slowdown returns the factor for the timings so far.
func (p *prober) slowdown() int {
	return min(maxSlowdown, 1+int(max(p.startTime/usualStart, p.replyTime/usualReply)))
}

package execute

import (
	"context"
	"strings"
	"testing"
	"time"
)

func TestBudgetEndsWithItsCause(t *testing.T) {
	ctx, _, cancel := withBudget(t.Context(), time.Millisecond)
	defer cancel()
	<-ctx.Done()
	if got := context.Cause(ctx).Error(); !strings.Contains(got, "deadline of 1ms") {
		t.Errorf("cause is %q, want one that names the deadline of 1ms", got)
	}
}

// A paused budget outlives a running one, however small it is.
func TestBudgetPausesWhileQueued(t *testing.T) {
	queueing, b, cancel := withBudget(t.Context(), time.Hour)
	defer cancel()
	b.pause()
	b.pause()
	b.mu.Lock()
	b.left = time.Millisecond
	b.mu.Unlock()
	b.resume() // one side is still queued
	other, _, cancelOther := withBudget(t.Context(), 20*time.Millisecond)
	defer cancelOther()
	<-other.Done()
	if queueing.Err() != nil {
		t.Fatal("the clock ran while a side was queueing")
	}
	b.resume()
	<-queueing.Done() // or the test times out
}

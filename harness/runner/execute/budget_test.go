package execute

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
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

func TestBudgetPausesWhileASideIsQueued(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		ctx, b, cancel := withBudget(t.Context(), 30*time.Second)
		defer cancel()
		b.pause()
		b.pause()
		<-time.After(time.Minute)
		b.resume() // one side is still queued
		<-time.After(time.Minute)
		b.resume()
		<-ctx.Done()
		if got, want := time.Since(begun), 150*time.Second; got != want {
			t.Errorf("the case ended after %v, want %v", got, want)
		}
	})
}

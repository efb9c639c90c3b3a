package slowdown

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestDeadlineMovesWithTheLoad(t *testing.T) {
	const limit = 10 * time.Second
	for name, row := range map[string]struct {
		load    float64
		busyFor time.Duration
		want    time.Duration
	}{
		"idle":               {0.5, time.Hour, limit},
		"busy":               {3, time.Hour, 3 * limit},
		"busy for a while":   {4, 8 * time.Second, limit + 6*time.Second},
		"beyond the maximum": {1000, time.Hour, maxLoad * limit},
	} {
		synctest.Test(t, func(t *testing.T) {
			begun := time.Now()
			ctx, stop := WatchLoad(t.Context(), func() float64 {
				if time.Since(begun) > row.busyFor {
					return 0
				}
				return row.load
			})
			defer stop()
			fixed := After(Unwatched(ctx), limit)
			_, err := Await(ctx, After(ctx, limit), func(err error) bool { return errors.Is(err, context.DeadlineExceeded) },
				func(ctx context.Context, left time.Duration) (int, error) {
					ctx, cancel := context.WithTimeout(ctx, left)
					defer cancel()
					<-ctx.Done()
					return 0, ctx.Err()
				})
			if got := time.Since(begun); err == nil || got < limit || (got-row.want).Abs() > row.want/100 || fixed.Left() != limit-got {
				t.Errorf("%s: waited %v, want %v; the fixed deadline has %v left", name, got, row.want, fixed.Left())
			}
		})
	}
}

func TestLateSampleIsLostTime(t *testing.T) {
	if got := lostIn(4*sampleEvery, 0); got != 3*sampleEvery {
		t.Errorf("lost %v", got)
	}
}

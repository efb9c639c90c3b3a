// Package parallel repeats a function concurrently.
package parallel

import (
	"context"
	"sync"
)

// Repeat calls run n times, at most width at once, and returns the results in order. It leaves out the calls during which ctx ended,
// because an interrupted run proves nothing.
func Repeat[T any](ctx context.Context, n, width int, run func(i int) T) []T {
	results, complete := make([]T, n), make([]bool, n)
	room := make(chan struct{}, max(1, width))
	var wg sync.WaitGroup
	for i := 0; i < n && ctx.Err() == nil; i++ {
		room <- struct{}{}
		wg.Go(func() {
			defer func() { <-room }()
			if ctx.Err() == nil {
				results[i] = run(i)
				complete[i] = ctx.Err() == nil
			}
		})
	}
	wg.Wait()
	var out []T
	for i, r := range results {
		if complete[i] {
			out = append(out, r)
		}
	}
	return out
}

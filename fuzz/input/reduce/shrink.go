package reduce

import (
	"context"
	"iter"
)

// Span is the part [Lo, Hi) of a list.
type Span struct{ Lo, Hi int }

// Batches yields the parts of a list to try removing, at most n at a time: halves, then quarters and so on, and single elements until a pass drops
// none. Each pass goes from the end, because earlier elements do not depend on later ones, and so that dropping a span does not shift the remaining
// spans. length returns the list's current length.
func Batches(ctx context.Context, n int, length func() int) iter.Seq[[]Span] {
	return func(yield func([]Span) bool) {
		for size := (length() + 1) / 2; size > 0; {
			before := length()
			for hi := before; hi > 0; hi = min(hi, length()) {
				var batch []Span
				for ; hi > 0 && len(batch) < n; hi -= size {
					batch = append(batch, Span{max(0, hi-size), hi})
				}
				if ctx.Err() != nil || !yield(batch) {
					return
				}
			}
			if size > 1 || length() == before {
				size /= 2
			}
		}
	}
}

// Spans is [Batches] for a caller that tries one part at a time.
func Spans(ctx context.Context, length func() int) iter.Seq2[int, int] {
	return func(yield func(lo, hi int) bool) {
		for batch := range Batches(ctx, 1, length) {
			if !yield(batch[0].Lo, batch[0].Hi) {
				return
			}
		}
	}
}

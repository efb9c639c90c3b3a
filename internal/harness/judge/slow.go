package judge

import "time"

// A busy machine can hold up one process for a moment, and it slows both sides alike.
const (
	longestStall = 2 * time.Second
	slowFactor   = 3
)

// Slow reports whether the target is to blame for a missed time limit, given how long each side took for the same step at the same time.
func Slow(target, reference time.Duration) bool {
	return target >= reference+longestStall && target >= slowFactor*reference
}

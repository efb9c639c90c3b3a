// Package fallback holds the contract's limits at which a node leaves hardened mode for good. The node applies them, the contract's
// card states them, and calibrate measures against them.
package fallback

const (
	// UnsafeAt is the probability of the unsafe state S2 at which the node falls back.
	UnsafeAt = 0.30
	// BreachAt is the share of a window's defended inputs that may not have an unsafe effect.
	BreachAt = 0.01
	// Breaches is how many windows in a row must reach BreachAt.
	Breaches = 2
)

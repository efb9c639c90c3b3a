package resources

import "context"

type simulatedKey struct{}

// Simulated returns a context whose time is not the machine's, as in testing/synctest. The machine's load then says nothing about it.
func Simulated(ctx context.Context) context.Context {
	return context.WithValue(ctx, simulatedKey{}, true)
}

// IsSimulated reports whether a context comes from [Simulated].
func IsSimulated(ctx context.Context) bool { return ctx.Value(simulatedKey{}) != nil }

package addition

import "context"

type allowedKey struct{}

// Allow returns a context in which the swarm lets the answers pass that only show a new command.
func Allow(ctx context.Context) context.Context { return context.WithValue(ctx, allowedKey{}, true) }

// Allowed reports whether ctx comes from [Allow].
func Allowed(ctx context.Context) bool { return ctx.Value(allowedKey{}) != nil }

package resources

import (
	"context"

	"github.com/slotdiff/slotdiff/internal/base/runenv"
)

// Simulated returns a context whose time is not the machine's, as in testing/synctest. The machine's load then says nothing about it.
func Simulated(ctx context.Context) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.Simulated = true })
}

// IsSimulated reports whether a context comes from [Simulated].
func IsSimulated(ctx context.Context) bool { return runenv.Of(ctx).Simulated }

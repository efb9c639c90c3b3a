package resources

import (
	"context"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// Simulated returns a context for code that runs on a fake clock, as in testing/synctest. The machine's load then says nothing about how long that
// code may take.
func Simulated(ctx context.Context) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.Simulated = true })
}

// IsSimulated reports whether a context comes from [Simulated].
func IsSimulated(ctx context.Context) bool { return runenv.Of(ctx).Simulated }

// Package slowdown says how many times longer than usual slotdiff waits for a slow server. It stretches only limits, which a server that is right
// never uses up, and no time that a case lets pass on purpose. A busy machine needs no factor, because limits count a server's own time (package
// clock).
//
// A context can also list what slotdiff is waiting for, so that a progress line can say so ([Waits]).
package slowdown

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// With returns a context in which limits are factor times as long. A factor below 1 changes nothing.
func With(ctx context.Context, factor int) context.Context {
	if factor < 1 {
		return ctx
	}
	return runenv.With(ctx, func(env *runenv.Env) { env.Slowdown = factor })
}

// Factor returns what [With] has set, or 0.
func Factor(ctx context.Context) int { return runenv.Of(ctx).Slowdown }

// Limit stretches a limit by the context's factor.
func Limit(ctx context.Context, d time.Duration) time.Duration {
	return d * time.Duration(max(1, Factor(ctx)))
}

// Package portion divides the fixed inputs of a fuzzer among the numbered episodes of a gate, so that its shards together send each once.
package portion

import (
	"context"

	"github.com/slotdiff/slotdiff/internal/base/runenv"
)

// Among returns the context in which to open an engine for a gate that has that many episodes over all shards.
func Among(ctx context.Context, episodes uint64) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.GateEpisodes = episodes })
}

// Episodes returns that number. It is zero outside a gate.
func Episodes(ctx context.Context) uint64 { return runenv.Of(ctx).GateEpisodes }

// Of returns the inputs of the episode with a number. Neighbors, which tend to cost the same, go to episodes that are far apart.
func Of[T any](all []T, number, episodes uint64) (own []T) {
	for i, input := range all {
		if uint64(i)*stride%episodes == number {
			own = append(own, input)
		}
	}
	return own
}

// stride is a prime, so it reaches every episode unless their number is a multiple of it.
const stride = 7919

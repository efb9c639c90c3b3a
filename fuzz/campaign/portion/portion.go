// Package portion divides the fixed inputs of a fuzzer among the numbered episodes of a gate, so that the gate's shards together send each input
// once.
package portion

import (
	"context"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// Among returns the context in which to open an engine for a gate. episodes is the number of the gate's episodes in all shards together.
func Among(ctx context.Context, episodes uint64) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.GateEpisodes = episodes })
}

// Episodes returns the number of episodes that was given to [Among]. It is zero outside a gate.
func Episodes(ctx context.Context) uint64 { return runenv.Of(ctx).GateEpisodes }

// Of returns the inputs of all that the episode with this number must send, if they are divided among the given number of episodes. Neighboring
// inputs tend to cost the same, so they go to episodes that are far apart, which balances the shards.
func Of[T any](all []T, number, episodes uint64) (own []T) {
	for i, input := range all {
		if uint64(i)*stride%episodes == number {
			own = append(own, input)
		}
	}
	return own
}

// stride is the distance between the episodes of neighboring inputs. It is a prime, so it reaches every episode unless the number of episodes is a
// multiple of it.
const stride = 7919

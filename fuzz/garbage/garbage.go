// Package garbage (not meant for import) opens the engine of `slotdiff fuzz garbage`, which sends mutated packets to the target alone. These
// are the solo episodes of package bus, which has the generator and the checks.
//
// Invariant: no answer is compared. A reference gets only the inputs on which the target has failed.
package garbage

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/bus"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
)

// Open returns an engine that fuzzes several target servers in parallel. lanes is their number; zero means [bus.DefaultLanes].
func Open(ctx context.Context, env campaign.Env, lanes int) (*bus.Engine, error) {
	return bus.OpenGarbage(ctx, env, lanes)
}

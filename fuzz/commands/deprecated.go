package commands

import (
	"math/rand/v2"

	"github.com/slotdiff/slotdiff/fuzz/internal/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Situations are ignored.
//
// Deprecated: slotdiff fuzz swarm sends commands to nodes that replicate or migrate slots.
type Situations struct {
	Draw    []func(*rand.Rand) (*scenario.Case, error)
	Support *cmdgen.Support
	Pair    *triage.Pair
}

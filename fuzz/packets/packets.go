// Package packets (not meant for import) is the former home of package fuzz/bus, for programs that import it from here.
//
// Deprecated: import github.com/slotdiff/slotdiff/fuzz/bus.
package packets

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/bus"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

type (
	// Do is [bus.Do].
	Do = bus.Do
	// Engine is [bus.Engine].
	Engine = bus.Engine
	// Episode is [bus.Episode].
	Episode = bus.Episode
	// Link is [bus.Link].
	Link = bus.Link
	// Op is [bus.Op].
	Op = bus.Op
	// Speed is [bus.Speed].
	Speed = bus.Speed
	// Which is [bus.Which].
	Which = bus.Which
)

// The constants of package bus.
const (
	MaxPackets   = bus.MaxPackets
	DefaultLanes = bus.DefaultLanes

	DoSend   = bus.DoSend
	DoDial   = bus.DoDial
	DoClose  = bus.DoClose
	DoAdmin  = bus.DoAdmin
	DoSettle = bus.DoSettle
	DoLook   = bus.DoLook

	Out  = bus.Out
	Out2 = bus.Out2
	In   = bus.In
)

// New is [bus.New].
func New(env campaign.Env, lanes int) (*Engine, error) { return bus.New(env, lanes) }

// Case is [bus.Case].
func Case(e *Episode) *scenario.Case { return bus.Case(e, nil) }

// Spell is [bus.Spell].
func Spell(a int, frame []byte) (words, lines []string) { return bus.Spell(a, frame) }

// FromRecipe is [bus.FromRecipe].
func FromRecipe(recipe []byte) *Episode { return bus.FromRecipe(recipe) }

// Generate is [bus.Generate].
func Generate(seed uint64, alone bool, known *quirks.List) *Episode {
	return bus.Generate(seed, alone, known)
}

// Open is [bus.Open].
func Open(ctx context.Context, env campaign.Env, lanes int) (*Engine, error) {
	return bus.Open(ctx, env, lanes)
}

// OpenGarbage is [bus.OpenGarbage].
func OpenGarbage(ctx context.Context, env campaign.Env, lanes int) (*Engine, error) {
	return bus.OpenGarbage(ctx, env, lanes)
}

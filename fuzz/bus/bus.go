// Package bus is the former home of package fuzz/packets, for programs that import it from here.
//
// This package is an implementation detail of slotdiff and is not meant for import.
//
// Deprecated: import github.com/slotdiff/slotdiff/fuzz/packets.
package bus

import (
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/packets"
	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

type (
	// Do is [packets.Do].
	Do = packets.Do
	// Engine is [packets.Engine].
	Engine = packets.Engine
	// Episode is [packets.Episode].
	Episode = packets.Episode
	// Link is [packets.Link].
	Link = packets.Link
	// Op is [packets.Op].
	Op = packets.Op
	// Speed is [packets.Speed].
	Speed = packets.Speed
	// Which is [packets.Which].
	Which = packets.Which
)

// The constants of package packets.
const (
	MaxPackets   = packets.MaxPackets
	DefaultLanes = packets.DefaultLanes

	DoSend   = packets.DoSend
	DoDial   = packets.DoDial
	DoClose  = packets.DoClose
	DoAdmin  = packets.DoAdmin
	DoSettle = packets.DoSettle
	DoLook   = packets.DoLook

	Out  = packets.Out
	Out2 = packets.Out2
	In   = packets.In
)

// New is [packets.New].
func New(env campaign.Env, lanes int) (*Engine, error) { return packets.New(env, lanes) }

// Case is [packets.Case]. The second argument is nil.
func Case(e *Episode, _ *struct{}) *scenario.Case { return packets.Case(e) }

// Spell is [packets.Spell].
func Spell(a int, frame []byte) (words, lines []string) { return packets.Spell(a, frame) }

// FromRecipe is [packets.FromRecipe].
func FromRecipe(recipe []byte) *Episode { return packets.FromRecipe(recipe) }

// Generate is [packets.Generate].
func Generate(seed uint64, alone bool, known *quirks.List) *Episode {
	return packets.Generate(seed, alone, known)
}

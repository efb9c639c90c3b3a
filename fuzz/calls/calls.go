// Package calls lets generators of cases enumerate the calls of a server's commands. Package fuzz/internal/cmdgen does the work.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package calls

import (
	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/fuzz/internal/cmdgen"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
)

type (
	// Catalog is [cmdgen.Catalog].
	Catalog = cmdgen.Catalog
	// Command is [cmdgen.Command].
	Command = cmdgen.Command
	// Support is [cmdgen.Support].
	Support = cmdgen.Support
)

// The kinds of command.
const (
	KindAdmin   = cmdgen.KindAdmin
	KindExit    = cmdgen.KindExit
	KindHeld    = cmdgen.KindHeld
	KindKeyed   = cmdgen.KindKeyed
	KindKeyless = cmdgen.KindKeyless
	KindReport  = cmdgen.KindReport
)

// Directives is [cmdgen.Directives].
var Directives = cmdgen.Directives

// LoadCatalog is [cmdgen.LoadCatalog].
func LoadCatalog() *Catalog { return cmdgen.LoadCatalog() }

// NewCatalog is [cmdgen.NewCatalog].
func NewCatalog(table []commands.Info, documented []commands.Doc) *Catalog {
	return cmdgen.NewCatalog(table, documented)
}

// PairSupport is [cmdgen.PairSupport].
func PairSupport(builds [2]*Catalog, lacks feature.Set) *Support {
	return cmdgen.PairSupport(builds, lacks)
}

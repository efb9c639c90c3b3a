// Package calls (not meant for import) lets generators of cases enumerate the calls of a server's commands. Package fuzz/internal/cmdgen does
// the work.
//
// Invariant: no result depends on the order in which a live server lists its commands, which is that of a hash table.
package calls

import (
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/fuzz/internal/cmdgen"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/matrix"
)

// The kinds of command that [Catalog.PairRows] returns.
const (
	KindAdmin   = cmdgen.KindAdmin
	KindExit    = cmdgen.KindExit
	KindHeld    = cmdgen.KindHeld
	KindKeyed   = cmdgen.KindKeyed
	KindKeyless = cmdgen.KindKeyless
	KindReport  = cmdgen.KindReport
)

// Catalog holds a server's commands. Their names are in lower case, such as "config|get".
type Catalog struct{ all *cmdgen.Catalog }

// Recorded returns the catalog of Redis 8.6.
func Recorded() Catalog { return Catalog{cmdgen.LoadCatalog()} }

// New returns a catalog from a server's replies to COMMAND and COMMAND DOCS.
func New(table []commands.Info, docs []commands.Doc) Catalog {
	return Catalog{cmdgen.NewCatalog(table, docs)}
}

// Names returns the names of all commands, sorted.
func (c Catalog) Names() (names []string) {
	for _, command := range c.sorted() {
		names = append(names, command.LowerName())
	}
	return names
}

func (c Catalog) sorted() []*cmdgen.Command {
	return slices.SortedFunc(maps.Values(c.all.ByName), func(a, b *cmdgen.Command) int { return strings.Compare(a.Name, b.Name) })
}

// Info returns the named command, or nil.
func (c Catalog) Info(name string) *commands.Info {
	if command := c.all.ByName[name]; command != nil {
		return &command.Info
	}
	return nil
}

// Has reports whether the catalog has the command that a call begins with.
func (c Catalog) Has(call []string) bool { return c.all.Named(call) != nil }

// PairRows is [cmdgen.Command.PairRows] for a command of the catalog.
func (c Catalog) PairRows(name string, hints []string) (kind string, row, long *matrix.Row) {
	return c.all.ByName[name].PairRows(hints)
}

// RecordedRows returns a row of the matrix for each recorded command.
func RecordedRows() (rows []*matrix.Row) {
	all := cmdgen.LoadCatalog().All
	for i := range all {
		rows = append(rows, all[i].Row())
	}
	return rows
}

// NewRows returns, for the commands that take keys, the calls that the recorded rows lack.
func (c Catalog) NewRows() (rows []*matrix.Row) {
	for _, command := range c.sorted() {
		if r := command.NewRow(); r != nil {
			rows = append(rows, r)
		}
	}
	return rows
}

// RowsMissingFrom returns a row for each command that takes keys and is missing from the reference.
func (c Catalog) RowsMissingFrom(reference Catalog) (rows []*matrix.Row) {
	for _, command := range c.sorted() {
		if r := command.SpecifiedRow(); r != nil && reference.Info(command.Name) == nil {
			rows = append(rows, r)
		}
	}
	return rows
}

// ForSwarm returns the commands from which the swarm draws. If the server lists none, it returns the recorded catalog.
func (c Catalog) ForSwarm() *cmdgen.Catalog {
	if len(c.all.All) == 0 {
		return cmdgen.LoadCatalog()
	}
	completeFlags(c.all)
	return c.all
}

// completeFlags fills in the flags that a command table from before Redis 7 lacks: which commands take keys, and which block.
func completeFlags(catalog *cmdgen.Catalog) {
	if get := catalog.ByName["get"]; get == nil || get.Keyed {
		return
	}
	for name, c := range catalog.ByName {
		if recorded := cmdgen.LoadCatalog().ByName[name]; recorded != nil {
			c.Keyed, c.Blocks = recorded.Keyed, recorded.Blocks
		} else {
			c.Keyed = c.FirstKey != 0
		}
	}
}

// ForHistories returns the commands and encoding limits that fuzz cases may use on two servers. isShared reports whether both have a directive.
func ForHistories(a, b Catalog, lacks feature.Set, isShared func(directive string) bool) *cmdgen.Support {
	sup := cmdgen.PairSupport([2]*cmdgen.Catalog{a.all, b.all}, lacks)
	for _, d := range cmdgen.Directives {
		if isShared(d.Name) && d.Name != "appendonly" { // enabling AOF forks, as a migration does
			sup.Directives = append(sup.Directives, d)
		}
	}
	return sup
}

package cmdgen

import (
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

// Names returns the names of all commands, such as "config|get". Sorting them hides the order of a live server's hash table.
func (c *Catalog) Names() (names []string) {
	for _, command := range c.sorted() {
		names = append(names, command.LowerName())
	}
	return names
}

func (c *Catalog) sorted() []*Command {
	return slices.SortedFunc(maps.Values(c.ByName), func(a, b *Command) int { return strings.Compare(a.Name, b.Name) })
}

// Info returns the named command, or nil.
func (c *Catalog) Info(name string) *commands.Info {
	if command := c.ByName[name]; command != nil {
		return &command.Info
	}
	return nil
}

// RecordedRows returns a row of the matrix for each recorded command.
func RecordedRows() (rows []*matrix.Row) {
	all := LoadCatalog().All
	for i := range all {
		rows = append(rows, all[i].Row())
	}
	return rows
}

// NewRows returns, for the commands that take keys, the calls that the recorded rows lack.
func (c *Catalog) NewRows() (rows []*matrix.Row) {
	for _, command := range c.sorted() {
		if r := command.NewRow(); r != nil {
			rows = append(rows, r)
		}
	}
	return rows
}

// RowsMissingFrom returns a row for each command that takes keys and is missing from the reference.
func (c *Catalog) RowsMissingFrom(reference *Catalog) (rows []*matrix.Row) {
	for _, command := range c.sorted() {
		if r := command.SpecifiedRow(); r != nil && reference.Info(command.Name) == nil {
			rows = append(rows, r)
		}
	}
	return rows
}

// ForSwarm returns the commands from which the swarm draws. If the server lists none, it returns the recorded catalog.
func (c *Catalog) ForSwarm() *Catalog {
	if len(c.All) == 0 {
		return LoadCatalog()
	}
	completeFlags(c)
	return c
}

// completeFlags fills in the flags that a command table from before Redis 7 lacks: which commands take keys, and which block.
func completeFlags(catalog *Catalog) {
	if get := catalog.ByName["get"]; get == nil || get.Keyed {
		return
	}
	for name, c := range catalog.ByName {
		if recorded := LoadCatalog().ByName[name]; recorded != nil {
			c.Keyed, c.Blocks = recorded.Keyed, recorded.Blocks
		} else {
			c.Keyed = c.FirstKey != 0
		}
	}
}

// ForHistories returns the commands and encoding limits that fuzz cases may use on two servers. isShared reports whether both have a directive.
func ForHistories(a, b *Catalog, lacks feature.Set, isShared func(directive string) bool) *Support {
	sup := PairSupport([2]*Catalog{a, b}, lacks)
	for _, d := range Directives {
		if isShared(d.Name) && d.Name != "appendonly" { // enabling AOF forks, as a migration does
			sup.Directives = append(sup.Directives, d)
		}
	}
	return sup
}

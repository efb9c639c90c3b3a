package table

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures/commands"
)

// own has the commands and subcommands that Redis lacks. Each also needs a handler in node/command, and a case in fixtures/node. For example:
//
//	{Name: "getlen", Arity: 2, Flags: []string{"readonly"}, FirstKey: 1, LastKey: 1, KeyStep: 1, Group: "string", Summary: "Returns a length."},
var own = []ownCommand{}

// ownCommand describes a command as COMMAND does. If it has no KeySpecs, they follow from FirstKey, LastKey and KeyStep.
type ownCommand struct {
	commands.Info
	Group, Summary string
}

func (c ownCommand) doc() commands.Doc {
	return commands.Doc{Name: c.Name, Group: c.Group, Summary: c.Summary}
}

// keySpec returns the specification of the keys from FirstKey to LastKey. Mirrors module.c:moduleCreateCommandProxy.
func (c ownCommand) keySpec() commands.KeySpec {
	spec := commands.KeySpec{Flags: []string{"RO", "access"}, BeginSearch: "index", Index: c.FirstKey, FindKeys: "range", LastKey: c.LastKey, KeyStep: c.KeyStep}
	if c.LastKey > 0 { // a specification counts from the first key
		spec.LastKey -= c.FirstKey
	}
	if slices.Contains(c.Flags, "write") {
		spec.Flags = []string{"RW", "access", "update"}
	}
	return spec
}

// withOwn adds the node's own commands to Redis's, and keeps them sorted by name.
func withOwn(infos []commands.Info) []commands.Info {
	for _, c := range own {
		if c.KeySpecs == nil && c.FirstKey > 0 {
			c.KeySpecs = []commands.KeySpec{c.keySpec()}
		}
		at, found := slices.BinarySearchFunc(infos, c.Name, func(info commands.Info, name string) int { return strings.Compare(info.Name, name) })
		if found {
			panic("node/command/table: Redis has the command " + c.Name)
		}
		infos = slices.Insert(infos, at, c.Info)
	}
	return infos
}

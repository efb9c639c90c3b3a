package cmdgen

import (
	"maps"
	"slices"
)

// This file adds the commands that a live server lists to the commands that generated streams send.

// ForStreams returns the recorded catalog of commands, extended by the commands and options that a live reference has gained, which c lists. As in
// the matrix, the commands of modules are left out.
func (c *Catalog) ForStreams() *Catalog {
	var own []*Command
	for _, name := range slices.Sorted(maps.Keys(c.ByName)) {
		if !slices.Contains(c.ByName[name].Flags, "module") {
			own = append(own, c.ByName[name].documented())
		}
	}
	return recordedWith(own)
}

// recordedWith returns the recorded catalog, extended by the new commands and options among commands, which come from a live server. It adds only
// what a stream can safely execute by the server's table alone, and so leaves out blocking commands, for example. The recorded commands keep their
// ids.
func recordedWith(commands []*Command) *Catalog {
	recorded := LoadCatalog()
	cat := &Catalog{All: slices.Clone(recorded.All), ByName: map[string]*Command{}}
	for _, live := range commands {
		kind := live.pairKind(live.Keyed)
		ordinary := kind == KindKeyed || kind == KindKeyless
		if !ordinary || live.Blocks || live.changesConnection() {
			continue
		}
		if old := recorded.ByName[live.LowerName()]; old == nil && live.Handling.Run {
			cat.All = append(cat.All, *live)
			cat.All[len(cat.All)-1].ID = uint16(len(cat.All) - 1)
		} else if old != nil && hasNewOption(live, old) {
			cat.All[old.ID].args = live.args
		}
	}
	for i := range cat.All {
		cat.ByName[cat.All[i].LowerName()] = &cat.All[i]
	}
	return cat
}

func hasNewOption(live, old *Command) bool {
	known := tokensOf(old.args)
	return slices.ContainsFunc(tokensOf(live.args), func(token string) bool { return !slices.Contains(known, token) })
}

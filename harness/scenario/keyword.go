package scenario

import (
	"maps"
	"slices"
)

// operands says which words after a keyword must be declared names.
type operands int

const (
	none     operands = iota
	declares          // the first word becomes a name
	one               // the first word is a declared name
	all               // every word without "=" is a declared name
)

// keywords are the first words of a step that are not actors. Every statement verb of the runner must be listed here.
var keywords = map[string]operands{
	"node":     declares,
	"puppet":   declares,
	"wait":     one,
	"hold":     one,
	"agree":    all,
	"snapshot": one,
	"kill":     one,
	"restart":  one,
	"pause":    one,
	"resume":   one,
	"cut":      all,
	"heal":     all,
	"delay":    all,
	"advance":  none,
}

// Keywords returns the first words of a step that are not actors, sorted. They cannot be names of nodes or puppets.
func Keywords() []string {
	return slices.Sorted(maps.Keys(keywords))
}

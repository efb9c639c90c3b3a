package draw

import (
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// favorites are the commands and directives that the change under test mentions.
type favorites struct {
	commands, directives map[string]bool
}

var (
	// callOf matches the places where code and tests name a command: in upper case, in quotes, after a client of a Tcl test, as a method, or as the
	// name of a function or a file. The context matters because many commands are common words, such as set and time. A match includes the next word,
	// which may be a subcommand.
	callOf = lazyre.New(`\b([A-Z_]{3,}(?: [A-Z-]+)?)\b|(?:"|\b[rR] (?:-?\d+ )?|\$\w+ )(\w+(?:[ |][\w-]+)?)|\.(\w+)\(|\b(\w+?)(?:Generic)?Command\b|/([\w-]+)\.json`)
	// longName finds the words that may be a directive, or the variable behind it.
	longName = lazyre.New(`[a-z][\w-]+`)
)

// Favor makes half of the episodes favor the commands and directives that a text names, such as a diff. It returns their names, and must
// be called before any trace is drawn.
func (m *Menu) Favor(text string) (names []string) {
	f := favorites{map[string]bool{}, map[string]bool{}}
	for _, match := range callOf.FindAllStringSubmatch(text, -1) {
		name := strings.ToLower(strings.Join(match[1:], ""))
		first, _, _ := strings.Cut(name, " ")
		for _, spelling := range []string{first, strings.Replace(name, " ", "|", 1), strings.Replace(name, "-", "|", 1)} {
			if m.Target.Has(spelling) {
				f.commands[spelling] = true
			}
		}
	}
	for _, word := range longName.FindAllString(text, -1) {
		name := strings.ReplaceAll(word, "_", "-")
		if _, listed := m.Target.Directives[name]; listed {
			f.directives[name] = true
		}
	}
	m.named = f
	return slices.Concat(slices.Sorted(maps.Keys(f.commands)), slices.Sorted(maps.Keys(f.directives)))
}

// bearsOn reports whether the change names the command of an event, or one of its directives.
func (f favorites) bearsOn(v *event) bool {
	for name := range f.directives {
		if containsAny(name, strings.Fields(v.directives)) {
			return true
		}
	}
	return f.commands[v.command]
}

// favoredCommands returns a few of the commands that the change names.
func (e *episode) favoredCommands() []cmdgen.Drawable {
	named := slices.DeleteFunc(slices.Clone(e.all), func(c cmdgen.Drawable) bool { return !e.favored.commands[c.Name] })
	return some(e, min(favoredChance, favoredPerAct/float64(1+len(named))), named)
}

func containsAny(name string, parts []string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(name, part) })
}

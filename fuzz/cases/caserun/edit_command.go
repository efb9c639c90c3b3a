package caserun

import (
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// commandFlags maps the lowercase names of Redis's commands to their flags.
var commandFlags = sync.OnceValue(func() map[string][]string {
	flags := map[string][]string{}
	for _, c := range commands.Table() {
		flags[strings.ToLower(c.Name)] = c.Flags
	}
	return flags
})

// Lookup returns the name of the command that words begin with, as in "CLUSTER-INFO", and its flags. The name is empty if Redis has none.
func Lookup(words []scenario.Word) (name string, flags []string) {
	names := []string{strings.ToLower(words[0].String())}
	if len(words) > 1 {
		names = append(names, names[0]+"|"+strings.ToLower(words[1].String()))
	}
	for _, name := range slices.Backward(names) {
		if flags, ok := commandFlags()[name]; ok {
			return strings.ToUpper(strings.ReplaceAll(name, "|", "-")), flags
		}
	}
	return "", nil
}

// HasFlag reports whether the command that words begin with has one of the flags.
func HasFlag(words []scenario.Word, wanted ...string) bool {
	_, flags := Lookup(words)
	return slices.ContainsFunc(flags, func(f string) bool { return slices.Contains(wanted, f) })
}

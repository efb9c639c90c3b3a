package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures/commands"
)

// family is the commands of one case: those with keys in the same positions, or without keys.
type family struct {
	name    string
	point   []string // the comment at the top of the case
	members []member
}

type member struct {
	commands.Info
	invocations []invocation
}

// shapes classifies key specs. The first match counts. Together they cover the table; place panics otherwise.
var shapes = []struct {
	name  string
	point string
	match func(s []commands.KeySpec) bool
}{
	{"one_key", "The key is the first argument and nothing else is a key.", single(1, 0, 1)},
	{"second_argument", "The key is the second argument, behind a subcommand or an option.", single(2, 0, 1)},
	{"two_keys", "Two keys stand side by side, or a destination before its only source.", func(s []commands.KeySpec) bool {
		return len(s) == 2 && isRange(s[0], 1, 0, 1) && isRange(s[1], 2, 0, 1) || single(1, 1, 1)(s)
	}},
	{"to_the_end", "Every argument is a key.", single(1, -1, 1)},
	{"but_the_last", "Every argument is a key but the last, a timeout.", single(1, -2, 1)},
	{"every_second", "Keys alternate with values.", single(1, -1, 2)},
	{"destination_and_sources", "A destination stands before sources that go to the end.", func(s []commands.KeySpec) bool {
		return len(s) == 2 && s[0].FindKeys == "range" && s[1].FindKeys == "range" && s[1].LastKey == -1 && s[1].BeginSearch == "index"
	}},
	{"counted", "A number says how many keys follow it.", func(s []commands.KeySpec) bool {
		return len(s) == 1 && s[0].FindKeys == "keynum"
	}},
	{"counted_with_destination", "A destination stands before a number of keys.", func(s []commands.KeySpec) bool {
		return len(s) == 2 && s[1].FindKeys == "keynum"
	}},
	{"behind_a_keyword", "A keyword stands before keys, or before a further one.", func(s []commands.KeySpec) bool {
		return slices.ContainsFunc(s, func(k commands.KeySpec) bool { return k.BeginSearch != "index" })
	}},
}

func single(index, last, step int) func([]commands.KeySpec) bool {
	return func(s []commands.KeySpec) bool { return len(s) == 1 && isRange(s[0], index, last, step) }
}

func isRange(s commands.KeySpec, index, last, step int) bool {
	return s.BeginSearch == "index" && s.FindKeys == "range" && s.Index == index && s.LastKey == last && s.KeyStep == step
}

// families puts every command of the table, in its order, into one case; the cases are sorted by name.
// Pub/sub channels that are routed like keys are left to keys/channels; containers have no invocation of their own.
func families(table []commands.Info, docs []commands.Doc) (out []family) {
	byName := map[string]commands.Doc{}
	for _, d := range docs {
		byName[d.Name] = d
	}
	found := map[string]*family{}
	for _, in := range table {
		doc, ok := byName[in.Name]
		if !ok {
			panic("gencases: no documentation of " + in.Name)
		}
		if in.Container && in.Name != "command" || isChannel(in) {
			continue
		}
		name, point := place(in, doc)
		f := found[name]
		if f == nil {
			f = &family{name: name, point: point}
			found[name] = f
		}
		f.members = append(f.members, member{in, invocations(in, doc)})
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		out = append(out, *found[name])
	}
	return out
}

func isChannel(in commands.Info) bool {
	return slices.ContainsFunc(in.KeySpecs, func(s commands.KeySpec) bool { return slices.Contains(s.Flags, "not_key") })
}

// place returns the family of a command. Commands with one key or none are too many for one case, so they are split by documentation group.
func place(in commands.Info, doc commands.Doc) (name string, point []string) {
	group := strings.ReplaceAll(doc.Group, "-", "_")
	if len(in.KeySpecs) == 0 {
		return "table_no_keys_" + group, []string{fmt.Sprintf("Commands of the group %s without keys say so.", doc.Group)}
	}
	for _, s := range shapes {
		if !s.match(in.KeySpecs) {
			continue
		}
		if s.name == "one_key" {
			return "table_one_key_" + group, []string{s.point, "", fmt.Sprintf("Commands of the group %s.", doc.Group)}
		}
		return "table_" + s.name, []string{s.point}
	}
	panic("gencases: no shape matches the key specs of " + in.Name)
}

package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures/commands"
)

// invocation is one way to call a command.
type invocation struct {
	argv []string
	keys []int // the indexes of the keys in argv, ascending
}

// invocations calls the command in its shortest form, and once more for every
// optional argument that holds a key.
func invocations(in commands.Info, doc commands.Doc) []invocation {
	shortest := call(in, doc.Arguments)
	out := []invocation{shortest}
	for i, a := range doc.Arguments {
		if !optional(a) || !hasKey(a) || in.Name == "migrate" {
			continue // MIGRATE takes KEYS only with an empty key: keys/migrate has it
		}
		for _, choice := range choices(a) {
			args := slices.Clone(doc.Arguments)
			choice.Flags = slices.DeleteFunc(slices.Clone(choice.Flags), func(f string) bool { return f == "optional" })
			args[i] = choice
			if more := call(in, args); !slices.Equal(more.argv, shortest.argv) {
				out = append(out, more)
			}
		}
	}
	if in.Name == "pfmerge" {
		return out[1:] // the call without sources meets the bug pfmerge-without-sources
	}
	return out
}

// choices returns the alternatives of a oneof argument, or a itself.
func choices(a commands.Arg) []commands.Arg {
	if a.Type == "oneof" {
		return a.Arguments
	}
	return []commands.Arg{a}
}

// call builds an invocation from the arguments of a command. It omits optional ones, except keys that numkeys counts.
func call(in commands.Info, args []commands.Arg) invocation {
	inv := invocation{argv: strings.Split(in.Name, "|")}
	for i, a := range args {
		if !optional(a) || counted(args, i) {
			inv.arg(a)
		}
	}
	for len(inv.argv) < max(in.Arity, -in.Arity) {
		inv.argv = append(inv.argv, fmt.Sprintf("arg%d", len(inv.argv))) // the documentation leaves arguments out
	}
	return inv
}

// counted reports whether the argument at i is what numkeys counts.
func counted(args []commands.Arg, i int) bool {
	return i > 0 && args[i-1].Name == "numkeys" && hasKey(args[i])
}

// times is how often a repeatable key is given, so that there are two keys to find. Arguments paired with keys repeat as often.
const times = 2

func (inv *invocation) arg(a commands.Arg) {
	n := 1
	if multiple(a) && hasKey(a) {
		n = times
	}
	for i := range n {
		if a.Token != nil && (i == 0 || slices.Contains(a.Flags, "multiple_token")) && a.Type != "pure-token" {
			inv.argv = append(inv.argv, *a.Token)
		}
		inv.value(a)
	}
}

func (inv *invocation) value(a commands.Arg) {
	switch a.Type {
	case "key":
		inv.keys = append(inv.keys, len(inv.argv))
		inv.argv = append(inv.argv, fmt.Sprintf("{%s}%d", foreignTag, len(inv.keys)))
	case "pure-token":
		inv.argv = append(inv.argv, *a.Token)
	case "oneof":
		inv.arg(a.Arguments[0])
	case "block":
		paired := slices.ContainsFunc(a.Arguments, func(b commands.Arg) bool { return b.Type == "key" && multiple(b) })
		for _, b := range a.Arguments {
			switch {
			case optional(b):
			case paired && b.Type != "key" && multiple(b):
				for range times {
					inv.value(b)
				}
			default:
				inv.arg(b)
			}
		}
	case "integer":
		if a.Name == "numkeys" {
			inv.argv = append(inv.argv, fmt.Sprint(times))
			return
		}
		inv.argv = append(inv.argv, "1")
	case "double":
		inv.argv = append(inv.argv, "1.5")
	case "unix-time":
		inv.argv = append(inv.argv, "1893456000")
	case "pattern":
		inv.argv = append(inv.argv, "pattern*")
	case "string":
		word := strings.ReplaceAll(a.Name, " ", "-")
		if word == "host" {
			word = "localhost" // a server would try to resolve any other name
		}
		inv.argv = append(inv.argv, word)
	default:
		panic("gencases: the table has an argument of unknown type " + a.Type)
	}
}

func optional(a commands.Arg) bool { return slices.Contains(a.Flags, "optional") }

func multiple(a commands.Arg) bool { return slices.Contains(a.Flags, "multiple") }

func hasKey(a commands.Arg) bool {
	return a.Type == "key" || slices.ContainsFunc(a.Arguments, hasKey)
}

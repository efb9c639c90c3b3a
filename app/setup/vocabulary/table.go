package vocabulary

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file parses the replies to COMMAND and COMMAND DOCS in RESP2. It keeps the fields that are needed to enumerate a command's calls, and skips
// malformed entries.

// plainName matches the names of commands and directives that are plain enough to be written in a step, such as "config|get".
var plainName = lazyre.New(`^[A-Za-z][\w.-]{0,63}(\|[A-Za-z][\w.-]{0,63})?$`)

// The indexes in an entry of COMMAND. The last three exist since Redis 7.
const (
	atName = iota
	atArity
	atFlags
	atFirstKey
	atLastKey
	atKeyStep
	atCategories
	atTips
	atKeySpecs
	atSubcommands
)

func readTable(entries []resp.Value) (table []commands.Info) {
	for _, entry := range entries {
		e := append(slices.Clone(entry.Elems), make([]resp.Value, atSubcommands+1)...)
		if !plainName.Match(e[atName].Str) {
			continue
		}
		table = append(table, commands.Info{
			Name: strings.ToLower(string(e[atName].Str)), Arity: int(e[atArity].Int), Flags: texts(e[atFlags]),
			FirstKey: int(e[atFirstKey].Int), LastKey: int(e[atLastKey].Int), KeyStep: int(e[atKeyStep].Int),
			Categories: texts(e[atCategories]), Tips: texts(e[atTips]), KeySpecs: readKeySpecs(e[atKeySpecs]),
			Container: len(e[atSubcommands].Elems) > 0,
		})
		table = append(table, readTable(e[atSubcommands].Elems)...)
	}
	return table
}

// withAdmins adds the "admin" flag to a command table in which no command has it. A command gets the flag if it has it in Redis's recorded table, or if
// Redis does not know the command and it takes no keys.
func withAdmins(table []commands.Info) []commands.Info {
	isAdmin := func(c commands.Info) bool { return slices.Contains(c.Flags, "admin") }
	if slices.ContainsFunc(table, isAdmin) {
		return table
	}
	out := slices.Clone(table)
	for i, c := range out {
		admin := c.FirstKey == 0
		if recorded := cmdgen.LoadCatalog().Info(c.Name); recorded != nil {
			admin = isAdmin(*recorded)
		}
		if admin {
			out[i].Flags = append(slices.Clip(c.Flags), "admin")
		}
	}
	return out
}

// withSubcommands adds the recorded subcommands of each command for which a server lists none, as Redis did before 7.0.
func withSubcommands(table []commands.Info) []commands.Info {
	out := slices.Clone(table)
	for _, sub := range commands.Table() {
		container, _, isSub := strings.Cut(sub.Name, "|")
		if at := slices.IndexFunc(table, func(c commands.Info) bool { return c.Name == container && !c.Container }); isSub && at >= 0 {
			out[at].Container = true
			out = append(out, sub)
		}
	}
	return out
}

func readKeySpecs(list resp.Value) (specs []commands.KeySpec) {
	for _, entry := range list.Elems {
		m := members(entry)
		search, find := members(m["begin_search"]), members(m["find_keys"])
		from, keys := members(search["spec"]), members(find["spec"])
		specs = append(specs, commands.KeySpec{
			Flags: texts(m["flags"]), BeginSearch: string(search["type"].Str), FindKeys: string(find["type"].Str),
			Index: int(from["index"].Int), Keyword: string(from["keyword"].Str), StartFrom: int(from["startfrom"].Int),
			LastKey: int(keys["lastkey"].Int), KeyStep: int(keys["keystep"].Int), Limit: int(keys["limit"].Int),
			KeyNumIdx: int(keys["keynumidx"].Int), FirstKey: int(keys["firstkey"].Int),
		})
	}
	return specs
}

func texts(list resp.Value) (out []string) {
	for _, e := range list.Elems {
		out = append(out, string(e.Str))
	}
	return out
}

// members returns the values of a map that is written as a list of names and values.
func members(list resp.Value) map[string]resp.Value {
	out := map[string]resp.Value{}
	for i := 0; i+1 < len(list.Elems); i += 2 {
		out[string(list.Elems[i].Str)] = list.Elems[i+1]
	}
	return out
}

func readDocs(byName resp.Value) (docs []commands.Doc) {
	for name, entry := range members(byName) {
		m := members(entry)
		docs = append(docs, commands.Doc{Name: strings.ToLower(name), Group: string(m["group"].Str), Arguments: readArguments(m["arguments"], 0)})
		docs = append(docs, readDocs(m["subcommands"])...)
	}
	return docs
}

// maxDepth limits the nesting of a command's arguments, and maxArguments their number on one level, so that the command's calls can be enumerated. Redis's
// own commands reach a depth of 4, and 11 arguments.
const maxDepth, maxArguments = 5, 24

func readArguments(list resp.Value, depth int) (args []commands.Arg) {
	if depth == maxDepth {
		return nil
	}
	for _, entry := range list.Elems[:min(maxArguments, len(list.Elems))] {
		m := members(entry)
		a := commands.Arg{
			Name: string(m["name"].Str), Type: string(m["type"].Str), Flags: texts(m["flags"]), Arguments: readArguments(m["arguments"], depth+1),
		}
		if token, given := m["token"]; given {
			a.Token = new(string(token.Str))
		}
		args = append(args, a)
	}
	return args
}

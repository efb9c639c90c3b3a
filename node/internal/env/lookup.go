package env

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
)

// Command is [table.Lookup] with rename-command applied.
func (e *Env) Command(argv [][]byte) *table.Command {
	r := e.Config.Renames()
	if r == nil {
		return table.Lookup(argv)
	}
	name := strings.ToLower(string(argv[0]))
	if is := r.To[name]; is != "" {
		argv = slices.Concat([][]byte{[]byte(is)}, argv[1:])
	} else if r.Gone[name] {
		return nil
	}
	return table.Lookup(argv)
}

// CommandAfter is Command, but reuses the client's last command if the name matches it as a C string. Mirrors server.c:isCommandReusable.
func (e *Env) CommandAfter(last *table.Command, argv [][]byte) *table.Command {
	if last != nil && last.Subs == nil && table.IsOption(argv[0], last.Name) {
		return last
	}
	return e.Command(argv)
}

// CommandNamed is [table.LookupName] with rename-command applied.
func (e *Env) CommandNamed(name string) *table.Command {
	r := e.Config.Renames()
	if r == nil {
		return table.LookupName(name)
	}
	base, sub, found := strings.Cut(strings.ToLower(name), "|")
	if is := r.To[base]; is != "" {
		base = is
	} else if r.Gone[base] {
		return nil
	}
	if found {
		base += "|" + sub
	}
	return table.LookupName(base)
}

// UnknownCommand is [table.Unknown] with rename-command applied.
func (e *Env) UnknownCommand(argv [][]byte) string {
	if r := e.Config.Renames(); r != nil {
		name := strings.ToLower(string(argv[0]))
		if r.Gone[name] && r.To[name] == "" {
			return table.UnknownName(argv)
		}
		if is := r.To[name]; is != "" { // a container without such a subcommand
			text := table.Unknown(slices.Concat([][]byte{[]byte(is)}, argv[1:]))
			return strings.TrimSuffix(text, strings.ToUpper(is)+" HELP.") + strings.ToUpper(name) + " HELP."
		}
	}
	return table.Unknown(argv)
}

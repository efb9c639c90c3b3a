// Package commandinfo implements COMMAND and its subcommands, which describe the command table to clients.
package commandinfo

import (
	"slices"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/internal/compat"
	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/env"
)

// Commands returns the handlers of this package, by full command name.
func Commands() map[string]func(*env.Env, *client.Conn) {
	return map[string]func(*env.Env, *client.Conn){
		"command":                 func(_ *env.Env, c *client.Conn) { commandInfos(c) },
		"command|count":           func(_ *env.Env, c *client.Conn) { c.Int(int64(len(table.All()))) },
		"command|info":            commandInfo,
		"command|docs":            commandDocs,
		"command|list":            commandList,
		"command|getkeys":         func(e *env.Env, c *client.Conn) { commandGetKeys(e, c, false) },
		"command|getkeysandflags": func(e *env.Env, c *client.Conn) { commandGetKeys(e, c, true) },
	}
}

func commandInfos(c *client.Conn) {
	c.Array(len(table.All()))
	for _, cmd := range table.All() {
		replyInfo(c, cmd)
	}
}

func commandInfo(e *env.Env, c *client.Conn) {
	if len(c.Argv) == 2 {
		commandInfos(c)
		return
	}
	c.Array(len(c.Argv) - 2)
	for _, a := range c.Argv[2:] {
		if cmd := e.CommandNamed(string(a)); cmd != nil {
			replyInfo(c, cmd)
		} else {
			c.Null()
		}
	}
}

func statusSet(c *client.Conn, words []string) {
	c.Set(len(words))
	for _, w := range words {
		c.Status(w)
	}
}

// replyInfo mirrors server.c:addReplyCommandInfo.
func replyInfo(c *client.Conn, cmd *table.Command) {
	c.Array(10)
	c.Text(cmd.Name)
	c.Int(int64(cmd.Arity))
	statusSet(c, cmd.Info.Flags)
	c.Int(int64(cmd.FirstKey))
	c.Int(int64(cmd.LastKey))
	c.Int(int64(cmd.KeyStep))
	statusSet(c, cmd.Categories)
	c.Set(len(cmd.Tips))
	for _, t := range cmd.Tips {
		c.Text(t)
	}
	c.Set(len(cmd.Specs))
	for i := range cmd.Specs {
		replySpec(c, &cmd.Specs[i])
	}
	if !cmd.Container() {
		c.Set(0)
		return
	}
	c.Array(len(cmd.SubCommands()))
	for _, s := range cmd.SubCommands() {
		replyInfo(c, s)
	}
}

func replySpec(c *client.Conn, s *table.Spec) {
	c.Map(3 + cstr.BoolInt(s.Notes != ""))
	if s.Notes != "" {
		c.Text("notes")
		c.Text(s.Notes)
	}
	c.Text("flags")
	statusSet(c, s.Flags.Names())
	part := func(name, kind string, pairs ...any) {
		c.Text(name)
		c.Map(2)
		c.Text("type")
		c.Text(kind)
		c.Text("spec")
		c.Map(len(pairs) / 2)
		for _, p := range pairs {
			switch v := p.(type) {
			case string:
				c.Text(v)
			case int:
				c.Int(int64(v))
			}
		}
	}
	switch s.BeginSearch {
	case "index":
		part("begin_search", "index", "index", s.Index)
	case "keyword":
		part("begin_search", "keyword", "keyword", s.Keyword, "startfrom", s.StartFrom)
	default:
		part("begin_search", "unknown")
	}
	switch s.FindKeys {
	case "range":
		part("find_keys", "range", "lastkey", s.LastKey, "keystep", s.KeySpec.KeyStep, "limit", s.Limit)
	case "keynum":
		part("find_keys", "keynum", "keynumidx", s.KeyNumIdx, "firstkey", s.FirstKey, "keystep", s.KeySpec.KeyStep)
	default:
		part("find_keys", "unknown")
	}
}

func commandDocs(e *env.Env, c *client.Conn) {
	var cmds []*table.Command
	if len(c.Argv) == 2 {
		cmds = table.All()
	}
	for _, a := range c.Argv[2:] {
		if cmd := e.CommandNamed(string(a)); cmd != nil {
			cmds = append(cmds, cmd)
		}
	}
	c.Map(len(cmds))
	for _, cmd := range cmds {
		c.Text(cmd.Name)
		replyDocs(c, cmd)
	}
}

// replyDocs mirrors server.c:addReplyCommandDocs.
func replyDocs(c *client.Conn, cmd *table.Command) {
	d, ok := table.Doc(cmd.Name)
	if !ok {
		panic("node/command: no documentation of " + cmd.Name)
	}
	texts := func(pairs ...string) (out [][2]string) {
		for i := 0; i < len(pairs); i += 2 {
			if pairs[i+1] != "" {
				out = append(out, [2]string{pairs[i], pairs[i+1]})
			}
		}
		return out
	}
	module := ""
	if cmd.Has(table.Module) {
		module = compat.Module
	}
	head := texts("summary", d.Summary, "since", d.Since, "group", d.Group, "complexity", d.Complexity, "module", module)
	tail := texts("deprecated_since", d.DeprecatedSince, "replaced_by", d.ReplacedBy)
	c.Map(len(head) + len(tail) + cstr.BoolInt(d.DocFlags != nil) + cstr.BoolInt(d.History != nil) + cstr.BoolInt(d.Arguments != nil) + cstr.BoolInt(cmd.Container()))
	for _, p := range head {
		c.Text(p[0])
		c.Text(p[1])
	}
	if d.DocFlags != nil {
		c.Text("doc_flags")
		statusSet(c, d.DocFlags)
	}
	for _, p := range tail {
		c.Text(p[0])
		c.Text(p[1])
	}
	if d.History != nil {
		c.Text("history")
		c.Set(len(d.History))
		for _, h := range d.History {
			c.Array(2)
			c.Text(h[0])
			c.Text(h[1])
		}
	}
	if d.Arguments != nil {
		c.Text("arguments")
		replyArgs(c, d.Arguments)
	}
	if cmd.Container() {
		c.Text("subcommands")
		c.Map(len(cmd.SubCommands()))
		for _, s := range cmd.SubCommands() {
			c.Text(s.Name)
			replyDocs(c, s)
		}
	}
}

// replyArgs mirrors server.c:addReplyCommandArgList.
func replyArgs(c *client.Conn, args []commands.Arg) {
	c.Array(len(args))
	for _, a := range args {
		group := a.Type == "oneof" || a.Type == "block"
		c.Map(3 + cstr.BoolInt(a.KeySpecIndex != nil) + cstr.BoolInt(a.Token != nil) + cstr.BoolInt(a.Summary != "") +
			cstr.BoolInt(a.Since != "") + cstr.BoolInt(a.DeprecatedSince != "") + cstr.BoolInt(a.Flags != nil))
		c.Text("name")
		c.Text(a.Name)
		c.Text("type")
		c.Text(a.Type)
		if !group {
			c.Text("display_text")
			c.Text(a.DisplayText)
		}
		if a.KeySpecIndex != nil {
			c.Text("key_spec_index")
			c.Int(int64(*a.KeySpecIndex))
		}
		if a.Token != nil {
			c.Text("token")
			c.Text(*a.Token)
		}
		for _, p := range [][2]string{{"summary", a.Summary}, {"since", a.Since}, {"deprecated_since", a.DeprecatedSince}} {
			if p[1] != "" {
				c.Text(p[0])
				c.Text(p[1])
			}
		}
		if a.Flags != nil {
			c.Text("flags")
			statusSet(c, a.Flags)
		}
		if group {
			c.Text("arguments")
			replyArgs(c, a.Arguments)
		}
	}
}

// commandList mirrors server.c:commandListCommand.
func commandList(_ *env.Env, c *client.Conn) {
	keep := func(*table.Command) bool { return true }
	if len(c.Argv) > 2 {
		if len(c.Argv) != 5 || !table.IsOption(c.Argv[2], "filterby") {
			c.SyntaxError()
			return
		}
		arg := string(c.Argv[4])
		switch table.Option(c.Argv[3]) {
		case "module":
			keep = func(cmd *table.Command) bool { return arg == compat.Module && cmd.Has(table.Module) }
		case "aclcat":
			cat := "@" + table.Option(c.Argv[4])
			keep = func(cmd *table.Command) bool { return slices.Contains(cmd.Categories, cat) }
		case "pattern":
			keep = func(cmd *table.Command) bool { return glob.Match(arg, cmd.Name, true) }
		default:
			c.SyntaxError()
			return
		}
	}
	var names []string
	for _, cmd := range table.All() {
		if keep(cmd) {
			names = append(names, cmd.Name)
		}
		for _, s := range cmd.SubCommands() {
			if keep(s) {
				names = append(names, s.Name)
			}
		}
	}
	c.Array(len(names))
	for _, n := range names {
		c.Text(n)
	}
}

func commandGetKeys(e *env.Env, c *client.Conn, withFlags bool) {
	argv := c.Argv[2:]
	cmd := e.Command(argv)
	if cmd == nil {
		c.Err("ERR Invalid command specified")
		return
	}
	keys, errText := cmd.GetKeys(argv)
	if errText != "" {
		c.Err("ERR " + errText)
		return
	}
	c.Array(len(keys))
	for _, k := range keys {
		if withFlags {
			c.Array(2)
		}
		c.Bulk(argv[k.Pos])
		if withFlags {
			statusSet(c, k.Flags.Names())
		}
	}
}

// Package commandinfo implements COMMAND and its subcommands, which describe the command table to clients.
package commandinfo

import (
	"slices"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/compat"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/env"
)

// Commands returns the handlers of this package, by full command name.
func Commands() map[string]func(*env.Env, *client.Conn) {
	return map[string]func(*env.Env, *client.Conn){
		"command":                 commandInfos,
		"command|count":           func(_ *env.Env, c *client.Conn) { c.Int(int64(len(table.All()))) },
		"command|info":            commandInfo,
		"command|docs":            commandDocs,
		"command|list":            commandList,
		"command|getkeys":         func(e *env.Env, c *client.Conn) { commandGetKeys(e, c, false) },
		"command|getkeysandflags": func(e *env.Env, c *client.Conn) { commandGetKeys(e, c, true) },
	}
}

func commandInfos(_ *env.Env, c *client.Conn) {
	c.Array(len(table.All()))
	for _, cmd := range table.All() {
		replyInfo(c, cmd)
	}
}

func commandInfo(e *env.Env, c *client.Conn) {
	if len(c.Argv) == 2 {
		commandInfos(e, c)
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
	c.TextSet(cmd.Tips)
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
		c.TextField("notes", s.Notes)
	}
	c.Text("flags")
	statusSet(c, s.Flags.Names())
	part := func(name, kind string, pairs ...any) {
		c.Text(name)
		c.Map(2)
		c.TextField("type", kind)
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
	replyAllDocs(c, cmds)
}

// replyDocs mirrors server.c:addReplyCommandDocs.
func replyDocs(c *client.Conn, cmd *table.Command) {
	d, ok := table.Doc(cmd.Name)
	if !ok {
		panic("node/command: no documentation of " + cmd.Name)
	}
	replyMap(c, func(m *fields) {
		m.text("summary", d.Summary)
		m.text("since", d.Since)
		m.text("group", d.Group)
		m.text("complexity", d.Complexity)
		if m.key("module", cmd.Has(table.Module)) {
			c.Text(compat.Module)
		}
		if m.key("doc_flags", d.DocFlags != nil) {
			statusSet(c, d.DocFlags)
		}
		m.text("deprecated_since", d.DeprecatedSince)
		m.text("replaced_by", d.ReplacedBy)
		if m.key("history", d.History != nil) {
			c.Set(len(d.History))
			for _, h := range d.History {
				c.Texts(h[:])
			}
		}
		if m.key("arguments", d.Arguments != nil) {
			replyArgs(c, d.Arguments)
		}
		if m.key("subcommands", cmd.Container()) {
			replyAllDocs(c, cmd.SubCommands())
		}
	})
}

func replyAllDocs(c *client.Conn, cmds []*table.Command) {
	c.Map(len(cmds))
	for _, cmd := range cmds {
		c.Text(cmd.Name)
		replyDocs(c, cmd)
	}
}

// fields counts the pairs of a map whose fields are optional.
type fields struct {
	c *client.Conn
	n int
}

func replyMap(c *client.Conn, write func(m *fields)) {
	m := fields{c: c}
	c.DeferredAs(c.Map, func() int { write(&m); return m.n })
}

// key begins a pair if it is present. The caller then writes the value.
func (m *fields) key(name string, present bool) bool {
	if present {
		m.n++
		m.c.Text(name)
	}
	return present
}

// text writes a pair, unless its value is empty.
func (m *fields) text(name, value string) {
	if m.key(name, value != "") {
		m.c.Text(value)
	}
}

// replyArgs mirrors server.c:addReplyCommandArgList.
func replyArgs(c *client.Conn, args []commands.Arg) {
	c.Array(len(args))
	for _, a := range args {
		group := a.Type == "oneof" || a.Type == "block"
		replyMap(c, func(m *fields) {
			m.text("name", a.Name)
			m.text("type", a.Type)
			if m.key("display_text", !group) {
				c.Text(a.DisplayText)
			}
			if m.key("key_spec_index", a.KeySpecIndex != nil) {
				c.Int(int64(*a.KeySpecIndex))
			}
			if m.key("token", a.Token != nil) {
				c.Text(*a.Token)
			}
			m.text("summary", a.Summary)
			m.text("since", a.Since)
			m.text("deprecated_since", a.DeprecatedSince)
			if m.key("flags", a.Flags != nil) {
				statusSet(c, a.Flags)
			}
			if m.key("arguments", group) {
				replyArgs(c, a.Arguments)
			}
		})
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
		for _, x := range append([]*table.Command{cmd}, cmd.SubCommands()...) {
			if keep(x) {
				names = append(names, x.Name)
			}
		}
	}
	c.Texts(names)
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

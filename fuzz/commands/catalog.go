package commands

import (
	"bytes"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures/commands"
)

// kind is the type of an argument in COMMAND DOCS.
type kind uint8

const (
	kindToken kind = iota
	kindOneOf
	kindBlock
	kindKey
	kindString
	kindInteger
	kindDouble
	kindUnixTime
	kindPattern
)

var kinds = map[string]kind{
	"pure-token": kindToken, "oneof": kindOneOf, "block": kindBlock, "key": kindKey, "string": kindString,
	"integer": kindInteger, "double": kindDouble, "unix-time": kindUnixTime, "pattern": kindPattern,
}

// arg is a node of a command's argument tree.
type arg struct {
	kind     kind
	use      use
	token    []byte // nil if the argument has no keyword
	optional bool
	multiple bool
	repeat   bool // the token precedes each repetition
	kids     []arg
}

// command is one entry of the catalog.
type command struct {
	commands.Info
	id       uint16 // its index in the catalog
	words    [][]byte
	group    string // of COMMAND DOCS: "string", "sorted-set", ...
	family   family // the type of key that it works on
	args     []arg
	keyed    bool // some argument is a key or a shard channel, so the cluster routes it
	write    bool
	blocks   bool
	handling handling
}

// catalog holds the commands and subcommands of the recorded table, in its order. Containers are left out.
type catalog struct {
	all    []command
	byName map[string]*command
}

var loadCatalog = sync.OnceValue(func() *catalog {
	docs := map[string]commands.Doc{}
	for _, d := range commands.Docs() {
		docs[d.Name] = d
	}
	c := &catalog{byName: map[string]*command{}}
	for _, info := range commands.Table() {
		if info.Container && len(docs[info.Name].Arguments) == 0 && info.Arity < -1 {
			continue // only its subcommands can be called
		}
		d := docs[info.Name]
		cmd := command{Info: info, id: uint16(len(c.all)), group: d.Group}
		for w := range strings.SplitSeq(strings.ToUpper(info.Name), "|") {
			cmd.words = append(cmd.words, []byte(w))
		}
		cmd.family = familyOf(info.Name, d.Group)
		cmd.args = compile(d.Arguments, d.Group)
		cmd.keyed = len(info.KeySpecs) > 0
		cmd.write = slices.Contains(info.Flags, "write")
		cmd.blocks = slices.Contains(info.Flags, "blocking")
		cmd.handling = handlingOf(&cmd)
		c.all = append(c.all, cmd)
	}
	for i := range c.all {
		c.byName[strings.ToLower(c.all[i].Name)] = &c.all[i] // the names of module commands are in upper case
	}
	return c
})

func compile(in []commands.Arg, group string) []arg {
	var out []arg
	for _, a := range in {
		k, ok := kinds[a.Type]
		if !ok {
			panic("fuzz/commands: unknown argument type " + a.Type)
		}
		n := arg{
			kind: k, optional: slices.Contains(a.Flags, "optional"),
			multiple: slices.Contains(a.Flags, "multiple"), repeat: slices.Contains(a.Flags, "multiple_token"),
			kids: compile(a.Arguments, group),
		}
		if a.Token != nil {
			n.token = []byte(*a.Token)
		}
		n.use = useOf(k, a.Name, group)
		out = append(out, n)
	}
	return out
}

// name returns the name that error replies use: "config|get".
func (c *command) name() string { return strings.ToLower(c.Name) }

// kind returns the name that masks use: "CONFIG GET".
func (c *command) kind() string { return strings.ToUpper(strings.ReplaceAll(c.Name, "|", " ")) }

// arityOK mirrors server.c:commandCheckArity.
func (c *command) arityOK(argc int) bool {
	return c.Arity > 0 && argc == c.Arity || c.Arity < 0 && argc >= -c.Arity
}

// blocks reports whether the command with an id may block.
func (c *catalog) blocks(id uint16) bool { return id != noCommand && c.all[id].blocks }

// byID returns the command with an id, or nil for noCommand.
func (c *catalog) byID(id uint16) *command {
	if id == noCommand {
		return nil
	}
	return &c.all[id]
}

// idOf returns the id of the command that argv names, or noCommand.
func (c *catalog) idOf(argv [][]byte) uint16 {
	if cmd := c.lookup(argv); cmd != nil {
		return cmd.id
	}
	return noCommand
}

// lookup returns the command that argv names, or nil.
func (c *catalog) lookup(argv [][]byte) *command {
	if len(argv) == 0 || bytes.ContainsRune(argv[0], '|') { // a subcommand's full name is no command
		return nil
	}
	name := string(bytes.ToLower(argv[0]))
	if len(argv) > 1 {
		if cmd := c.byName[name+"|"+string(bytes.ToLower(argv[1]))]; cmd != nil {
			return cmd
		}
	}
	return c.byName[name]
}

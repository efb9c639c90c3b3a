package cmdgen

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
	name     string
	kind     kind
	use      use
	token    []byte // nil if the argument has no keyword
	optional bool
	multiple bool
	repeat   bool // the token precedes each repetition
	// count is empty unless the argument has a count of the arguments that follow. It tells the counts of one command apart.
	count string
	// counted is set for an optional word that a count before it includes.
	counted bool
	kids    []arg
}

// Command is one entry of the catalog.
type Command struct {
	commands.Info
	ID       uint16 // its index in the catalog
	Words    [][]byte
	group    string // of COMMAND DOCS: "string", "sorted-set", ...
	family   Family // the type of key that it works on
	args     []arg
	Keyed    bool // some argument is a key or a shard channel, so the cluster routes it
	Write    bool
	Blocks   bool
	Handling Handling
	style    *style // nil unless its calls are for two builds
}

// Catalog holds the commands and subcommands of the recorded table, in its order. Containers are left out.
type Catalog struct {
	All    []Command
	ByName map[string]*Command
	// DamagedPayloads are damaged copies of the server's DUMP payloads, for RESTORE to refuse. If there are none, the swarm sends none.
	DamagedPayloads []string
}

// LoadCatalog returns the catalog, which is built once and must not be changed.
var LoadCatalog = sync.OnceValue(func() *Catalog { return NewCatalog(commands.Table(), commands.Docs()) })

// NewCatalog returns the catalog of any server's table.
func NewCatalog(table []commands.Info, documented []commands.Doc) *Catalog {
	docs := map[string]commands.Doc{}
	for _, d := range documented {
		docs[d.Name] = d
	}
	c := &Catalog{ByName: map[string]*Command{}}
	for _, info := range table {
		if info.Container && len(docs[info.Name].Arguments) == 0 && info.Arity < -1 {
			continue // only its subcommands can be called
		}
		d := docs[info.Name]
		cmd := Command{Info: info, ID: uint16(len(c.All)), group: d.Group}
		cmd.Words = Texts(strings.Split(strings.ToUpper(info.Name), "|")...)
		cmd.family = familyOf(info.Name, d.Group)
		cmd.args = compile(d.Arguments, d.Group)
		cmd.markKeyCounts()
		markCounts(cmd.args, "")
		cmd.Keyed = len(info.KeySpecs) > 0
		cmd.Write = slices.Contains(info.Flags, "write")
		cmd.Blocks = slices.Contains(info.Flags, "blocking")
		cmd.Handling = handlingOf(&cmd)
		c.All = append(c.All, cmd)
	}
	for i := range c.All {
		c.ByName[strings.ToLower(c.All[i].Name)] = &c.All[i] // the names of module commands are in upper case
	}
	return c
}

func compile(in []commands.Arg, group string) []arg {
	var out []arg
	for _, a := range in {
		k, ok := kinds[a.Type]
		if !ok || k == kindOneOf && len(a.Arguments) == 0 {
			k = kindString // a live server may have other types
		}
		n := arg{
			name: a.Name, kind: k, optional: slices.Contains(a.Flags, "optional"),
			multiple: slices.Contains(a.Flags, "multiple"), repeat: slices.Contains(a.Flags, "multiple_token"),
			kids: compile(a.Arguments, group),
		}
		if a.Token != nil {
			n.token = []byte(*a.Token)
		}
		if usual, ok := expiryArguments[strings.ToUpper(string(n.token))]; ok && (k == kindInteger || k == kindUnixTime) {
			n.name, n.kind = usual.name, usual.kind
		}
		n.use = useOf(n.kind, n.name, group)
		out = append(out, n)
	}
	return out
}

// LowerName returns the name that error replies use: "config|get".
func (c *Command) LowerName() string { return strings.ToLower(c.Name) }

// IsCalled reports whether the command or its group has the name.
func (c *Command) IsCalled(name string) bool {
	return strings.EqualFold(name, c.Name) || strings.EqualFold(name, c.group)
}

// MaskName returns the name that masks use: "CONFIG GET".
func (c *Command) MaskName() string { return strings.ToUpper(strings.ReplaceAll(c.Name, "|", " ")) }

// ArityOK mirrors server.c:commandCheckArity.
func (c *Command) ArityOK(argc int) bool {
	return c.Arity > 0 && argc == c.Arity || c.Arity < 0 && argc >= -c.Arity
}

// Blocks reports whether the command with an id may block.
func (c *Catalog) Blocks(id uint16) bool { return id != NoCommand && c.All[id].Blocks }

// ByID returns the command with an id, or nil for NoCommand.
func (c *Catalog) ByID(id uint16) *Command {
	if id == NoCommand {
		return nil
	}
	return &c.All[id]
}

// IDOf returns the id of the command that argv names, or NoCommand.
func (c *Catalog) IDOf(argv [][]byte) uint16 {
	if cmd := c.Lookup(argv); cmd != nil {
		return cmd.ID
	}
	return NoCommand
}

// Lookup returns the command that argv names, or nil.
func (c *Catalog) Lookup(argv [][]byte) *Command {
	if len(argv) == 0 || bytes.ContainsRune(argv[0], '|') { // a subcommand's full name is not a command
		return nil
	}
	name := string(bytes.ToLower(argv[0]))
	if len(argv) > 1 {
		if cmd := c.ByName[name+"|"+string(bytes.ToLower(argv[1]))]; cmd != nil {
			return cmd
		}
	}
	return c.ByName[name]
}

// Named is [Catalog.Lookup] for strings.
func (c *Catalog) Named(args []string) *Command {
	return c.Lookup(Texts(args[:min(2, len(args))]...))
}

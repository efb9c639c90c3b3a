package cmdgen

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/varies"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// varyingValues are the commands whose replies vary in the matrix although their tips do not say so. A name may be that of a container.
var varyingValues = []string{"hello", "role", "acl|cat", "acl|users", "command|count", "client|kill", "memory", "object", "xinfo"}

// Row returns the row of a command in the matrix.
func (c *Command) Row() *matrix.Row {
	r := &matrix.Row{Name: c.MaskName(), Type: c.valueType(), Held: c.held()}
	if r.Held != "" {
		return r
	}
	r.Calls, r.Options = c.Calls()
	container, _, _ := strings.Cut(c.Name, "|")
	for trait, has := range map[matrix.Traits]bool{
		matrix.Writes: !slices.Contains(c.Flags, "readonly"),
		// The last digits of a coordinate depend on the processor.
		matrix.Varies: c.Handling.Reason != "" || slices.Contains(c.Tips, "nondeterministic_output") || c.group == "geo" && !c.Write ||
			slices.Contains(varyingValues, c.Name) || slices.Contains(varyingValues, container),
		matrix.Alone: c.changesConnection(),
		matrix.Kills: c.Name == "client|kill",
	} {
		if has {
			r.Traits |= trait
		}
	}
	return r
}

// valueType names the type of value that the command's keys get.
func (c *Command) valueType() string {
	if matrix.HasType(c.group) {
		return c.group
	} else if c.family == FamList {
		return "list"
	}
	return "string"
}

func (c *Command) changesConnection() bool {
	return c.group == "connection" || c.group == "transactions" || strings.HasSuffix(c.Name, "subscribe") || c.group == "cluster" && len(c.Words) == 1
}

// held returns why the matrix does not send a command, or "". Unlike a stream, it can send one whose reply varies.
func (c *Command) held() string {
	notSent := varies.NotSent(varies.Streams, c.LowerName())
	switch {
	case c.Name == "client|kill":
		return ""
	case slices.Contains(c.Flags, "module"):
		return "a module provides it"
	case c.Name == "memory|malloc-stats":
		return "the type of its reply depends on the allocator"
	case namesAddress(c.args):
		return "it names another server"
	case notSent != "" && !c.Keyed:
		return notSent
	case slices.Contains(c.Flags, "admin") && !c.Handling.Run:
		return "it is an admin command, which would change the situation"
	}
	return ""
}

var address = lazyre.New(`(?i)(^|[-_])(host|hostname|ip|addr|address|port|ur[il]|endpoint)($|[-_:])`)

// namesAddress reports whether an argument may be an address that the server connects to.
func namesAddress(args []arg) bool {
	return slices.ContainsFunc(args, func(a arg) bool { return address.MatchString(a.name) || namesAddress(a.kids) })
}

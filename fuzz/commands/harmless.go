package commands

import (
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// harmless reports whether both sides still have the same data and connections after two replies that differ. c may be nil. For EXEC, queue
// holds the commands that it ran.
func harmless(c *cmdgen.Command, o, t resp.Value, queue []*cmdgen.Command) bool {
	if o.Kind == resp.Push || t.Kind == resp.Push {
		return false
	}
	if o.IsError() && t.IsError() {
		return true
	}
	switch {
	case c == nil || isQueued(o) || isQueued(t):
		return false
	case c.Name == "exec":
		if o.Kind != t.Kind || len(o.Elems) != len(queue) || len(t.Elems) != len(queue) {
			return false
		}
		for i, q := range queue {
			if !o.Elems[i].Equal(t.Elems[i]) && !harmless(q, o.Elems[i], t.Elems[i], nil) {
				return false
			}
		}
		return true
	case c.Name == "hello":
		return o.Kind == t.Kind
	}
	return !c.Write && (!c.Handling.Scene || slices.Contains(readOnlyScenes, c.Name))
}

func isQueued(v resp.Value) bool { return v.Kind == resp.SimpleString && string(v.Str) == "QUEUED" }

// readOnlyScenes are scenes that change nothing.
var readOnlyScenes = []string{
	"cluster|nodes", "cluster|info", "cluster|slots", "cluster|shards", "cluster|getkeysinslot", "config|get",
	"command|getkeys", "command|getkeysandflags", "script|exists",
}

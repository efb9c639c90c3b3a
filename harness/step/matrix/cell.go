package matrix

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Cell is one call in one situation.
type Cell struct {
	Row    *Row
	Column *Column
	// Number is that of the call in its row, from 1.
	Number int
	// Call has the names of its keys. It is nil if the row is held.
	Call []string

	keys []string
}

// Cells returns the cells of a row, column by column. id makes the names of its keys unique in a sheet.
func Cells(r *Row, columns []*Column, id int) (cells []Cell) {
	for _, c := range columns {
		if r.Held != "" {
			cells = append(cells, Cell{Row: r, Column: c, Number: 1})
		}
		for i := range r.Calls {
			if c.takes(r, i) {
				cells = append(cells, newCell(r, c, i, id))
			}
		}
	}
	return cells
}

func newCell(r *Row, c *Column, index, id int) Cell {
	cell := Cell{Row: r, Column: c, Number: index + 1, Call: slices.Clone(r.Calls[index])}
	stem := "none"
	switch {
	case r.Has(Writes) || c.has(beside|expired|tracking|silent):
		stem = strconv.Itoa(id) + cell.Name()
	case c.has(large):
		stem = "large-" + r.Type
	case c.has(allKeys):
		stem = r.Type
	case c.has(firstKey):
		stem = "first-" + r.Type
	}
	last := CountKeys(cell.Call)
	for i, word := range cell.Call {
		if suffix, isKey := strings.CutPrefix(word, Key); isKey {
			tag, n := c.tag, len(cell.keys)+1
			if n == last && n > 1 {
				tag = c.lastTag
			}
			cell.Call[i] = tag + stem + "." + strconv.Itoa(n) + suffix
			cell.keys = append(cell.keys, cell.Call[i])
		}
	}
	return cell
}

// Name identifies the cell in its row: "B3".
func (c *Cell) Name() string { return string(c.Column.Letter) + strconv.Itoa(c.Number) }

// Helper is a command that prepares a call, with the reply of a server that has it.
type Helper struct {
	Command []string
	Reply   string
}

func commandsOf(helpers []Helper) (commands [][]string) {
	for _, h := range helpers {
		commands = append(commands, h.Command)
	}
	return commands
}

var askingHelper = Helper{[]string{"ASKING"}, "+OK"}

// values has the commands that create a key of each type. A collection has one member, so that no reply depends on an order or on chance.
var values = map[string][]Helper{
	"string":      {{[]string{"SET", Key, "1"}, "+OK"}},
	"hash":        {{[]string{"HSET", Key, "1", "1"}, ":1"}},
	"list":        {{[]string{"RPUSH", Key, "1"}, ":1"}},
	"set":         {{[]string{"SADD", Key, "1"}, ":1"}},
	"sorted-set":  {{[]string{"ZADD", Key, "1", "1"}, ":1"}},
	"geo":         {{[]string{"GEOADD", Key, "1", "1", "1"}, ":1"}},
	"hyperloglog": {{[]string{"PFADD", Key, "1"}, ":1"}},
	"stream":      {{[]string{"XADD", Key, "1-1", "1", "1"}, `"1-1"`}, {[]string{"XGROUP", "CREATE", Key, "1", "0"}, "+OK"}},
}

// HasType reports whether keys of a type can be created.
func HasType(name string) bool { return values[name] != nil }

// Types returns the names of those types, sorted.
func Types() []string { return slices.Sorted(maps.Keys(values)) }

// Keys returns the keys of the call. Each has a hash tag.
func (c *Cell) Keys() []string { return c.keys }

// Existing returns the keys that must exist before the call. Cells that do not write share theirs.
func (c *Cell) Existing() []string {
	switch {
	case c.Column.has(allKeys):
		return c.keys
	case c.Column.has(firstKey):
		return c.keys[:min(1, len(c.keys))]
	}
	return nil
}

// Fill returns the commands that create one of the keys. A slot must be importing already, and not migrating yet.
func (c *Cell) Fill(key string) (out []Helper) {
	helpers := values[c.Row.Type]
	switch {
	case c.Column.has(expired):
		// A shorter time may end within the command, which then deletes the key. The sheet must wait for longer.
		helpers = append(slices.Clip(helpers), Helper{[]string{"PEXPIRE", Key, "500"}, ":1"})
	case c.Column.has(follows):
		helpers = withManyMembers(helpers[0])
	case c.Column.has(large):
		helpers = slices.Clone(helpers)
		first := helpers[0].Command
		helpers[0].Command = append(slices.Clone(first[:len(first)-1]), bigValue())
	}
	for _, h := range helpers {
		if c.Column.tag == places["importing"][0] {
			out = append(out, askingHelper)
		}
		h.Command = slices.Clone(h.Command)
		h.Command[slices.Index(h.Command, Key)] = key
		out = append(out, h)
	}
	return out
}

// Alone reports whether the cell needs a new connection. Other cells share that of their column.
func (c *Cell) Alone() bool { return c.Row.Has(Alone|Disrupts) || c.Column.has(beside|anyMode) }

// Greeting returns what a new connection sends first. A reply that has several lines is left empty.
func (c *Cell) Greeting() (out []Helper) {
	if c.Column.has(resp3) {
		out = append(out, Helper{Command: []string{"HELLO", "3"}})
	}
	if c.Column.has(readOnly) {
		out = append(out, Helper{[]string{"READONLY"}, "+OK"})
	}
	for _, command := range c.Column.After {
		out = append(out, Helper{Command: command})
	}
	for _, m := range c.Column.modes() {
		out = append(out, m.enter)
	}
	return out
}

// Beside returns the commands with which one other client subscribes and one blocks. Both are nil if the column has no such clients.
func (c *Cell) Beside() (subscribe, block []string) {
	if !c.Column.has(beside) {
		return nil, nil
	}
	key := ownTag + "blocked"
	if len(c.keys) > 0 {
		key = c.keys[0]
	}
	return []string{bystanders[0], otherOwnTag + "news"}, []string{bystanders[1], key, "0"}
}

// script passes its arguments on, so that the keys are not declared and only the script's own call is routed.
const script = "return redis.pcall(unpack(ARGV))"

// request returns what is sent for the cell: helpers, and the commands whose replies make its answer.
func (c *Cell) request() (before []Helper, observed [][]string) {
	if c.Column.has(asking) {
		before = append(before, askingHelper)
	}
	call := c.Call
	if c.Column.has(inScript) {
		call = append([]string{"EVAL", script, "0"}, call...)
	}
	if !c.Column.has(inMulti | inScript) {
		return before, append([][]string{call}, c.afterCall()...)
	}
	if !c.Column.has(inMulti) {
		return before, [][]string{call}
	}
	before = append(before, Helper{[]string{"MULTI"}, "+OK"})
	if c.Column.has(beside) { // this gives the transaction a slot, which is not the subscriber's
		before = append(before, Helper{[]string{"EXISTS", ownTag + "none"}, queued})
	}
	return before, [][]string{call, {"EXEC"}}
}

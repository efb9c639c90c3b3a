package client

import (
	"strings"

	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// The reply functions. RESP2 clients get the RESP2 form of every type.

// OK replies +OK.
func (c *Conn) OK() { c.Out = append(c.Out, "+OK\r\n"...) }

// Status replies with a simple string.
func (c *Conn) Status(s string) { c.Out = resp.AppendSimple(c.Out, s) }

// Int replies with an integer.
func (c *Conn) Int(n int64) { c.Out = resp.AppendInt(c.Out, n) }

// Bulk replies with a bulk string.
func (c *Conn) Bulk(b []byte) {
	c.reserve(len(b))
	c.Out = resp.AppendBulk(c.Out, b)
}

// Text is Bulk for a string.
func (c *Conn) Text(s string) {
	c.reserve(len(s))
	c.Out = resp.AppendBulkString(c.Out, s)
}

// Array begins an array of n elements.
func (c *Conn) Array(n int) { c.Out = resp.AppendArray(c.Out, n) }

// Err replies with an error; text begins with its code.
func (c *Conn) Err(text string) { c.Out = resp.AppendError(c.Out, text) }

// Unable is [Conn.Err] for a command that Redis may accept, and that this node cannot execute.
func (c *Conn) Unable(text string) {
	c.Err(text)
	c.WasUnable = true
}

// SyntaxError replies with Redis's shared.syntaxerr.
func (c *Conn) SyntaxError() { c.Err("ERR syntax error") }

// ArityError rejects the number of arguments of the current command.
func (c *Conn) ArityError() { c.Err("ERR " + c.Cmd.WrongArity()) }

// Null replies with a null, in RESP2 a null bulk string.
func (c *Conn) Null() {
	if c.Proto == 3 {
		c.Out = resp.AppendNull(c.Out)
	} else {
		c.Out = resp.AppendNilBulk(c.Out)
	}
}

// NullArray replies with a null, in RESP2 a null array.
func (c *Conn) NullArray() {
	if c.Proto == 3 {
		c.Out = resp.AppendNull(c.Out)
	} else {
		c.Out = resp.AppendNilArray(c.Out)
	}
}

// Map begins a map of n pairs, in RESP2 an array of 2n elements.
func (c *Conn) Map(n int) {
	if c.Proto == 3 {
		c.Out = resp.AppendMap(c.Out, n)
	} else {
		c.Array(2 * n)
	}
}

// Set begins a set of n elements, in RESP2 an array.
func (c *Conn) Set(n int) {
	if c.Proto == 3 {
		c.Out = resp.AppendSet(c.Out, n)
	} else {
		c.Array(n)
	}
}

// Push begins a push message of n elements, in RESP2 an array.
func (c *Conn) Push(n int) {
	if c.Proto == 3 {
		c.Out = resp.AppendPush(c.Out, n)
	} else {
		c.Array(n)
	}
}

// Verbatim replies with a verbatim string, or a bulk string in RESP2.
func (c *Conn) Verbatim(text []byte) {
	if c.Proto == 3 {
		c.reserve(len(text))
		c.Out = resp.AppendVerbatim(c.Out, [3]byte{'t', 'x', 't'}, text)
	} else {
		c.Bulk(text)
	}
}

// Lines replies with the lines of a HELP text, as simple strings.
func (c *Conn) Lines(ls []string) {
	c.Array(len(ls))
	for _, l := range ls {
		c.Status(l)
	}
}

// Texts replies with an array of bulk strings.
func (c *Conn) Texts(list []string) {
	c.Array(len(list))
	for _, t := range list {
		c.Text(t)
	}
}

// Bulks is Texts for byte slices.
func (c *Conn) Bulks(list [][]byte) {
	c.Array(len(list))
	for _, b := range list {
		c.Bulk(b)
	}
}

// TextSet replies with a set of bulk strings.
func (c *Conn) TextSet(list []string) {
	c.Set(len(list))
	for _, t := range list {
		c.Text(t)
	}
}

// TextField replies with one pair of a map.
func (c *Conn) TextField(name, value string) {
	c.Text(name)
	c.Text(value)
}

// IntField is TextField for an integer.
func (c *Conn) IntField(name string, n int64) {
	c.Text(name)
	c.Int(n)
}

// Double replies with a double, in RESP2 a bulk string.
func (c *Conn) Double(f float64) {
	if c.Proto == 3 {
		c.Out = resp.AppendDouble(c.Out, f)
	} else {
		var buf [32]byte
		c.Bulk(resp.FormatDouble(buf[:0], f))
	}
}

// Deferred replies with an array of unknown length: elements writes the items and returns their count. Mirrors
// networking.c:addReplyDeferredLen.
func (c *Conn) Deferred(elements func() int) {
	c.DeferredAs(c.Array, elements)
}

// DeferredAs is Deferred with a custom header.
func (c *Conn) DeferredAs(header func(n int), elements func() int) {
	const room = 4 // "*0\r\n"
	start := len(c.Out)
	c.Out = append(c.Out, "    "[:room]...)
	n := elements()
	end := len(c.Out)
	header(n)
	var buf [32]byte
	head := append(buf[:0], c.Out[end:]...)
	c.Out = c.Out[:end]
	if more := len(head) - room; more > 0 {
		c.Out = append(c.Out, head[:more]...) // grow the buffer; the bytes are overwritten
		copy(c.Out[start+len(head):], c.Out[start+room:end])
	}
	copy(c.Out[start:], head)
}

// SubcommandSyntaxError mirrors networking.c:addReplySubcommandSyntaxError.
func (c *Conn) SubcommandSyntaxError() {
	sub := cstr.String(c.Argv[1])
	sub = sub[:min(len(sub), 128)]
	c.Err("ERR unknown subcommand or wrong number of arguments for '" + sub + "'. Try " + strings.ToUpper(string(c.Argv[0])) + " HELP.")
}

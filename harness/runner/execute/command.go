package execute

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func (c *call) command(ctx context.Context, op *verb.Command) (Output, error) {
	args, err := c.expandAll(op.Words)
	if err != nil {
		return Output{}, err
	}
	if lacks := c.node.lacksTLS(ctx, args); lacks != "" {
		return Output{Lines: []string{"not sent"}, lacks: lacks}, nil
	}
	c.node.owesNoReply = slices.Contains(c.Step.Expect, verb.Nothing)
	defer func() { c.node.owesNoReply = false }()
	defer c.side.clock.accelerate(blockThreshold)()
	out, err := c.exchange(ctx, args, op.Fields)
	if err == nil && out.replyPending && c.mustServeWrites() {
		err = c.node.checkWrites(ctx)
	}
	if c.side.referenceKind == refkind.OtherBuild && out.replyPending && !slices.Contains(c.Step.Original(), verb.Nothing) {
		c.node.conns[c.Conn].Close() // later commands would wait as long, or get this reply
		if err == nil && c.mustAnswer() {
			err = c.node.pingEachThread(ctx)
		}
	}
	c.node.followPort(ctx, args, out)
	if conn := c.node.conns[c.Conn]; err == nil && !conn.Closed() && !out.replyPending && c.node.unread[conn] == 0 {
		// A surplus reply mostly arrives in the same TCP segment as the proper reply. Waiting for a later surplus reply takes time, so that is done
		// only if the target's answer is wrong.
		out.surplus = conn.Surplus(c.side.underTest() && !slices.Equal(c.side.canonical(out).Lines, c.Step.Expect))
	}
	return out, err
}

// command sends args on a connection and returns the reply in text form.
func (n *node) command(ctx context.Context, conn string, args, fields []string) (Output, error) {
	c, err := n.conn(ctx, conn)
	if err != nil {
		return Output{}, err
	}
	if err := c.Write(resp.AppendCommandStrings(nil, args...)); err != nil {
		return n.noReply(ctx, Output{Kind: verb.CommandKind(args)}, err)
	}
	return n.answer(ctx, c, args, fields)
}

// maxPushed limits the text of the push messages that come before one reply, in bytes.
const maxPushed = 4 << 20

// answer reads the reply to a command that has already been sent.
func (n *node) answer(ctx context.Context, c *client.Conn, args, fields []string) (Output, error) {
	out := Output{Kind: verb.CommandKind(args)}
	replies := 1
	if isPubSub(args[0]) {
		replies = max(1, len(args)-1)
	}
	pushed := 0 // bytes of text
	for end := n.replyLimit(c); replies > 0; {
		v, err := c.ReadBy(ctx, end)
		if err != nil {
			return n.noReply(ctx, out, err)
		}
		if v.Kind != resp.Push || isPubSub(args[0]) {
			replies--
			end = n.replyLimit(c)
		} else if pushed += len(resp.Text(v)); pushed > maxPushed {
			return out, c.Refuse(fmt.Sprintf("%d MiB of push messages", maxPushed>>20))
		}
		out.ErrorReply = out.ErrorReply || v.IsError()
		n.noteTask(args, v)
		if fields != nil && len(args) == 1 && strings.EqualFold(args[0], "COMMAND") {
			v = keyPlaces(v)
		}
		if fields != nil && !v.IsError() {
			out.whole = new(v)
		}
		if v, err = keepFields(v, fields); err != nil {
			return Output{}, err
		}
		out.Lines = append(out.Lines, valueLines(v, fields)...)
		if v.IsError() {
			break // SUBSCRIBE and its relatives send only one error
		}
	}
	return out, nil
}

// replyLimit returns until when to wait for a reply. If none is expected, the wait is not prolonged on a busy machine, because the node's timers go
// on, and a blocked command might end.
func (n *node) replyLimit(c *client.Conn) clock.Deadline {
	if n.owesNoReply {
		return clock.In(c.Timeout)
	}
	return c.Limit()
}

// noReply returns the answer for a missing reply: what happened to the connection, or the failure if the node has crashed or hangs.
func (n *node) noReply(ctx context.Context, out Output, err error) (Output, error) {
	var malformed *resp.FormatError
	var long *client.LongReply
	switch {
	case errors.As(err, &malformed):
		out.Lines = append(out.Lines, "malformed reply: "+malformed.Error())
		out.unreadable = true
		return out, nil
	case errors.As(err, &long):
		out.Lines = append(out.Lines, long.Error())
		out.unreadable = true
		return out, nil
	case errors.Is(err, client.ErrTooLarge):
		return out, err
	case errors.Is(err, client.ErrClosed):
		out.Lines = append(out.Lines, verb.Closed)
		return out, n.explain(ctx, nil)
	case client.IsTimeout(err) && ctx.Err() != nil: // the read was canceled, so it proves nothing
		return out, ctx.Err()
	case client.IsTimeout(err):
		out.Lines = append(out.Lines, verb.Nothing)
		out.replyPending = true
		if n.down || n.frozen || n.checksDeferred {
			return out, nil
		}
		return out, n.ping(ctx)
	default:
		return out, n.explain(ctx, err)
	}
}

// errNoFields becomes a line of the target's answer. Baselines hold fingerprints of such lines, so its words are fixed.
var errNoFields = errors.New("a pipe takes the fields of a text or of a list of maps")

// keyPlaces turns the reply to COMMAND, whose order is each server's own, into field:value lines with what clients need to route a command: its
// arity and the positions of its keys.
func keyPlaces(table resp.Value) resp.Value {
	if table.IsError() {
		return table
	}
	var text []byte
	malformed := 0
	for _, entry := range table.Elems {
		if e := entry.Elems; len(e) < 6 {
			malformed++
		} else {
			text = fmt.Appendf(text, "%s:arity=%s first=%s last=%s step=%s\n", bytes.ToLower(e[0].Str),
				memberText(e[1]), memberText(e[3]), memberText(e[4]), memberText(e[5]))
		}
	}
	return resp.Value{Kind: resp.Bulk, Str: fmt.Appendf(text, "malformed-entries:%d\n", malformed)}
}

// keepFields reduces a text of field:value lines, a map, or a list of maps, to the named fields.
func keepFields(v resp.Value, fields []string) (resp.Value, error) {
	if fields == nil || v.IsError() {
		return v, nil
	}
	if lines, ok := keepMembers(v, fields); ok {
		return resp.Value{Kind: resp.Bulk, Str: []byte(strings.Join(lines, "\n"))}, nil
	}
	if v.Kind != resp.Bulk && v.Kind != resp.Verbatim {
		return v, fmt.Errorf("the reply is a %s, and %w", v.Kind, errNoFields)
	}
	kept := make([]string, len(fields))
	for line := range strings.Lines(string(v.Str)) {
		key, _, ok := strings.Cut(line, ":")
		for i, f := range fields {
			if ok && key == f {
				kept[i] = strings.TrimRight(line, "\r\n")
			}
		}
	}
	for i, f := range fields {
		kept[i] = cmp.Or(kept[i], f+" is missing")
	}
	v.Str = []byte(strings.Join(kept, "\n"))
	return v, nil
}

// valueLines returns a reply as text, one element per line. Fields selected with a pipe are not quoted.
func valueLines(v resp.Value, fields []string) []string {
	if fields != nil && !v.IsError() {
		return strings.Split(string(v.Str), "\n")
	}
	return strings.Split(strings.TrimSuffix(resp.Text(v), "\n"), "\n")
}

// encode returns the commands in RESP.
func (c *call) encode(op *verb.Send) (b []byte, err error) {
	for _, words := range op.Commands {
		args, err := c.expandAll(words)
		if err != nil {
			return nil, err
		}
		b = resp.AppendCommandStrings(b, args...)
	}
	return b, nil
}

func (c *call) sendCommands(ctx context.Context, op *verb.Send) (Output, error) {
	b, err := c.encode(op)
	if err != nil {
		return Output{}, err
	}
	conn, err := c.node.conn(ctx, c.Conn)
	if err != nil {
		return Output{}, err
	}
	if err := conn.Write(b); err != nil {
		return c.node.noReply(ctx, Output{Kind: "send"}, err)
	}
	c.noteSent(op)
	return ok, nil
}

func (c *call) recvReplies(ctx context.Context, op *verb.Recv) (Output, error) {
	conn, err := c.node.conn(ctx, c.Conn)
	if err != nil {
		return Output{}, err
	}
	out := Output{Kind: "recv"}
	end, restore := c.allow(ctx, op.Within)
	defer restore()
	for got := 0; got < op.Count; {
		v, err := patiently(ctx, c, &end, conn.ReadContext)
		if err != nil {
			return c.node.noReply(ctx, out, err)
		}
		if !hasWord(v, op.With) {
			continue
		}
		got++
		out.ErrorReply = out.ErrorReply || v.IsError()
		out.Lines = append(out.Lines, valueLines(v, nil)...)
	}
	return out, nil
}

// hasWord reports whether word is an element of v. An empty word matches any value.
func hasWord(v resp.Value, word string) bool {
	return word == "" || slices.ContainsFunc(v.Elems, func(e resp.Value) bool { return string(e.Str) == word })
}

// isPubSub reports whether a command gets one confirmation per channel.
func isPubSub(cmd string) bool {
	switch strings.ToUpper(cmd) {
	case "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE":
		return true
	}
	return false
}

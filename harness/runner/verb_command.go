package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Command is the op that sends a command to a node and reads the reply.
type Command struct {
	Words  []word
	Fields []string // the fields of the reply to keep; nil keeps all
}

var verbCommand = &Verb{
	Name: "COMMAND", Where: OnNode,
	Usage: "NODE[/CONN] WORD ... [| FIELD ...]",
	Doc: "Sends one RESP command and reads its reply, including any push messages before it. A connection is opened when it is first " +
		"used and stays open until the case ends; without a name it is the node's default connection. After a pipe, only the named " +
		"lines of a `field:value` text are kept, in that order. `closed` means that the server closed the connection, `nothing` that " +
		"it is alive but did not reply within five seconds.",
	read: func(r *reader) Op {
		words, fields := r.pipe(r.words)
		return &Command{words, fields}
	},
	fixed: 1,
}

// pipe splits words at "|", which needs a command before it and a field after it.
func (r *reader) pipe(words []word) (command []word, fields []string) {
	command, fields = scenario.SplitPipe(words)
	switch {
	case len(command) == 0:
		r.fail("a command is missing")
	case fields != nil && len(fields) == 0:
		r.fail("a field is missing after |")
	}
	return command, fields
}

func (op *Command) describe() string { return commandName(op.Words) }

func (op *Command) allowed(r *dryRun, _ string, g loopback.Guard) error {
	return r.command(g, op.Words)
}

func (op *Command) run(ctx context.Context, c *call) (output, error) {
	args, err := c.expandAll(op.Words)
	if err != nil {
		return output{}, err
	}
	if lacks := c.node.lacksTLS(ctx, args); lacks != "" {
		return output{lines: []string{"not sent"}, lacks: lacks}, nil
	}
	defer c.side.clock.accelerate(blockThreshold)()
	out, err := c.node.command(ctx, c.Conn, args, op.Fields)
	c.node.followPort(ctx, args, out)
	if conn := c.node.conns[c.Conn]; err == nil && !conn.Closed() && !out.replyPending {
		// A stray reply mostly comes in one segment with the one before it. Looking for a later one takes time, so it needs a reason.
		out.surplus = conn.Surplus(c.side.role == verdict.Target && !slices.Equal(c.side.canonical(out).Lines, c.Step.Expect))
	}
	return out, err
}

// command sends args on a connection and returns the reply in text form.
func (n *node) command(ctx context.Context, conn string, args, fields []string) (output, error) {
	c, err := n.conn(ctx, conn)
	if err != nil {
		return output{}, err
	}
	if err := c.Write(resp.AppendCommandStrings(nil, args...)); err != nil {
		return n.noReply(ctx, output{kind: commandKind(args)}, err)
	}
	return n.answer(ctx, c, args, fields)
}

// maxPushed limits the text of the push messages that come before one reply, in bytes.
const maxPushed = 4 << 20

// answer reads the reply to a command that has already been sent.
func (n *node) answer(ctx context.Context, c *client.Conn, args, fields []string) (output, error) {
	out := output{kind: commandKind(args)}
	replies := 1
	if isPubSub(args[0]) {
		replies = max(1, len(args)-1)
	}
	pushed := 0 // bytes of text
	for end := time.Now().Add(c.Timeout); replies > 0; {
		v, err := c.ReadContext(ctx, time.Until(end))
		if err != nil {
			return n.noReply(ctx, out, err)
		}
		if v.Kind != resp.Push || isPubSub(args[0]) {
			replies--
			end = time.Now().Add(c.Timeout)
		} else if pushed += len(resp.Text(v)); pushed > maxPushed {
			return out, c.Refuse(fmt.Sprintf("%d MiB of push messages", maxPushed>>20))
		}
		out.errorReply = out.errorReply || v.IsError()
		n.names.noteTask(n.name, args, v)
		if v, err = keepFields(v, fields); err != nil {
			return output{}, err
		}
		out.lines = append(out.lines, valueLines(v, fields)...)
		if v.IsError() {
			break // SUBSCRIBE and its relatives send only one error
		}
	}
	return out, nil
}

// noReply returns the answer for a missing reply: what happened to the connection, or the fault if the node has crashed or hangs.
func (n *node) noReply(ctx context.Context, out output, err error) (output, error) {
	var malformed *resp.FormatError
	var long *client.LongReply
	switch {
	case errors.As(err, &malformed):
		out.lines = append(out.lines, "malformed reply: "+malformed.Error())
		return out, nil
	case errors.As(err, &long):
		out.lines = append(out.lines, long.Error())
		return out, nil
	case errors.Is(err, client.ErrTooLarge):
		return out, err
	case errors.Is(err, client.ErrClosed):
		out.lines = append(out.lines, "closed")
		return out, n.explain(ctx, nil)
	case client.IsTimeout(err) && ctx.Err() != nil: // the read was canceled, so it proves nothing
		return out, ctx.Err()
	case client.IsTimeout(err):
		out.lines = append(out.lines, "nothing")
		out.replyPending = true
		if n.down || n.frozen || n.unprobed {
			return out, nil
		}
		return out, n.ping(ctx)
	default:
		return out, n.explain(ctx, err)
	}
}

// commandKind returns the name that selects the masks for a reply: the command, plus the subcommand of a container command.
func commandKind(args []string) string {
	kind := strings.ToUpper(args[0])
	switch kind {
	case "CLUSTER", "CLIENT", "CONFIG", "COMMAND", "DEBUG", "MEMORY", "OBJECT", "PUBSUB", "SCRIPT", "FUNCTION", "ACL", "LATENCY",
		"SLOWLOG", "XINFO", "MODULE":
		if len(args) > 1 {
			kind += " " + strings.ToUpper(args[1])
		}
	}
	return kind
}

var errNoFields = errors.New("a pipe takes the fields of a text or of a list of maps")

// keepFields reduces a text of field:value lines, or a list of maps, to the named ones.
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
	have := map[string]string{}
	for line := range strings.Lines(string(v.Str)) {
		line = strings.TrimRight(line, "\r\n")
		if key, _, ok := strings.Cut(line, ":"); ok {
			have[key] = line
		}
	}
	kept := make([]string, len(fields))
	for i, f := range fields {
		kept[i] = cmp.Or(have[f], f+" is missing")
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

// Send is the op of send on a node: commands whose replies are not read.
type Send struct{ Commands [][]word }

var verbSend = &Verb{
	Name: "send", Where: OnNode,
	Usage: "NODE[/CONN] send WORD ...",
	Doc: "Sends one RESP command without reading the reply, for commands that block; `recv` reads it later. Each input line is a " +
		"further command of the same pipeline.",
	read:  func(r *reader) Op { return &Send{r.commands()} },
	lines: true, fixed: 2,
}

func (op *Send) describe() string { return "send " + commandName(op.Commands[0]) }

func (op *Send) allowed(r *dryRun, _ string, g loopback.Guard) error {
	return r.command(g, op.Commands...)
}

// bytes returns the commands in RESP.
func (op *Send) bytes(c *call) (b []byte, err error) {
	for _, words := range op.Commands {
		args, err := c.expandAll(words)
		if err != nil {
			return nil, err
		}
		b = resp.AppendCommandStrings(b, args...)
	}
	return b, nil
}

func (op *Send) run(ctx context.Context, c *call) (output, error) {
	b, err := op.bytes(c)
	if err != nil {
		return output{}, err
	}
	conn, err := c.node.conn(ctx, c.Conn)
	if err != nil {
		return output{}, err
	}
	if err := conn.Write(b); err != nil {
		return c.node.noReply(ctx, output{kind: "send"}, err)
	}
	return ok, nil
}

// allow returns until when to wait for something due within d, and accelerates the nodes' clock until restore is called. If the step
// expects nothing, d on the nodes' clock is enough. Otherwise d is a real-time limit, which allows for a slow machine.
func (c *call) allow(ctx context.Context, d time.Duration) (end time.Time, restore func()) {
	if slices.Contains(c.Step.Expect, "nothing") {
		restore = c.side.clock.accelerate(0)
		return time.Now().Add(c.side.clock.real(d)), restore
	}
	return time.Now().Add(slowdown.Limit(ctx, d)), c.side.clock.accelerate(waitThreshold)
}

// Recv is the op of recv on a node.
type Recv struct {
	Count  int
	Within time.Duration
	with   string // if it is not empty, only arrays with this word count
}

var verbRecv = &Verb{
	Name: "recv", Where: OnNode,
	Usage: "NODE[/CONN] recv [count=N] within=D [with=WORD]",
	Doc: "Reads one reply or push message, or N of them. With `with=`, messages are skipped until one is an array that contains this " +
		"word. The answer is `nothing` if none arrived in time and `closed` if the server closed the connection.",
	read: func(r *reader) Op {
		op := new(Recv)
		op.Within, op.Count, _ = r.awaitedClient()
		if with, given := r.text("with"); given {
			op.with = with
		}
		return op
	},
	fixed: 1,
}

func (op *Recv) run(ctx context.Context, c *call) (output, error) {
	conn, err := c.node.conn(ctx, c.Conn)
	if err != nil {
		return output{}, err
	}
	out := output{kind: "recv"}
	end, restore := c.allow(ctx, op.Within)
	defer restore()
	for got := 0; got < op.Count; {
		v, err := patiently(ctx, c, &end, conn.ReadContext)
		if err != nil {
			return c.node.noReply(ctx, out, err)
		}
		if !hasWord(v, op.with) {
			continue
		}
		got++
		out.errorReply = out.errorReply || v.IsError()
		out.lines = append(out.lines, valueLines(v, nil)...)
	}
	return out, nil
}

// hasWord reports whether a word is empty or an element of v.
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

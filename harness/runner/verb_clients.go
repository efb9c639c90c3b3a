package runner

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Listen is the op of listen.
type Listen struct{}

var verbListen = &Verb{
	Name: "listen", Where: OnPuppet,
	Usage: "PUPPET listen",
	Doc:   "Opens the puppet's client port, which nodes connect to in order to copy its keys. Until then, connections are refused.",
	read:  func(*reader) Op { return &Listen{} },
	fixed: -1,
}

func (*Listen) run(_ context.Context, c *call) (output, error) { return ok, c.puppet.Listen() }

// Accept is the op of accept.
type Accept struct{ Within time.Duration }

var verbAccept = &Verb{
	Name: "accept", Where: OnClient,
	Usage: "PUPPET/CONN accept within=D",
	Doc:   "Waits for the next connection to the client port and names it CONN. The answer is `nothing` on timeout.",
	read: func(r *reader) Op {
		within, _, _ := r.awaitedClient()
		return &Accept{within}
	},
	fixed: 2,
}

func (op *Accept) run(ctx context.Context, c *call) (output, error) {
	end, restore := c.allow(ctx, op.Within)
	defer restore()
	nc, err := patiently(ctx, c, &end, c.puppet.accept)
	if errors.Is(err, context.DeadlineExceeded) {
		return status("nothing"), nil
	}
	if err != nil {
		return output{}, err
	}
	c.puppet.conns[c.Conn].Close()
	c.puppet.conns[c.Conn] = newConn(ctx, nc, c.side.trace)
	return ok, nil
}

func (a *actor) accept(ctx context.Context, d time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	return a.Accept(ctx)
}

// client returns the accepted connection that the step uses.
func (c *call) client() (*client.Conn, error) {
	if cn := c.puppet.conns[c.Conn]; cn != nil {
		return cn, nil
	}
	return nil, fmt.Errorf("%s/%s: no connection of that name was accepted", c.Actor, c.Conn)
}

// ClientRecv is the op of recv on a connection to a puppet's client port.
type ClientRecv struct {
	Count  int
	Within time.Duration
	With   word
}

var verbClientRecv = &Verb{
	Name: "recv", Where: OnClient,
	Usage: "PUPPET/CONN recv [count=N] within=D [with=WORD]",
	Doc: "Reads one command from the node, or N of them. With `with=`, commands are skipped until one contains this word. The answer " +
		"is `nothing` on timeout and `closed` if the node closed the connection.",
	read: func(r *reader) Op {
		within, count, with := r.awaitedClient()
		return &ClientRecv{count, within, with}
	},
	fixed: 2,
}

func (op *ClientRecv) run(ctx context.Context, c *call) (output, error) {
	with, err := c.expand(op.With)
	if err != nil {
		return output{}, err
	}
	cn, err := c.client()
	if err != nil {
		return output{}, err
	}
	end, restore := c.allow(ctx, op.Within)
	defer restore()
	out := output{kind: "recv"}
	for got := 0; got < op.Count; {
		v, err := patiently(ctx, c, &end, cn.ReadContext)
		if client.IsTimeout(err) && ctx.Err() != nil { // the read was canceled, so it proves nothing
			return out, ctx.Err()
		}
		if err != nil {
			return endOfInput(out, err)
		}
		if hasWord(v, with) {
			out.lines = append(out.lines, valueLines(v, nil)...)
			got++
		}
	}
	return out, nil
}

// endOfInput appends to an answer the reason why nothing more was read.
func endOfInput(out output, err error) (output, error) {
	var malformed *resp.FormatError
	switch {
	case errors.Is(err, client.ErrClosed):
		out.lines = append(out.lines, "closed")
	case client.IsTimeout(err):
		out.lines = append(out.lines, "nothing")
	case errors.As(err, &malformed):
		out.lines = append(out.lines, "malformed: "+malformed.Error())
	default:
		return out, err
	}
	return out, nil
}

// ClientSend is the op of send on a connection to a puppet's client port.
type ClientSend struct{ Send }

var verbClientSend = &Verb{
	Name: "send", Where: OnClient,
	Usage: "PUPPET/CONN send WORD ...",
	Doc:   "Sends one command to the node, as a master or the source of a slot migration does. Each input line is an additional command.",
	read:  func(r *reader) Op { return &ClientSend{Send{r.commands()}} },
	lines: true, fixed: 2,
}

func (*ClientSend) describe() string { return verbClientSend.Name }

func (op *ClientSend) run(_ context.Context, c *call) (output, error) {
	b, err := op.bytes(c)
	if err != nil {
		return output{}, err
	}
	return c.writeToNode(b)
}

// ClientAnswer is the op of answer.
type ClientAnswer struct{ Text word }

var verbClientAnswer = &Verb{
	Name: "answer", Where: OnClient,
	Usage: "PUPPET/CONN answer TEXT",
	Doc:   "Sends one line to the node verbatim: a reply such as `+OK` or `\"-ERR no\"`, or `\"\"` as a keepalive.",
	read: func(r *reader) Op {
		if len(r.words) != 1 {
			r.fail("%w", errAnswer)
			return nil
		}
		return &ClientAnswer{r.words[0]}
	},
	fixed: 2,
}

var errAnswer = errors.New("want one line of RESP such as +OK or \"-ERR no\"")

func (op *ClientAnswer) check(r *dryRun, _ string) error {
	_, err := op.text(r.names)
	return err
}

// text returns the line to send. It rejects a line that a node could take for a command.
func (op *ClientAnswer) text(n *names) (string, error) {
	text, err := op.Text.Expand(n.lookup)
	if err == nil && (strings.ContainsAny(text, "\r\n") || text != "" && !strings.ContainsAny(text[:1], "+-:$")) {
		err = errAnswer
	}
	return text, err
}

func (op *ClientAnswer) run(_ context.Context, c *call) (output, error) {
	text, err := op.text(c.side.names)
	if err != nil {
		return output{}, err
	}
	if text != "" {
		text += "\r"
	}
	return c.writeToNode([]byte(text + "\n"))
}

// writeToNode writes b to the accepted connection that the step uses.
func (c *call) writeToNode(b []byte) (output, error) {
	cn, err := c.client()
	if err != nil {
		return output{}, err
	}
	if err := cn.Write(b); err != nil {
		return endOfInput(output{kind: "send"}, err)
	}
	return ok, nil
}

// ClientClose is the op of close on a connection to a puppet's client port.
type ClientClose struct{ reset bool }

var verbClientClose = &Verb{
	Name: "close", Where: OnClient,
	Usage: "PUPPET/CONN close [how=reset]",
	Doc:   "Closes the connection from the puppet's end, with `how=reset` by a TCP reset.",
	read: func(r *reader) Op {
		r.options("how")
		return &ClientClose{r.reset()}
	},
	fixed: 2,
}

func (op *ClientClose) run(_ context.Context, c *call) (output, error) {
	cn, err := c.client()
	if err == nil {
		hangUp(cn, op.reset)
	}
	return ok, err
}

// awaitedClient parses the options of a verb that waits on a connection.
func (r *reader) awaitedClient() (within time.Duration, count int, with word) {
	r.options("within", "count", "with")
	r.end()
	return r.duration("within"), r.count("count"), r.opts["with"]
}

// close stops the puppet and closes the connections to its client port.
func (a *actor) close() {
	for _, cn := range a.conns {
		cn.Close()
	}
	_ = a.Puppet.Close() // the case is over, so an error no longer matters
}

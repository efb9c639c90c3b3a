package execute

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// rowKind is the kind of the answer to a row of a sheet. Such an answer already has its ids and ports replaced by names, and its masks applied.
const rowKind = "row"

// fillBatch is how many of the commands that fill a node with keys are sent at once. Their replies fit into any socket buffer.
const fillBatch = 256

// columns performs the step "columns" of a sheet: it creates the keys that the following rows need. If a server refuses a command here, that shows
// in the answers of those rows.
func (c *call) columns(ctx context.Context) (Output, error) {
	c.node.closeColumns()
	return c.fill(ctx, c.side.sheet.Fill(c.Step.Line))
}

// fill sends commands on a connection of their own, and discards the replies.
func (c *call) fill(ctx context.Context, commands [][]string) (Output, error) {
	r := &rowServer{ctx: ctx, side: c.side, node: c.node}
	conn, err := r.Dial("")
	if err != nil {
		return Output{}, c.node.explain(ctx, err)
	}
	defer conn.Close()
	for batch := range slices.Chunk(commands, fillBatch) {
		if _, err := conn.Pipeline(batch...); err != nil {
			return c.node.noReply(ctx, Output{Kind: "status"}, err)
		}
	}
	return ok, nil
}

func (c *call) row(ctx context.Context) (Output, error) {
	if c.side.sheet.Columns(c.Step.Line) == nil {
		return Output{}, errors.New("a row needs a step \"columns\" before it")
	}
	c.side.expect = nil // a row's expected block has cells, not replies, and so no placeholders
	cells := c.side.sheet.Cells(c.Step.Line)
	r := &rowServer{ctx: ctx, side: c.side, node: c.node}
	answers, err := matrix.Send(r, cells, c.side.referenceBugs)
	if err != nil {
		c.node.closeColumns() // a late reply would answer the next cell
		var out Output
		out, err = c.node.noReply(ctx, Output{}, err)
		if err == nil && out.replyPending {
			err = c.node.ping(ctx)
		}
		if err == nil && out.replyPending {
			err = c.node.checkWrites(ctx, cells[len(answers)].Keys()...)
		}
		answers = matrix.Abort(cells, answers, strings.Join(append(out.Lines, verb.Closed)[:1], ""))
	}
	return Output{Kind: rowKind, Lines: matrix.Encode(cells, answers)}, err
}

// columnConn begins the names of the connections that the calls in one column of a sheet share. No case can use such a name.
const columnConn = "column "

func (n *node) closeColumns() {
	for name, c := range n.conns {
		if strings.HasPrefix(name, columnConn) {
			c.Close()
			delete(n.conns, name)
		}
	}
}

// rowServer adapts a node to [matrix.Server], which runs the cells (single calls) of a sheet. Its traffic is not traced. To get a trace of one cell,
// run the small case that is made for that cell.
type rowServer struct {
	ctx  context.Context
	side *side
	node *node

	received [2]matrix.Received
}

// Dial implements [matrix.Server]. It returns a new connection to the named node, or to this one if the name is empty.
func (r *rowServer) Dial(name string) (*client.Conn, error) {
	n, err := r.side.node(cmp.Or(name, r.node.name))
	if err != nil {
		return nil, err
	}
	nc, err := client.Open(r.ctx, n.listening().Addr(), replyTimeout)
	if err != nil {
		return nil, err
	}
	conn := client.New(n.injected.Client(nc), slowdown.Limit(r.ctx, replyTimeout))
	conn.Serial = n.missing&client.NoPipelines != 0
	return conn, n.logIn(conn)
}

// Lookup implements [matrix.Server]. It returns the value of a reference such as $p.id.
func (r *rowServer) Lookup(ref scenario.Ref) (string, error) {
	if _, started := r.side.names.Get(ref.Name); !started {
		ref.Name = r.node.name
	}
	return r.side.names.Lookup(ref)
}

// Kept implements [matrix.Server]. It returns the node's named connections, which are closed when the case ends.
func (r *rowServer) Kept() map[string]*client.Conn { return r.node.conns }

// open returns the connection for one call of a sheet. A new connection first sends what the call's column needs, such as HELLO 3.
func (r *rowServer) open(cell *matrix.Cell) (*client.Conn, error) {
	name := columnConn + string(cell.Column.Letter)
	if cell.Alone() {
		name = columnConn + "alone"
	} else if conn := r.node.conns[name]; !conn.Closed() {
		return conn, nil
	}
	conn, err := r.Dial("")
	if err != nil {
		return nil, err
	}
	r.node.conns[name] = conn
	for _, h := range cell.Greeting() {
		if _, err := conn.Do(h.Command...); err != nil {
			return nil, err
		}
	}
	return conn, nil
}

// A server gets leaveTimeout to notice that a client has left. A server that has missed that limit maxLingering times is not waited for again.
const (
	leaveTimeout = 2 * time.Second
	maxLingering = 3
)

// Leave implements [matrix.Server]. It closes a connection, so that the next call does not meet its subscriptions or its blocked command.
func (r *rowServer) Leave(conn *client.Conn) {
	if r.node.lingering == maxLingering {
		conn.Close()
	} else if !conn.Leave(leaveTimeout) {
		r.node.lingering++
	}
}

func encode(commands [][]string) (b []byte) {
	for _, command := range commands {
		b = resp.AppendCommandStrings(b, command...)
	}
	return b
}

// Send implements [matrix.Server]. It sends the commands for one call of a sheet, and returns their replies.
func (r *rowServer) Send(cell *matrix.Cell, commands [][]string, last int) ([]resp.Value, error) {
	if err := r.ctx.Err(); err != nil {
		return nil, err
	}
	subscribe, block := cell.Beside()
	if subscribe == nil {
		return r.send(cell, commands, last)
	}
	var others [2]*client.Conn
	for i, first := range [][][]string{{subscribe}, {{"PING"}, block}} {
		conn, err := r.Dial("")
		if err != nil {
			return nil, err
		}
		defer r.Leave(conn)
		others[i], r.received[i] = conn, matrix.Received{}
		if err = conn.Write(encode(first)); err == nil {
			r.received[i].Reply, err = r.awaitReady(conn, i) // Redis has then run the second command too
		}
		if err != nil {
			return nil, err
		}
	}
	replies, err := r.send(cell, commands, last)
	if err != nil {
		return nil, err
	}
	return replies, r.release(cell, others)
}

// read waits for a reply, for d of the server's own time.
func (r *rowServer) read(conn *client.Conn, d time.Duration) (resp.Value, error) {
	return conn.ReadContext(r.ctx, d)
}

// awaitReady reads the first reply of a bystander, which is a subscriber or a blocked client that watches one call of a sheet. Redis sends that
// reply at once, whatever the call is. So the wait shrinks quickly as long as the reply keeps failing to come, and is back to its full length once a
// reply has come.
func (r *rowServer) awaitReady(conn *client.Conn, bystander int) (resp.Value, error) {
	const shrinks, shortest = 4, 5 * time.Millisecond
	wait := cmp.Or(r.node.unready[bystander], minWait)
	reply, err := r.read(conn, slowdown.Limit(r.ctx, wait))
	r.node.unready[bystander] = 0
	if client.IsTimeout(err) {
		r.node.unready[bystander] = max(wait/shrinks, shortest)
	}
	return reply, err
}

// Received implements [matrix.Server]. It returns what the subscriber and the blocked client got after the last call.
func (r *rowServer) Received() [2]matrix.Received { return r.received }

// shortestWaitDivisor bounds how far the wait for a subscriber's or a blocked client's reply shrinks. The short wait lets a sheet end in time on a
// server that serves those clients in none of its thousand calls.
const shortestWaitDivisor = 100

// bystanderWait returns how long a bystander (the subscriber or the blocked client beside a call of a sheet) waits for its reply. unserved is how
// many earlier bystanders have waited in vain. The wait shrinks only gradually, because a server that fails a few bystanders must not seem to fail
// others on a busy machine.
func bystanderWait(timeout time.Duration, unserved int) time.Duration {
	return timeout / time.Duration(min(1+unserved, shortestWaitDivisor))
}

// release sends commands that make the server reply to the subscriber and to the blocked client that watch one call of a sheet, and reads the next
// reply of each.
func (r *rowServer) release(cell *matrix.Cell, others [2]*client.Conn) error {
	conn, err := r.Dial("")
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := conn.Pipeline(cell.Release()...); err != nil {
		return err
	}
	_ = others[0].Write(encode([][]string{{"PING"}})) // the read shows a closed connection
	for i, other := range others {
		got := &r.received[i]
		if got.Reply.IsError() { // the server has refused the client's command
			continue
		}
		got.Reply, err = r.read(other, bystanderWait(other.Timeout, r.node.unserved))
		switch {
		case r.ctx.Err() != nil:
			return r.ctx.Err()
		case client.IsTimeout(err):
			got.Instead = verb.Nothing
			r.node.unserved++
		case err != nil:
			got.Instead = verb.Closed
		}
	}
	_, err = conn.Do(cell.Release()[0]...) // nobody may have taken the element
	return err
}

func (r *rowServer) send(cell *matrix.Cell, commands [][]string, last int) ([]resp.Value, error) {
	conn, err := r.open(cell)
	if err != nil {
		return nil, err
	}
	if cell.Alone() {
		defer r.Leave(conn)
	}
	return cell.Exchange(r, conn, commands, last)
}

// Text implements [matrix.Server]. It caches the text of errors, because most replies of a sheet are the same few errors.
func (r *rowServer) Text(call []string, reply resp.Value) []string {
	if reply.Kind == resp.Error && r.side.errorTexts[string(reply.Str)] != nil {
		return r.side.errorTexts[string(reply.Str)]
	}
	lines := slices.Clip(r.side.canonical(Output{Kind: verb.CommandKind(call), Lines: valueLines(reply, nil)}).Lines)
	if reply.Kind == resp.Error {
		r.side.errorTexts[string(reply.Str)] = lines
	}
	return lines
}

// Lacks implements [matrix.Server]. It reports whether a reply is this server's way to refuse a command that it does not have.
func (r *rowServer) Lacks(call, reply []string) bool {
	return r.side.server.NoCommand(verb.CommandKind(call), reply)
}

package drive

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// replyMode says how a connection's replies relate to its requests. A connection only moves to higher values.
type replyMode int

const (
	counted   replyMode = iota // each request has one reply
	streaming                  // messages come between the replies, and a request may have several
	unframed                   // replies may be missing, or need not be RESP
)

// request is a command that waits for its reply.
type request struct {
	args []string
	// counts is set if an integer in reply acknowledges an increment of [trace.Counter].
	counts bool
	// step is its number in the trace. It is zero for a request of the harness.
	step int
	// keep is set if its reply is wanted, and inline if it is sent as a line of text. garbage is sent in the place of args.
	keep, inline bool
	garbage      string
	// paired is set if each earlier request has had one reply, so that the next one is this request's.
	paired bool
	// lastCall is nil unless it is a script that the trace has put together.
	lastCall *request
}

// maxInline is below the 64 KiB that servers take in a line. A longer request is sent as RESP.
const maxInline = 32 << 10

func (q *request) appendTo(b []byte) []byte {
	if q.garbage != "" {
		return append(b, q.garbage...)
	}
	if q.inline {
		if line := trace.Words(q.args...); len(line) < maxInline && line[0] != '*' {
			return append(b, line+"\r\n"...)
		}
	}
	return resp.AppendCommandStrings(b, q.args...)
}

// progress is what the reader of a connection has seen.
type progress struct {
	replyMode replyMode
	// open are the requests without a reply, the oldest first.
	open                   []request
	answered, acknowledged int
	// id is the server's id of the connection, or empty.
	id string
	// unblocked is the number of the last reply that says UNBLOCKED.
	unblocked int
	// ended is set once the reply to an end marker has come, and closed once nothing more can be read.
	ended, closed bool
	// refusedEnd is set once each request has a reply, and that to the last end marker is an error. Unless the error quotes the marker, only
	// counting says so, and a further reply is still one too many.
	refusedEnd bool
	// dropped is set if the node has closed the connection before the reply to an end marker. last is the request that it has answered last.
	dropped   bool
	last      []string
	violation *record.Violation
}

// complete reports whether the end markers are answered.
func (p progress) complete() bool { return p.ended || p.refusedEnd }

// conn is a client of a trace. One goroutine sends on it and never blocks. In real time, another reads its replies.
type conn struct {
	actor  string
	run    *run
	node   *node
	socket socket
	// unsent goes out with the next write, and calls with the next script.
	unsent        []byte
	calls         [][]string
	lastCall      *request
	inTransaction bool
	// drained says that every request had its reply when unsent was last empty.
	drained bool
	muted   bool
	// killed is set if a step has killed the process at the other end.
	killed bool

	mu sync.Mutex
	progress
	transcriber
	due  dueReplies
	feed feed
	// marked is set once the end markers are queued.
	marked bool
	// lastStep and replies are for [Client].
	lastStep int
	replies  map[int][]byte
	answers  []Answer
	// garbled is set once a malformed request has been sent.
	garbled bool
	// partial is the beginning of the next reply. ignores is set once the node has begun to send non-RESP data, which is allowed on an unframed
	// connection.
	partial []byte
	scanner resp.Scanner
	ignores bool
}

const malformedReply = "a reply is not well formed"

// endMarkers are the last requests of every connection. The second is an unknown command, which gets an error in any state in which ECHO
// is not answered. Redis's error quotes it.
var endMarkers = [][]string{{"ECHO", "end-of-trace"}, {"end-of-trace"}}

// endReply is the answer to the first end marker.
const endReply = "$12\r\nend-of-trace\r\n"

// connect returns nil if the node does not listen.
func (r *run) connect(n *node, actor string) *conn {
	const most = 128 << 20 // more than the limit of a client's output buffer
	c := &conn{actor: actor, run: r, node: n, replies: map[int][]byte{}}
	c.scanner.Limits = resp.Limits{MaxBulk: most, MaxLine: most, MaxElems: most}
	var err error
	if c.socket, err = r.world.open(c); err != nil {
		return nil
	}
	r.conns[actor], r.all = c, append(r.all, c)
	return c
}

func (c *conn) state() progress {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.progress
}

// queue adds a request to the next write, and returns its length.
func (c *conn) queue(q request) int {
	c.mu.Lock()
	if len(c.unsent) == 0 {
		c.drained = len(c.open) == 0 && c.answered > 0 && c.replyMode == counted
	}
	q.paired = c.replyMode == counted
	c.followFeed(q.args)
	c.open, c.replyMode = append(c.open, q), max(c.replyMode, c.replyModeAfter(q.args))
	if q.garbage != "" {
		c.replyMode, c.garbled = unframed, true
	}
	c.expect(&q)
	c.due.add(q.args)
	c.mu.Unlock()
	before := len(c.unsent)
	c.unsent = q.appendTo(c.unsent)
	return len(c.unsent) - before
}

// refusesEnd reports whether a reply that has just been counted is an error for the last end marker. Without framing, counting proves nothing.
func (c *conn) refusesEnd(reply []byte) bool {
	answersLastMarker := c.marked && len(c.due) == 0
	return answersLastMarker && reply[0] == byte(resp.Error) && c.replyMode != unframed
}

// queueEnd adds the end markers to the next write.
func (c *conn) queueEnd() {
	for _, marker := range endMarkers {
		c.queue(request{args: marker})
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.marked = true
}

func (c *conn) replyModeAfter(args []string) replyMode {
	switch name := strings.ToUpper(args[0]); {
	case name == "MULTI" || name == "EXEC" || name == "DISCARD":
		c.inTransaction = name == "MULTI"
	case endsFraming(name, args[1:]):
		return unframed
	case name != "MONITOR" && !strings.HasSuffix(name, "SUBSCRIBE"):
	case c.inTransaction: // the reply to EXEC then has more members than it announces
		return unframed
	default:
		return streaming
	}
	return counted
}

// endsFraming reports whether a command turns replies off, or turns its connection into a link between nodes.
func endsFraming(name string, args []string) bool {
	if len(args) > 0 && (name == "CLIENT" || name == "CLUSTER") {
		name += " " + strings.ToUpper(args[0])
	}
	return slices.Contains([]string{"SYNC", "PSYNC", "REPLCONF", "CLIENT REPLY", "CLUSTER SYNCSLOTS"}, name)
}

// MayNotAnswer reports whether a command may get anything but one reply at once. c is its entry in the table, or nil.
func MayNotAnswer(c *cmdgen.Command, args []string) bool {
	return new(conn).replyModeAfter(args) != counted || MayBlock(c)
}

// MayBlock reports whether a command may block its client. c may be nil.
func MayBlock(c *cmdgen.Command) bool {
	return c != nil && (c.Blocks || c.Name == "shutdown" || strings.HasPrefix(c.Name, "wait"))
}

// flush writes what is queued, except for the last keep bytes.
func (c *conn) flush(keep int) {
	c.socket.Send(c.unsent[:len(c.unsent)-keep])
	c.unsent, c.drained = c.unsent[len(c.unsent)-keep:], false
}

// isIdle reports whether no request is open.
func (c *conn) isIdle() bool {
	s := c.state()
	return len(s.open) == 0 || s.closed || s.ended
}

func (c *conn) mute(on bool) {
	c.muted = on
	c.socket.Mute(on)
}

func (c *conn) close() {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.socket.Close()
}

// receive processes the bytes that have arrived. p is nil if the node has closed the connection.
func (c *conn) receive(p []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed:
	case p == nil:
		c.transcribe(nil)
		c.closed, c.dropped = true, !c.complete()
	case c.ignores:
	case len(c.partial) == 0:
		c.partial = append(c.partial, c.takeAll(p)...)
	default:
		c.partial = c.takeAll(append(c.partial, p...))
	}
}

// takeAll consumes the complete replies, and returns the rest. c.mu is held.
func (c *conn) takeAll(p []byte) []byte {
	for len(p) > 0 {
		if c.feed.stage != noFeed {
			n := c.takeFeed(p)
			if n == 0 {
				return p
			}
			p = p[n:]
			continue
		}
		n, err := c.scanner.Scan(p)
		switch {
		case errors.Is(err, resp.ErrIncomplete):
			return p
		case err != nil && c.replyMode == unframed: // later steps must find it open, or they would go to a new connection
			c.ignores = true
			return nil
		case err != nil:
			c.violate(record.Violated(record.Replies, malformedReply, "%s: %v in %.80q", c.actor, err, p))
			c.closed, c.dropped = true, !c.complete()
			return nil
		}
		c.transcribe(p[:n])
		c.due.settle(p[:n], c.replyMode)
		c.refusedEnd = c.refusedEnd || c.refusesEnd(p[:n])
		if p[0] != byte(resp.Push) {
			c.take(p[:n])
		}
		p = p[n:]
	}
	return p
}

// violate keeps the first violation. c.mu is held.
func (c *conn) violate(v *record.Violation) {
	if c.violation == nil {
		c.violation = v
	}
	if c.run.transcribes() {
		c.run.Transcript.Unpaired[c.actor] = true
	}
}

// take pairs a reply with the oldest open request. c.mu is held.
func (c *conn) take(raw []byte) {
	if c.ended {
		return
	}
	// after is how many requests are still open if this is the reply to an end marker.
	after := -1
	switch {
	case string(raw) == endReply:
		after = 1
	case raw[0] != byte(resp.Error):
	case bytes.Contains(raw, []byte("end-of-trace")):
		after = 0
	case bytes.HasPrefix(raw, []byte("-UNBLOCKED")):
		c.unblocked = max(c.answered, c.unblocked) + 1 // messages may have used up the open requests, and answered then stands still
	case bytes.HasPrefix(raw, []byte("-ERR Protocol error")) && !c.garbled:
		c.violate(record.Violated(record.Replies, "a well-formed request gets a protocol error", "%s: %q", c.actor, raw))
	}
	switch c.ended = after >= 0; {
	case c.replyMode != counted:
	case len(c.open) == 0 || c.ended && len(c.open)-1 < after:
		c.violate(record.Violated(record.Replies, "a request has more than one reply", "%s: reply %d is %.80q", c.actor, c.answered+1, raw))
	case c.ended && len(c.open)-1 > after:
		c.violate(record.Violated(record.Replies, "a request has no reply", "%s: %d of %d replies are missing", c.actor, len(c.open)-1-after, c.answered+len(c.open)))
	}
	if len(c.open) == 0 {
		return
	}
	q := c.open[0]
	c.noteReply(q, raw)
	c.open, c.answered, c.last = c.open[1:], c.answered+1, q.args
	switch kind := resp.Kind(raw[0]); {
	case kind == resp.Integer && c.answered == 1 && strings.Join(q.args, " ") == "CLIENT ID":
		c.id = string(raw[1 : len(raw)-2])
	case c.replyMode != counted:
	case kind == resp.Integer && q.counts:
		c.acknowledged++
	case kind == resp.Bulk && raw[1] != '-' && len(raw) < maxKeptReply:
		if _, wanted := c.run.lastReplies.Load(q.args[0]); wanted {
			c.run.lastReplies.Store(q.args[0], string(raw[bytes.IndexByte(raw, '\n')+1:len(raw)-2]))
		}
	}
}

// maxKeptReply bounds the value of [trace.Reply], so that it is below the smallest limit of a request's size.
const maxKeptReply = 512 << 10

// counts reports whether a command increments the counter.
func counts(args []string) bool {
	return len(args) == 2 && args[0] == "INCR" && args[1] == trace.Counter
}

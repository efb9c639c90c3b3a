package drive

import (
	"bytes"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/fuzz/cmdgen"
	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// manner says how a connection's replies relate to its requests. It only ever gets looser.
type manner int

const (
	counted   manner = iota // each request has one reply
	streaming               // messages come between the replies, and a request may have several
	unframed                // replies may be missing, or need not be RESP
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
	manner manner
	// open are the requests without a reply, the oldest first.
	open                   []request
	answered, acknowledged int
	// id is the server's id of the connection, or empty.
	id string
	// unblocked is the number of the last reply that says UNBLOCKED.
	unblocked int
	// ended is set once the reply to an end marker has come, and closed once nothing more can be read.
	ended, closed bool
	// dropped is set if the node has closed the connection before that reply. last is the request that it has answered last.
	dropped   bool
	last      []string
	violation *Violation
}

// conn is a client of a trace. One goroutine sends on it and never blocks. Another reads its replies.
type conn struct {
	actor string
	node  *node
	nc    net.Conn
	// unsent goes out with the next write, and calls with the next script.
	unsent        []byte
	calls         [][]string
	inTransaction bool
	// drained says that every request had its reply when unsent was last empty.
	drained bool
	// written is closed when all that was flushed is in the socket. idle signals that no request is open any more.
	written, idle chan struct{}
	// reading is held while the connection is muted.
	reading sync.Mutex
	muted   bool
	// killed is set if a step has killed the process at the other end.
	killed bool

	mu sync.Mutex
	progress
	// lastStep and replies are for [Client].
	lastStep int
	replies  map[int][]byte
	answers  []Answer
	// garbled is set once a malformed request has been sent.
	garbled bool
}

const malformedReply = "a reply is not well formed"

// endMarkers are the last requests of every connection. The second is refused by name in any state in which ECHO is not answered.
var endMarkers = [][]string{{"ECHO", "end-of-trace"}, {"end-of-trace"}}

// connect returns nil if the node does not listen.
func (r *run) connect(n *node, actor string) *conn {
	nc, err := client.Open(r.ctx, n.Addr(), r.patience)
	if err != nil {
		return nil
	}
	c := &conn{actor: actor, node: n, nc: nc, written: make(chan struct{}), idle: make(chan struct{}, 1), replies: map[int][]byte{}}
	close(c.written)
	r.conns[actor], r.all = c, append(r.all, c)
	go c.read(&r.lastReplies)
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
	q.paired = c.manner == counted
	c.open, c.manner = append(c.open, q), max(c.manner, c.mannerAfter(q.args))
	if q.garbage != "" {
		c.manner, c.garbled = unframed, true
	}
	c.mu.Unlock()
	before := len(c.unsent)
	c.unsent = q.appendTo(c.unsent)
	return len(c.unsent) - before
}

func (c *conn) mannerAfter(args []string) manner {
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

// endsFraming reports whether a command turns replies off, or makes its connection that of another node.
func endsFraming(name string, args []string) bool {
	if len(args) > 0 && (name == "CLIENT" || name == "CLUSTER") {
		name += " " + strings.ToUpper(args[0])
	}
	return slices.Contains([]string{"SYNC", "PSYNC", "REPLCONF", "CLIENT REPLY", "CLUSTER SYNCSLOTS"}, name)
}

// MayNotAnswer reports whether a command may get anything but one reply at once. c is its entry in the table, or nil.
func MayNotAnswer(c *cmdgen.Command, args []string) bool {
	return new(conn).mannerAfter(args) != counted || MayBlock(c)
}

// MayBlock reports whether a command may block its client. c may be nil.
func MayBlock(c *cmdgen.Command) bool {
	return c != nil && (c.Blocks || c.Name == "shutdown" || strings.HasPrefix(c.Name, "wait"))
}

// flush writes what is queued, except for some bytes at the end. drained says that the node has read all that came before, so that a short
// write cannot block. A write that fails also ends the reader.
func (c *conn) flush(keep int, drained bool) {
	const short = 8 << 10
	out := c.unsent[:len(c.unsent)-keep]
	if c.unsent = c.unsent[len(out):]; drained && len(out) < short && isClosed(c.written) {
		_, _ = c.nc.Write(out)
		return
	}
	before, done := c.written, make(chan struct{})
	c.written = done
	go func() {
		defer close(done)
		<-before
		_, _ = c.nc.Write(out)
	}()
}

// await waits until no request is open, or the timer fires.
func (c *conn) await(limit *time.Timer) bool {
	for {
		if s := c.state(); len(s.open) == 0 || s.closed || s.ended {
			return true
		}
		select {
		case <-c.idle:
		case <-limit.C:
			return false
		}
	}
}

func (c *conn) mute(on bool) {
	if on && !c.muted {
		c.reading.Lock()
	} else if !on && c.muted {
		c.reading.Unlock()
	}
	c.muted = on
}

func (c *conn) close() {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.nc.Close()
	c.mute(false)
}

// Read implements io.Reader for the goroutine that reads replies.
func (c *conn) Read(p []byte) (int, error) {
	c.reading.Lock()
	c.reading.Unlock() //nolint:staticcheck // it only waits for the end of a mute
	return c.nc.Read(p)
}

func (c *conn) read(lastReplies *sync.Map) {
	const most = 128 << 20 // more than the limit of a client's output buffer
	in := resp.NewReader(c, resp.Limits{MaxBulk: most, MaxLine: most, MaxElems: most})
	for {
		raw, err := in.ReadRaw()
		_, malformed := errors.AsType[*resp.FormatError](err)
		if malformed && c.state().manner == unframed { // later steps must find it open, or they would go to a new connection
			_, _ = io.Copy(io.Discard, c)
		}
		c.mu.Lock()
		if malformed && c.manner != unframed {
			c.violate(violated(Replies, malformedReply, "%s: %v in %.80q", c.actor, err, in.Buffered()))
		} else if err == nil && raw[0] != byte(resp.Push) {
			c.take(raw, lastReplies)
		}
		if err != nil && !c.closed {
			c.closed, c.dropped = true, !c.ended
		}
		idle := c.closed || c.ended || len(c.open) == 0
		c.mu.Unlock()
		if idle {
			select {
			case c.idle <- struct{}{}:
			default:
			}
		}
		if err != nil {
			return
		}
	}
}

// violate keeps the first violation. c.mu is held.
func (c *conn) violate(v *Violation) {
	if c.violation == nil {
		c.violation = v
	}
}

// take pairs a reply with the oldest open request. c.mu is held.
func (c *conn) take(raw []byte, lastReplies *sync.Map) {
	if c.ended {
		return
	}
	// after is how many requests are still open if this is the reply to an end marker.
	after := -1
	switch {
	case string(raw) == "$12\r\nend-of-trace\r\n":
		after = 1
	case raw[0] != byte(resp.Error):
	case bytes.Contains(raw, []byte("end-of-trace")):
		after = 0
	case bytes.HasPrefix(raw, []byte("-UNBLOCKED")):
		c.unblocked = max(c.answered, c.unblocked) + 1 // messages may have used up the open requests, and answered then stands still
	case bytes.HasPrefix(raw, []byte("-ERR Protocol error")) && !c.garbled:
		c.violate(violated(Replies, "a well-formed request gets a protocol error", "%s: %q", c.actor, raw))
	}
	switch c.ended = after >= 0; {
	case c.manner != counted:
	case len(c.open) == 0 || c.ended && len(c.open)-1 < after:
		c.violate(violated(Replies, "a request has more than one reply", "%s: reply %d is %.80q", c.actor, c.answered+1, raw))
	case c.ended && len(c.open)-1 > after:
		c.violate(violated(Replies, "a request has no reply", "%s: %d of %d replies are missing", c.actor, len(c.open)-1-after, c.answered+len(c.open)))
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
	case c.manner != counted:
	case kind == resp.Integer && q.counts:
		c.acknowledged++
	case kind == resp.Bulk && raw[1] != '-' && len(raw) < maxKeptReply:
		if _, wanted := lastReplies.Load(q.args[0]); wanted {
			lastReplies.Store(q.args[0], string(raw[bytes.IndexByte(raw, '\n')+1:len(raw)-2]))
		}
	}
}

// maxKeptReply bounds the value of [trace.Reply], so that it is below the smallest limit of a request's size.
const maxKeptReply = 512 << 10

// counts reports whether a command increments the counter.
func counts(args []string) bool {
	return len(args) == 2 && args[0] == "INCR" && args[1] == trace.Counter
}

package command

import "github.com/slotdiff/slotdiff/internal/compat"

// Buffering is a [Host] that knows what waits between it and a client, in bytes.
type Buffering interface {
	// Buffers are what the client has sent of commands that did not run yet, and the output that it has not taken, without its Out.
	Buffers(c *Client) (input, output int64)
}

// buffers are what a client takes up, as CLIENT LIST tells it, in bytes.
type buffers struct {
	query, queryFree int64
	args, multi      int64
	reply, replyPeak int64 // the size of the first buffer of replies, and how much of it was in use
	inReply          int64 // is in that buffer now
	pieces, inPieces int64 // how many there are beside it, and their size
	total            int64
	waits            bool // output waits for the connection
}

// buffersOf mirrors networking.c:getClientMemoryUsage for what a client of Redis would take up.
func (e *Engine) buffersOf(c *Client) (b buffers) {
	output := c.Pending()
	if h, ok := e.files.(Buffering); ok {
		in, out := h.Buffers(c)
		b.query, output, b.waits = in, output+out, out > 0
	}
	for _, a := range c.argv {
		b.args += int64(len(a))
	}
	if c == e.running {
		for _, a := range c.argv {
			b.query += bulkSize(len(a))
		}
		b.query += int64(len("*\r\n") + digits(len(c.argv)))
		output += int64(c.replyStart)
	} else {
		output += int64(len(c.Out))
	}
	if b.query > 0 {
		b.queryFree = max(compat.QueryBuffer-b.query, 0)
	}
	b.multi = c.queuedBytes
	b.reply, b.replyPeak = compat.ReplyBuffer, compat.ReplyBuffer
	if c != e.running && !e.debugging.fixedReplyBuffer && e.now-c.lastActive >= e.debugging.replyPeakReset {
		b.reply, b.replyPeak = compat.IdleReply, 0
	}
	b.inReply = min(output, compat.ReplyBuffer)
	b.pieces = replyPieces(output)
	b.inPieces = b.pieces * compat.ReplyBlock
	b.total = compat.Client + b.query + b.queryFree + b.args + 8*int64(len(c.argv)) + b.reply + b.inPieces + c.state()
	return b
}

// state is the size of the transaction, the watched keys, the subscriptions and the tracked prefixes. It does not look at each of them, as it
// is asked for after every command. Mirrors networking.c:multiStateMemOverhead and pubsubMemOverhead.
func (c *Client) state() int64 {
	n := compat.QueuedCommand*len(c.queued) + compat.WatchedKey*len(c.watched) +
		tableSize(len(c.channels)) + tableSize(len(c.patterns)) + tableSize(len(c.shards))
	if c.tracks != nil {
		n += compat.TrackedPrefix * len(c.tracks.prefixes)
	}
	return c.queuedBytes + int64(n)
}

// replyPieces is how many pieces so much output has beside the first buffer.
func replyPieces(output int64) int64 {
	return (max(output-compat.ReplyBuffer, 0) + compat.ReplyBlockRoom - 1) / compat.ReplyBlockRoom
}

// ReplyMemory is what so much output takes up, as client-output-buffer-limit counts it: what fits the first buffer is free.
// Mirrors networking.c:getClientOutputBufferMemoryUsage.
func ReplyMemory(output int64) int64 { return replyPieces(output) * compat.ReplyBlock }

// MemoryOf is what a client takes up, as maxmemory-clients counts it, in bytes.
func (e *Engine) MemoryOf(c *Client) int64 { return e.buffersOf(c).total }

// events are those that the connection waits for: it can be read, and written where output waits.
func (b *buffers) events() string {
	if b.waits {
		return "rw"
	}
	return "r"
}

// bulkSize is how long an argument is on the wire.
func bulkSize(n int) int64 { return int64(len("$\r\n\r\n") + digits(n) + n) }

func digits(n int) (d int) {
	for d = 1; n >= 10; n /= 10 {
		d++
	}
	return d
}

// tableSize is the size of a hash table with so many names, without them.
func tableSize(names int) int {
	if names == 0 {
		return 0
	}
	buckets := 4
	for buckets < names {
		buckets *= 2
	}
	return 8*buckets + 24*names
}

package client

import "github.com/slotdiff/slotdiff/node/compat"

// Buffers are the sizes that CLIENT LIST shows, in bytes. They are those that a client of Redis would have.
type Buffers struct {
	Query, QueryFree   int64
	Args, Multi        int64
	Reply, ReplyPeak   int64 // the size of the static reply buffer, and its peak use
	InReply            int64 // its current use
	Blocks, BlockBytes int64 // the number and size of the further reply blocks
	Total              int64
	waits              bool // output is pending on the socket
}

// ReplyMemory mirrors networking.c:getClientOutputBufferMemoryUsage.
func ReplyMemory(output int64) int64 { return replyBlocks(output) * compat.ReplyBlock }

// ReplicaOutput returns how many bytes wait to be sent to replicas.
func (r *Registry) ReplicaOutput() (n int64) {
	for _, c := range r.All {
		if c.IsReplica() {
			n += r.Buffers(c).BlockBytes
		}
	}
	return n
}

// Buffers returns the memory that the client would use in Redis. Mirrors networking.c:getClientMemoryUsage.
func (r *Registry) Buffers(c *Conn) (b Buffers) {
	output := c.Pending()
	if r.Queued != nil {
		in, out := r.Queued(c)
		b.Query, output, b.waits = in, output+out, out > 0
	}
	for _, a := range c.Argv {
		b.Args += int64(len(a))
	}
	if c == r.Current {
		b.Query += RequestSize(c.Argv)
		output += int64(c.ReplyStart)
	} else {
		output += int64(len(c.Out))
	}
	if b.Query > 0 {
		b.QueryFree = max(compat.QueryBuffer-b.Query, 0)
	}
	b.Multi = c.QueuedBytes
	b.Reply, b.ReplyPeak = compat.ReplyBuffer, compat.ReplyBuffer
	if c != r.Current && !r.FixedReplyBuffer && r.clock.Now.Sub(c.LastActive) >= r.ReplyPeakReset {
		b.Reply, b.ReplyPeak = compat.IdleReply, 0
	}
	b.InReply = min(output, compat.ReplyBuffer)
	b.Blocks = replyBlocks(output)
	b.BlockBytes = b.Blocks * compat.ReplyBlock
	b.Total = compat.Client + b.Query + b.QueryFree + b.Args + 8*int64(len(c.Argv)) + b.Reply + b.BlockBytes + c.stateBytes()
	return b
}

// stateBytes returns the memory of the transaction, watched keys, subscriptions and tracked prefixes. It runs after every command, so it
// does not iterate over them. Mirrors networking.c:multiStateMemOverhead and pubsubMemOverhead.
func (c *Conn) stateBytes() int64 {
	n := compat.QueuedCommand*len(c.Queued) + compat.WatchedKey*len(c.Watched) +
		tableSize(len(c.Channels)) + tableSize(len(c.Patterns)) + tableSize(len(c.ShardChannels))
	if c.Tracking != nil {
		n += compat.TrackedPrefix * len(c.Tracking.Prefixes)
	}
	return c.QueuedBytes + int64(n)
}

// replyBlocks returns how many blocks output bytes need beyond the static buffer.
func replyBlocks(output int64) int64 {
	return (max(output-compat.ReplyBuffer, 0) + compat.ReplyBlockRoom - 1) / compat.ReplyBlockRoom
}

// events returns the events field of CLIENT LIST.
func (b *Buffers) events() string {
	if b.waits {
		return "rw"
	}
	return "r"
}

// RequestSize is the length of a command as an array of bulk strings.
func RequestSize(argv [][]byte) int64 {
	size := len("*\r\n") + digits(len(argv))
	for _, a := range argv {
		size += len("$\r\n\r\n") + digits(len(a)) + len(a)
	}
	return int64(size)
}

func digits(n int) (d int) {
	for d = 1; n >= 10; n /= 10 {
		d++
	}
	return d
}

// tableSize returns the overhead of a hash table with that many entries, excluding the names themselves.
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

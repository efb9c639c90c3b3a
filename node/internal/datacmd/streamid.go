package datacmd

import (
	"math"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/listpack"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/node/stream"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// replyElement replies with an element of a listpack.
func replyElement(c *client.Conn, el listpack.Element) {
	if el.Text != nil {
		c.Bulk(el.Text)
		return
	}
	var buf [20]byte
	c.Out = resp.AppendBulk(c.Out, strconv.AppendInt(buf[:0], el.Int, 10))
}

const badStreamID = "ERR Invalid stream ID specified as stream command argument"

// maxStreamID is the exclusive limit on the length of an ID's text.
const maxStreamID = 128

// parseStreamID parses MS or MS-SEQ; seq is the default sequence number. With auto it also accepts MS-*, and then sets anySeq. Mirrors
// t_stream.c:streamGenericParseIDOrReply.
func parseStreamID(b []byte, seq uint64, auto bool) (id stream.ID, anySeq, ok bool) {
	if len(b) >= maxStreamID {
		return id, false, false
	}
	ms, rest, dashed := strings.Cut(cstr.String(b), "-")
	if id.MS, ok = cstr.ParseUint(ms); !ok {
		return id, false, false
	}
	switch {
	case !dashed:
		id.Seq = seq
	case auto && rest == "*":
		return id, true, true
	default:
		id.Seq, ok = cstr.ParseUint(rest)
	}
	return id, false, ok
}

// streamIDArg parses an ID other than "-" and "+", or replies with an error. Mirrors t_stream.c:streamParseStrictIDOrReply.
func streamIDArg(c *client.Conn, b []byte) (stream.ID, bool) { return strictIDArg(c, b, 0) }

// strictIDArg is streamIDArg with a default sequence number.
func strictIDArg(c *client.Conn, b []byte, seq uint64) (stream.ID, bool) {
	id, _, ok := parseStreamID(b, seq, false)
	if !ok {
		c.Err(badStreamID)
	}
	return id, ok
}

// streamIDArgs parses several IDs up front, or replies with an error.
func streamIDArgs(c *client.Conn, args [][]byte) ([]stream.ID, bool) {
	ids := make([]stream.ID, len(args))
	for i, a := range args {
		var ok bool
		if ids[i], ok = streamIDArg(c, a); !ok {
			return nil, false
		}
	}
	return ids, true
}

// anyIDArg also takes "-" and "+", the first and the last ID.
func anyIDArg(c *client.Conn, b []byte, seq uint64) (stream.ID, bool) {
	switch cstr.String(b) {
	case "-":
		return stream.ID{}, true
	case "+":
		return stream.MaxID, true
	}
	return strictIDArg(c, b, seq)
}

// streamStart parses the start of an interval, which is exclusive after "(", or replies with an error. Mirrors
// t_stream.c:streamParseIntervalIDOrReply.
func streamStart(c *client.Conn, b []byte) (id stream.ID, ok bool) {
	if len(b) < 2 || b[0] != '(' {
		return anyIDArg(c, b, 0)
	}
	if id, ok = streamIDArg(c, b[1:]); !ok {
		return id, false
	}
	if id, ok = id.Next(); !ok {
		c.Err("ERR invalid start ID for the interval")
	}
	return id, ok
}

// streamEnd is streamStart for the end of an interval.
func streamEnd(c *client.Conn, b []byte) (id stream.ID, ok bool) {
	if len(b) < 2 || b[0] != '(' {
		return anyIDArg(c, b, math.MaxUint64)
	}
	if id, ok = strictIDArg(c, b[1:], math.MaxUint64); !ok {
		return id, false
	}
	if id, ok = id.Prev(); !ok {
		c.Err("ERR invalid end ID for the interval")
	}
	return id, ok
}

func replyStreamID(c *client.Conn, id stream.ID) {
	var buf [41]byte
	c.Bulk(id.Append(buf[:0]))
}

// stream looks up a stream for reading. It returns nil for a missing key; ok is false after a WRONGTYPE reply.
func (ks *Keyspace) stream(c *client.Conn, key []byte) (s *stream.Stream, ok bool) {
	o, ok := ks.lookup(c, key, store.Stream)
	if o == nil {
		return nil, ok
	}
	return o.Stream(), ok
}

// streamTarget is stream for a write command.
func (ks *Keyspace) streamTarget(c *client.Conn, key []byte) (s *stream.Stream, ok bool) {
	o, ok := ks.lookupWrite(c, key, store.Stream)
	if o == nil {
		return nil, ok
	}
	return o.Stream(), ok
}

// newStream puts an empty stream under a key.
func (ks *Keyspace) newStream(key []byte) *stream.Stream {
	s := &stream.Stream{}
	s.Duration, s.MaxEntries = ks.Settings.StreamIDMPDuration, ks.Settings.StreamIDMPMaxSize
	ks.setKey(key, store.NewStream(s), 0)
	return s
}

// nonNegativeArg parses an integer and clamps a negative one to 0.
func nonNegativeArg(c *client.Conn, b []byte) (int64, bool) {
	n, ok := c.IntArg(b)
	return max(n, 0), ok
}

// replyStreamEntry replies with the ID, fields and values of the iterator's current entry.
func replyStreamEntry(c *client.Conn, it *stream.Iterator) {
	replyStreamID(c, it.ID)
	c.Array(2 * it.Fields)
	for range it.Fields {
		field, value := it.Pair()
		replyElement(c, field)
		replyElement(c, value)
	}
}

// replyStreamRange replies with entries as an array; count 0 is all.
func replyStreamRange(c *client.Conn, s *stream.Stream, from, to stream.ID, count int64, reverse bool) {
	c.Deferred(func() (n int) {
		for it := s.Range(from, to, reverse); (count == 0 || int64(n) < count) && it.Next(); n++ {
			c.Array(2)
			replyStreamEntry(c, &it)
		}
		return n
	})
}

// xrange mirrors t_stream.c:xrangeGenericCommand.
func xrange(ks *Keyspace, c *client.Conn, low, high []byte, reverse bool) {
	from, ok := streamStart(c, low)
	if !ok {
		return
	}
	to, ok := streamEnd(c, high)
	if !ok {
		return
	}
	count := int64(-1)
	for i := 4; i < len(c.Argv); i += 2 {
		if !table.IsOption(c.Argv[i], "count") || i+1 == len(c.Argv) {
			c.SyntaxError()
			return
		}
		if count, ok = nonNegativeArg(c, c.Argv[i+1]); !ok {
			return
		}
	}
	s, ok := ks.stream(c, c.Argv[1])
	switch {
	case !ok:
	case s == nil:
		c.Array(0)
	case count == 0:
		c.NullArray()
	default:
		replyStreamRange(c, s, from, to, max(count, 0), reverse)
	}
}

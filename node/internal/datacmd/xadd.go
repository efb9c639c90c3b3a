package datacmd

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/stream"
)

// addition holds the options of XADD and XTRIM.
type addition struct {
	at     int // the index of the ID
	id     stream.ID
	auto   bool // the ID is generated
	anySeq bool // only its sequence number is generated

	noCreate      bool
	producer      []byte // the idempotent producer, or nil
	name          []byte // the idempotency ID; nil derives it from the fields
	trims         bool
	trim          stream.Trim
	trimAt        int // the index of the trim threshold
	hasReferences bool
	// lastTrimmed is the last entry that an approximate trim with DELREF or ACKED has deleted, if that is propagated. Otherwise it is zero.
	lastTrimmed stream.ID
}

// addition mirrors t_stream.c:streamParseAddOrTrimArgsOrReply.
func (ks *Keyspace) addition(c *client.Conn, add bool) (a addition, ok bool) {
	argv := c.Argv
	limited := false
	i := 2
options:
	for ; i < len(argv); i++ {
		more := len(argv) - 1 - i
		if add && string(argv[i]) == "*" {
			a.auto = true
			break
		}
		switch opt := table.Option(argv[i]); {
		case (opt == "maxlen" || opt == "minid") && more > 0:
			if i, ok = trimArgs(c, &a, i); !ok {
				return a, false
			}
		case opt == "limit" && more > 0:
			i++
			if a.trim.Limit, ok = c.IntArg(argv[i]); !ok {
				return a, false
			}
			if a.trim.Limit < 0 {
				c.Err("ERR The LIMIT argument must be >= 0.")
				return a, false
			}
			limited = true
		case !a.hasReferences && references(opt, &a.trim.References):
			a.hasReferences = true
		case add && opt == "nomkstream":
			a.noCreate = true
		case add && (opt == "idmpauto" && more > 0 || opt == "idmp" && more > 1):
			if i, ok = nameArgs(c, &a, i, opt == "idmp"); !ok {
				return a, false
			}
		case add:
			if a.id, a.anySeq, ok = parseStreamID(argv[i], 0, true); !ok {
				c.Err(badStreamID)
				return a, false
			}
			if a.producer != nil && argv[i][0] != '*' && !c.MustObey() {
				c.Err("ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs")
				return a, false
			}
			break options
		default:
			c.SyntaxError()
			return a, false
		}
	}
	a.at = i
	switch {
	case a.trim.Limit != 0 && !a.trims:
		c.Err("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy")
	case !add && !a.trims:
		c.Err("ERR syntax error, XTRIM must be called with a trimming strategy")
	case c.MustObey():
		a.trim.Limit = 0 // the master's threshold already reflects its LIMIT
		return a, true
	case limited && !a.trim.Whole:
		c.Err("ERR syntax error, LIMIT cannot be used without the special ~ option")
	case !limited && a.trim.Whole:
		a.trim.Limit = defaultTrim(ks.Settings.StreamNodeMaxEntries)
		return a, true
	default:
		return a, true
	}
	return a, false
}

// defaultTrim returns the default LIMIT of approximate trimming: 100 nodes' worth of entries, within bounds.
func defaultTrim(nodeEntries int64) int64 {
	if nodeEntries <= 0 {
		return 10_000
	}
	return min(100*nodeEntries, 1_000_000)
}

// trimArgs parses MAXLEN or MINID at index i and returns the index of its last argument.
func trimArgs(c *client.Conn, a *addition, i int) (at int, ok bool) {
	if a.trims {
		c.Err("ERR syntax error, MAXLEN and MINID options at the same time are not compatible")
		return i, false
	}
	a.trims, a.trim.ByID = true, table.IsOption(c.Argv[i], "minid")
	i++
	if how := cstr.String(c.Argv[i]); i+1 < len(c.Argv) && (how == "~" || how == "=") {
		a.trim.Whole = how == "~"
		i++
	}
	a.trimAt = i
	if a.trim.ByID {
		a.trim.From, ok = streamIDArg(c, c.Argv[i])
		return i, ok
	}
	if a.trim.Length, ok = c.IntArg(c.Argv[i]); ok && a.trim.Length < 0 {
		c.Err("ERR The MAXLEN argument must be >= 0.")
		ok = false
	}
	return i, ok
}

// nameArgs parses the producer ID and, for IDMP, the idempotency ID.
func nameArgs(c *client.Conn, a *addition, i int, named bool) (at int, ok bool) {
	option := "IDMPAUTO"
	if named {
		option = "IDMP"
	}
	switch {
	case a.producer != nil:
		c.Err("ERR syntax error, IDMP/IDMPAUTO specified multiple times")
	case len(c.Argv[i+1]) == 0:
		c.Err("ERR syntax error, " + option + " requires a non-empty producer ID")
	case named && len(c.Argv[i+2]) == 0:
		c.Err("ERR syntax error, IDMP requires a non-empty idempotent ID")
	case named:
		a.producer, a.name = c.Argv[i+1], c.Argv[i+2]
		return i + 2, true
	default:
		a.producer = c.Argv[i+1]
		return i + 1, true
	}
	return i, false
}

// references reads KEEPREF, DELREF and ACKED.
func references(option string, to *stream.References) bool {
	switch option {
	case "keepref":
		*to = stream.KeepReferences
	case "delref":
		*to = stream.DeleteReferences
	case "acked":
		*to = stream.Acknowledged
	default:
		return false
	}
	return true
}

// xadd mirrors t_stream.c:xaddCommand.
func xadd(ks *Keyspace, c *client.Conn) {
	a, ok := ks.addition(c, true)
	if !ok {
		return
	}
	words := c.Argv[min(a.at+1, len(c.Argv)):]
	if len(words) < 2 || len(words)%2 == 1 {
		c.ArityError()
		return
	}
	if !a.auto && !a.anySeq && a.id.Zero() {
		c.Err("ERR The ID specified in XADD must be greater than 0-0")
		return
	}
	key := c.Argv[1]
	s, ok := ks.streamTarget(c, key)
	if !ok {
		return
	}
	if s == nil {
		if a.noCreate {
			c.Null()
			return
		}
		s = ks.newStream(key)
	}
	var producer *stream.Producer
	var name string
	if a.producer != nil {
		producer = s.Producer(string(a.producer))
		if name = string(a.name); a.name == nil {
			name = nameOf(words)
		}
		id, known := producer.ID(name)
		// Each node expires idempotent IDs by itself, so a replica goes by its master, which propagates * only for a duplicate.
		if c.MustObey() && known && !a.auto && a.id.Compare(s.Last) > 0 {
			producer.Drop(name)
		} else if known || c.MustObey() && a.auto {
			s.Duplicates++
			replyStreamID(c, id)
			ks.propagation.AddChanges(1)
			return
		}
	}
	if s.Exhausted() {
		c.Err("ERR The stream has exhausted the last possible ID, unable to add more items")
		return
	}
	id, ok := ks.entryID(s, &a)
	if !ok {
		c.Err("ERR The ID specified in XADD is equal or smaller than the target stream top item")
		return
	}
	size := 0
	for _, w := range words {
		size += len(w)
	}
	if size > stream.MaxBytes {
		c.Err("ERR Elements are too large to be stored")
		return
	}
	s.Append(id, words, ks.Settings.StreamNode)
	replyStreamID(c, id)
	if producer != nil {
		s.Name(producer, name, id)
		ks.DB.Name(string(key))
	}
	ks.updated(key, 1, event.Stream, "xadd")
	if a.trims && ks.trimStream(s, &a) > 0 {
		ks.Notify(event.Stream, "xtrim", key)
	}
	switch {
	case !a.auto && !a.anySeq && !a.trim.Whole:
	case !ks.propagation.Enabled():
		ks.propagation.Prevent() // there is no AOF or replica, so skip the rewrite
	default:
		args := slices.Clone(c.Argv[1:])
		args[a.at-1] = id.Append(nil)
		a.repeatTrim(s, args)
		ks.propagation.Replace("XADD", args...)
	}
	ks.server.KeyReady(key)
}

// entryID returns the ID of a new entry; ok is false if it is not greater than the last ID.
func (ks *Keyspace) entryID(s *stream.Stream, a *addition) (id stream.ID, ok bool) {
	switch {
	case a.auto:
		return s.NextID(ks.now())
	case a.anySeq && a.id.MS == s.Last.MS:
		id, ok = s.Last.Next()
		return id, ok && id.MS == a.id.MS
	}
	return a.id, a.id.Compare(s.Last) > 0
}

// nameOf derives an idempotency ID from an entry's field-value pairs, ignoring their order. Mirrors t_stream.c:createIdempotencyHash.
func nameOf(words [][]byte) string {
	var sum, xor xxh3.Uint128
	for i := 0; i < len(words); i += 2 {
		pair := slices.Concat(words[i], binary.LittleEndian.AppendUint64(nil, uint64(len(words[i]))), words[i+1])
		h := xxh3.Hash128(pair)
		sum.Lo += h.Lo
		sum.Hi += h.Hi
		xor.Lo ^= h.Lo
		xor.Hi ^= h.Hi
	}
	name := binary.LittleEndian.AppendUint64(nil, sum.Lo^bits.RotateLeft64(xor.Hi, 1))
	return string(binary.LittleEndian.AppendUint64(name, sum.Hi^bits.RotateLeft64(xor.Lo, 1)))
}

// xtrim mirrors t_stream.c:xtrimCommand.
func xtrim(ks *Keyspace, c *client.Conn) {
	a, ok := ks.addition(c, false)
	if !ok {
		return
	}
	key := c.Argv[1]
	s, ok := ks.streamTarget(c, key)
	if !ok {
		return
	}
	deleted := int64(0)
	if s != nil {
		deleted = ks.trimStream(s, &a)
	}
	if deleted > 0 {
		ks.Notify(event.Stream, "xtrim", key)
		if a.trim.Whole {
			args := slices.Clone(c.Argv[1:])
			a.repeatTrim(s, args)
			ks.propagation.Replace("XTRIM", args...)
		}
		ks.modifiedBy(key, int(deleted))
	}
	c.Int(deleted)
}

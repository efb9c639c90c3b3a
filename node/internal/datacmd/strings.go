package datacmd

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/internal/propagate"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

const wrongType = "WRONGTYPE Operation against a key holding the wrong kind of value"

// lookup looks up a key of the given kind for reading. It returns nil for a missing key; ok is false after a WRONGTYPE reply.
func (ks *Keyspace) lookup(c *client.Conn, key []byte, kind store.Kind) (o *store.Object, ok bool) {
	return checkType(c, ks.lookupRead(key), kind)
}

// checkType mirrors object.c:checkType.
func checkType(c *client.Conn, o *store.Object, kind store.Kind) (_ *store.Object, ok bool) {
	if o != nil && o.Kind != kind {
		c.Err(wrongType)
		return nil, false
	}
	return o, true
}

// lookupWrite is lookup for a command that changes the value. It counts as neither hit nor miss. Mirrors db.c:lookupKeyWrite.
func (ks *Keyspace) lookupWrite(c *client.Conn, key []byte, kind store.Kind) (o *store.Object, ok bool) {
	return checkType(c, ks.DB.Lookup(key, ks.now()), kind)
}

// readOr looks up the command's key for reading. It returns nil after it has replied: with WRONGTYPE, or with missing. Mirrors
// db.c:lookupKeyReadOrReply.
func (ks *Keyspace) readOr(c *client.Conn, kind store.Kind, missing func(*client.Conn)) *store.Object {
	o, ok := ks.lookup(c, c.Argv[1], kind)
	if ok && o == nil {
		missing(c)
	}
	return o
}

// writeOr is readOr for a command that changes the value.
func (ks *Keyspace) writeOr(c *client.Conn, kind store.Kind, missing func(*client.Conn)) *store.Object {
	o, ok := ks.lookupWrite(c, c.Argv[1], kind)
	if ok && o == nil {
		missing(c)
	}
	return o
}

func replyZero(c *client.Conn)      { c.Int(0) }
func replyNoSuchKey(c *client.Conn) { c.Err(noSuchKey) }

// PutString stores val, or a copy of it. An expire of 0 means no TTL.
func (ks *Keyspace) PutString(key, val []byte, expire int64) {
	if ks.donated != nil && len(val) == len(ks.donated) && &val[0] == &ks.donated[0] {
		ks.donated = nil
		ks.setKey(key, &store.Object{Str: val}, expire)
	} else if ks.Settings.Events == 0 {
		ks.DB.SetString(key, val, expire)
	} else {
		ks.setKey(key, store.NewString(key, val), expire)
	}
	ks.Modified(key)
	ks.Notify(event.String, "set", key)
}

// replyString replies with a string value or null. It returns false after a WRONGTYPE reply.
func (ks *Keyspace) replyString(c *client.Conn, key []byte) bool {
	o, ok := ks.lookup(c, key, store.String)
	switch {
	case !ok:
		return false
	case o == nil:
		c.Null()
	default:
		c.Bulk(o.Str)
	}
	return true
}

// options are those of SET and GETEX. Mirrors t_string.c:parseExtendedStringArgumentsOrReply.
type options struct {
	nx, xx, get, keepTTL, persist bool
	expire                        []byte // argument of EX, PX, EXAT or PXAT
	unit                          string // that option, in lower case
	compare                       string // ifeq, ifne, ifdeq or ifdne
	match                         []byte
}

func parseSetOptions(c *client.Conn, from int, forSet bool) (o options, ok bool) {
	argv := c.Argv
	for i := from; i < len(argv); i++ {
		opt := table.Option(argv[i])
		next := i+1 < len(argv)
		switch {
		case opt == "nx" && forSet && !o.xx:
			o.nx = true
		case opt == "xx" && forSet && !o.nx:
			o.xx = true
		case opt == "get" && forSet:
			o.get = true
		case opt == "keepttl" && forSet && o.unit == "":
			o.keepTTL = true
		case opt == "persist" && !forSet && o.unit == "":
			o.persist = true
		case (opt == "ex" || opt == "px" || opt == "exat" || opt == "pxat") && next &&
			!o.keepTTL && !o.persist && (o.unit == "" || o.unit == opt):
			o.unit, o.expire = opt, argv[i+1]
			i++
		case (opt == "ifeq" || opt == "ifne" || opt == "ifdeq" || opt == "ifdne") && next && forSet &&
			!o.nx && !o.xx && (o.compare == "" || o.compare == opt):
			o.compare, o.match = opt, argv[i+1]
			i++
		default:
			c.SyntaxError()
			return o, false
		}
	}
	return o, true
}

// expireAt converts the argument of EX, PX, EXAT or PXAT to Unix milliseconds, or replies with an error.
func (ks *Keyspace) expireAt(c *client.Conn, arg []byte, unit string) (int64, bool) {
	n, ok := c.IntArg(arg)
	if !ok {
		return 0, false
	}
	invalid := n <= 0
	if strings.HasPrefix(unit, "ex") {
		invalid = invalid || n > math.MaxInt64/1000
		n *= 1000
	}
	if !invalid && !strings.HasSuffix(unit, "at") {
		n += ks.now()
		invalid = n <= 0
	}
	if invalid {
		c.Err("ERR invalid expire time in '" + c.Cmd.Name + "' command")
		return 0, false
	}
	return n, true
}

// set mirrors t_string.c:setGenericCommand.
func set(ks *Keyspace, c *client.Conn) {
	o, ok := parseSetOptions(c, 3, true)
	if !ok {
		return
	}
	var expire int64
	if o.expire != nil {
		if expire, ok = ks.expireAt(c, o.expire, o.unit); !ok {
			return
		}
	}
	key, val := c.Argv[1], c.Argv[2]
	old := ks.DB.Lookup(key, ks.now())
	refused := o.nx && old != nil || (o.xx || o.compare == "ifeq" || o.compare == "ifdeq") && old == nil
	if !refused && old != nil && o.compare != "" {
		if old.Kind != store.String {
			c.Err(wrongType)
			return
		}
		met, ok := meetsCondition(c, old.Str, o.compare, o.match)
		if !ok {
			return
		}
		refused = !met
	}
	// GET replies after all error checks. Redis sends two replies for a malformed digest.
	if o.get && !ks.replyString(c, key) {
		return
	}
	if refused {
		if !o.get {
			c.Null()
		}
		return
	}
	if o.keepTTL && old != nil {
		expire = old.Expire()
	}
	ks.PutString(key, val, expire)
	switch {
	case o.expire != nil:
		if o.unit != "pxat" {
			ks.propagation.Replace("SET", key, val, []byte("PXAT"), cstr.FormatInt(expire))
		}
		ks.Notify(event.Generic, "expire", key)
	case o.get:
		options := slices.DeleteFunc(slices.Clone(c.Argv[3:]), func(a []byte) bool { return table.IsOption(a, "get") })
		ks.propagation.Replace("SET", slices.Concat(c.Argv[1:3], options)...)
	}
	if !o.get {
		c.OK()
	}
}

func setNX(ks *Keyspace, c *client.Conn) {
	if ks.DB.Lookup(c.Argv[1], ks.now()) != nil {
		c.Int(0)
		return
	}
	ks.PutString(c.Argv[1], c.Argv[2], 0)
	c.Int(1)
}

func setWithTTL(ks *Keyspace, c *client.Conn, unit string) {
	if expire, ok := ks.expireAt(c, c.Argv[2], unit); ok {
		ks.expireIfDue(c.Argv[1])
		ks.PutString(c.Argv[1], c.Argv[3], expire)
		ks.propagation.Replace("SET", c.Argv[1], c.Argv[3], []byte("PXAT"), cstr.FormatInt(expire))
		ks.Notify(event.Generic, "expire", c.Argv[1])
		c.OK()
	}
}

func getSet(ks *Keyspace, c *client.Conn) {
	if ks.replyString(c, c.Argv[1]) {
		ks.PutString(c.Argv[1], c.Argv[2], 0)
		ks.propagation.Replace("SET", c.Argv[1:]...)
	}
}

func getDel(ks *Keyspace, c *client.Conn) {
	if ks.replyString(c, c.Argv[1]) && ks.DB.Delete(c.Argv[1]) {
		ks.propagation.Replace("DEL", c.Argv[1])
		ks.Deleted(c.Argv[1])
	}
}

// getEx mirrors t_string.c:getexCommand.
func getEx(ks *Keyspace, c *client.Conn) {
	opt, ok := parseSetOptions(c, 2, false)
	if !ok {
		return
	}
	o := ks.readOr(c, store.String, (*client.Conn).Null)
	if o == nil {
		return
	}
	var expire int64
	if opt.expire != nil {
		if expire, ok = ks.expireAt(c, opt.expire, opt.unit); !ok {
			return
		}
	}
	c.Bulk(o.Str)
	key := c.Argv[1]
	switch {
	case strings.HasSuffix(opt.unit, "at") && ks.alreadyExpired(expire):
		ks.deleteAs(propagate.Del(ks.Settings.LazyFreeLazyExpire), key)
	case expire != 0:
		ks.DB.SetExpire(o, expire)
		ks.propagation.Replace("PEXPIREAT", key, cstr.FormatInt(expire))
		ks.updated(key, 1, event.Generic, "expire")
	case opt.persist && o.Expire() != 0:
		ks.DB.SetExpire(o, 0)
		ks.propagation.Replace("PERSIST", key)
		ks.updated(key, 1, event.Generic, "persist")
	}
}

func mget(ks *Keyspace, c *client.Conn) {
	c.Array(len(c.Argv) - 1)
	for _, k := range c.Argv[1:] {
		if o := ks.lookupRead(k); o != nil && o.Kind == store.String {
			c.Bulk(o.Str)
		} else {
			c.Null()
		}
	}
}

func mset(ks *Keyspace, c *client.Conn) {
	if len(c.Argv)%2 == 0 {
		c.ArityError()
		return
	}
	nx := c.Cmd.Name == "msetnx"
	for i := 1; nx && i < len(c.Argv); i += 2 {
		if ks.DB.Lookup(c.Argv[i], ks.now()) != nil {
			c.Int(0)
			return
		}
	}
	for i := 1; i < len(c.Argv); i += 2 {
		ks.expireIfDue(c.Argv[i])
		ks.PutString(c.Argv[i], c.Argv[i+1], 0)
	}
	if nx {
		c.Int(1)
	} else {
		c.OK()
	}
}

// tooLong replies with an error if a string of size+more bytes exceeds the limit. Mirrors t_string.c:checkStringLength.
func (ks *Keyspace) tooLong(c *client.Conn, size, more int64) bool {
	total := size + more
	if !c.MustObey() && total > ks.Settings.ProtoMaxBulkLen || total < size || total < more {
		c.Err("ERR string exceeds maximum allowed size (proto-max-bulk-len)")
		return true
	}
	return ks.tooLarge(c, total)
}

func appendCmd(ks *Keyspace, c *client.Conn) {
	key, val := c.Argv[1], c.Argv[2]
	o, ok := ks.lookupWrite(c, key, store.String)
	if !ok {
		return
	}
	if o == nil {
		o = &store.Object{Str: bytes.Clone(val)}
		ks.setKey(key, o, 0)
	} else {
		if ks.tooLong(c, int64(len(o.Str)), int64(len(val))) {
			return
		}
		o.Unshare()
		o.Str, o.Encoding = append(o.Str, val...), store.Raw
	}
	ks.updated(key, 1, event.String, "append")
	c.Int(int64(len(o.Str)))
}

// rangeArgs parses KEY START END. As in Redis, it checks the numbers before the key. ok is false after an error reply.
func (ks *Keyspace) rangeArgs(c *client.Conn, kind store.Kind) (start, end int64, o *store.Object, ok bool) {
	if start, ok = c.IntArg(c.Argv[2]); !ok {
		return start, end, nil, false
	}
	if end, ok = c.IntArg(c.Argv[3]); !ok {
		return start, end, nil, false
	}
	o, ok = ks.lookup(c, c.Argv[1], kind)
	return start, end, o, ok
}

// getRange mirrors t_string.c:getrangeCommand.
func getRange(ks *Keyspace, c *client.Conn) {
	start, end, o, ok := ks.rangeArgs(c, store.String)
	if !ok {
		return
	}
	if o == nil || start < 0 && end < 0 && start > end {
		c.Bulk(nil)
		return
	}
	from, to := stringSpan(start, end, int64(len(o.Str)))
	c.Bulk(o.Str[from:to])
}

// stringSpan is rankSpan for the bytes or bits of a string, where an end before the first one counts as the first.
func stringSpan(start, end, n int64) (from, to int64) {
	if start < 0 {
		start = max(start+n, 0)
	}
	if end < 0 {
		end = max(end+n, 0)
	}
	if end = min(end, n-1); start > end {
		return 0, 0
	}
	return start, end + 1
}

// setRange mirrors t_string.c:setrangeCommand.
func setRange(ks *Keyspace, c *client.Conn) {
	offset, ok := c.IntArg(c.Argv[2])
	if !ok {
		return
	}
	if offset < 0 {
		c.Err("ERR offset is out of range")
		return
	}
	key, val := c.Argv[1], c.Argv[3]
	o, ok := ks.lookupWrite(c, key, store.String)
	if !ok {
		return
	}
	if len(val) == 0 {
		if o == nil {
			c.Int(0)
		} else {
			c.Int(int64(len(o.Str)))
		}
		return
	}
	if ks.tooLong(c, offset, int64(len(val))) {
		return
	}
	o, _ = ks.growString(key, o, int(offset)+len(val))
	copy(o.Str[offset:], val)
	ks.updated(key, 1, event.String, "setrange")
	c.Int(int64(len(o.Str)))
}

// growString prepares a string for writes to its first size bytes, creating it where o is nil, and reports whether it has grown.
func (ks *Keyspace) growString(key []byte, o *store.Object, size int) (_ *store.Object, grown bool) {
	if o == nil {
		o = &store.Object{}
		ks.setKey(key, o, 0)
	}
	o.Unshare()
	if grown = size > len(o.Str); grown {
		o.Str = append(o.Str, make([]byte, size-len(o.Str))...)
	}
	o.Encoding = store.Raw
	return o, grown
}

func incrBy(ks *Keyspace, c *client.Conn) {
	if n, ok := c.IntArg(c.Argv[2]); ok {
		ks.incr(c, n)
	}
}

func decrBy(ks *Keyspace, c *client.Conn) {
	n, ok := c.IntArg(c.Argv[2])
	if !ok {
		return
	}
	if n == math.MinInt64 {
		c.Err("ERR decrement would overflow")
		return
	}
	ks.incr(c, -n)
}

// incr mirrors t_string.c:incrDecrCommand.
func (ks *Keyspace) incr(c *client.Conn, by int64) {
	o, ok := ks.lookupWrite(c, c.Argv[1], store.String)
	if !ok {
		return
	}
	var n int64
	if o != nil {
		if n, ok = resp.ParseInt(o.Str); !ok {
			c.Err(client.NotInt)
			return
		}
	}
	if by < 0 && n < math.MinInt64-by || by > 0 && n > math.MaxInt64-by {
		c.Err("ERR increment or decrement would overflow")
		return
	}
	ks.replaceString(c.Argv[1], o, cstr.FormatInt(n+by), store.Natural)
	ks.Notify(event.String, "incrby", c.Argv[1])
	c.Int(n + by)
}

// replaceString changes a value and keeps the expiry.
func (ks *Keyspace) replaceString(key []byte, o *store.Object, val []byte, enc store.Encoding) {
	if o == nil {
		ks.setKey(key, &store.Object{Str: val, Encoding: enc}, 0)
	} else {
		o.Str, o.Encoding = val, enc
	}
	ks.Modified(key)
}

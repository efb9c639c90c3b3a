package datacmd

import (
	"fmt"
	"strconv"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
)

// DebugPopulate mirrors the POPULATE part of debug.c:debugCommand.
func (ks *Keyspace) DebugPopulate(c *client.Conn) {
	count, ok := c.RangeArg(c.Argv[2], 0, notPositive)
	if !ok {
		return
	}
	prefix := "key"
	if len(c.Argv) > 3 {
		prefix = string(c.Argv[3])
	}
	size := int64(0)
	if len(c.Argv) > 4 {
		if size, ok = c.BoundedArg(c.Argv[4], 0, 1<<20, notPositive); !ok {
			return
		}
	}
	for i := range count {
		n := strconv.FormatInt(i, 10)
		key := []byte(prefix + ":" + n)
		if ks.DB.Lookup(key, ks.now()) != nil {
			continue
		}
		val := []byte("value:" + n)
		if size > 0 {
			val = append(val, make([]byte, max(size-int64(len(val)), 0))...)[:size]
		}
		ks.DB.Put(key, &store.Object{Str: val}, 0)
		ks.server.KeyModified(key) // not propagated
	}
	c.OK()
}

// DebugObject mirrors the OBJECT part of debug.c:debugCommand.
func (ks *Keyspace) DebugObject(c *client.Conn) {
	o := ks.DB.Held(string(c.Argv[2]))
	if o == nil {
		c.Err(noSuchKey)
		return
	}
	encoder := ks.Encoder()
	// A dump adds a type byte before the value, and a version and checksum after it.
	length := len(encoder.AppendDump(nil, o)) - 11
	text := fmt.Sprintf("Value at:%p refcount:1 encoding:%s serializedlength:%d lru:%d lru_seconds_idle:%d",
		o, o.EncodingName(ks.DB.Limits), length, (ks.now()/1000-ks.DB.Idle(o))&(1<<24-1), ks.DB.Idle(o))
	if o.EncodingName(ks.DB.Limits) == "quicklist" {
		nodes, size := 0, 0
		o.Nodes(ks.DB.Limits, nil, func(node []byte, _ bool) {
			nodes++
			size += len(node)
		})
		text += fmt.Sprintf(" ql_nodes:%d ql_avg_node:%.2f ql_listpack_max:%d ql_compressed:%d ql_uncompressed_size:%d",
			nodes, float64(o.Len())/float64(nodes), ks.DB.Limits.ListSize, cstr.BoolInt(o.Compressed()), size)
	}
	c.Status(text)
}

// DebugTables implements DEBUG HTSTATS. The node's tables have no chains, so FULL adds nothing.
func (ks *Keyspace) DebugTables(c *client.Conn) {
	if db, ok := c.IntArg(c.Argv[2]); !ok {
		return
	} else if db != 0 {
		c.Err("ERR Out of range database")
		return
	}
	section := func(name string, size, used int) string {
		text := "[" + name + " HT]\n"
		if used > 0 {
			text += fmt.Sprintf("Hash table 0 stats (main hash table):\n table size: %d\n number of elements: %d\n", size, used)
		}
		return text
	}
	expires := ks.DB.Expires()
	c.Verbatim([]byte(section("Dictionary", ks.DB.Places(), ks.DB.Len()) + section("Expires", expires, expires)))
}

// DebugString implements DEBUG SDSLEN: the lengths and allocations of a key and its string value.
func (ks *Keyspace) DebugString(c *client.Conn) {
	o := ks.DB.Held(string(c.Argv[2]))
	switch {
	case o == nil:
		c.Err(noSuchKey)
	case o.Kind != store.String || o.EncodingName(ks.DB.Limits) == "int":
		c.Err("ERR Not an sds encoded string.")
	default:
		c.Status(fmt.Sprintf("key_sds_len:%d, key_sds_avail:0, key_zmalloc: %d, val_sds_len:%d, val_sds_avail:%d, val_zmalloc: %d",
			len(o.Key()), o.Bytes()-int64(cap(o.Str)), len(o.Str), cap(o.Str)-len(o.Str), cap(o.Str)))
	}
}

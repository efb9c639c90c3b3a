package command

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/listpack"
	"github.com/slotdiff/slotdiff/node/rdb"
)

// Reloader is a host that can read its files again while it runs, as Redis's tests want it.
type Reloader interface {
	// Reload reads the file of the keyspace. A key that is there is replaced with merge, else it is an error.
	Reload(merge bool) error
	// ReloadLog reads the append-only file.
	ReloadLog() error
}

// debugData executes the subcommands of DEBUG about keys and their files, and says whether there is such a one.
func (e *Engine) debugData(c *Client, sub string) bool {
	switch n := len(c.argv); {
	case sub == "reload" && n >= 2:
		e.debugReload(c)
	case sub == "loadaof" && n >= 2:
		e.debugLoadLog(c)
	case sub == "object" && n >= 3:
		e.debugObject(c)
	case sub == "set-allow-access-expired" && n == 3:
		e.DB.ShowExpired = atof(c.argv[2]) != 0
		c.ok()
	default:
		return false
	}
	return true
}

func (e *Engine) debugReload(c *Client) {
	save, flush, merge := true, true, false
	for _, a := range c.argv[2:] {
		switch table.Option(a) {
		case "merge":
			merge = true
		case "noflush":
			flush = false
		case "nosave":
			save = false
		default:
			c.err("ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.")
			return
		}
	}
	files, ok := e.files.(Reloader)
	if !ok || save && e.saveNow() != nil {
		c.err("ERR")
		return
	}
	if flush {
		e.forgetKeys()
		e.functions = nil
	}
	if err := files.Reload(merge); err != nil {
		e.logf(cluster.LevelWarning, "%v", err)
		c.err("ERR Error trying to load the RDB dump, check server logs.")
		return
	}
	e.logf(cluster.LevelNotice, "DB reloaded by DEBUG RELOAD")
	c.ok()
}

func (e *Engine) debugLoadLog(c *Client) {
	files, ok := e.files.(Reloader)
	if !ok {
		c.err("ERR")
		return
	}
	e.commit()
	e.reading = true
	defer func() { e.reading = false }()
	if err := files.ReloadLog(); err != nil {
		e.logf(cluster.LevelWarning, "%v", err)
		c.err("ERR Error trying to load the AOF files, check server logs.")
		return
	}
	e.saves.changes = 0
	e.logf(cluster.LevelNotice, "Append Only File loaded by DEBUG LOADAOF")
	c.ok()
}

// forgetKeys empties the keyspace and tells nobody: what is read next takes its place.
func (e *Engine) forgetKeys() {
	e.DB.Flush()
	e.slotUse = nil
}

// ForgetData is for a host that reads its files again.
func (e *Engine) ForgetData() {
	e.forgetKeys()
	e.functions = nil
}

// debugObject mirrors the OBJECT part of debug.c:debugCommand.
func (e *Engine) debugObject(c *Client) {
	o := e.DB.Held(string(c.argv[2]))
	if o == nil {
		c.err("ERR no such key")
		return
	}
	encoder := rdb.NewEncoder()
	encoder.Limits = *e.DB.Limits
	// A dump has the type before the value, and a version and checksum behind it.
	length := len(encoder.AppendDump(nil, o)) - 11
	text := fmt.Sprintf("Value at:%p refcount:1 encoding:%s serializedlength:%d lru:%d lru_seconds_idle:%d",
		o, e.encoding(o), length, (e.now/1000-e.DB.Idle(o))&(1<<24-1), e.DB.Idle(o))
	if e.encoding(o) == "quicklist" {
		nodes, size := 0, 0
		encoder.ListNodes(o, func(items [][]byte, plain bool) {
			nodes++
			if plain {
				size += len(items[0])
			} else {
				size += len(listpack.New(items))
			}
		})
		text += fmt.Sprintf(" ql_nodes:%d ql_avg_node:%.2f ql_listpack_max:%d ql_compressed:%d ql_uncompressed_size:%d",
			nodes, float64(o.Len())/float64(nodes), e.DB.Limits.ListSize, b2i(e.Config.Int("list-compress-depth") > 0), size)
	}
	c.status(text)
}

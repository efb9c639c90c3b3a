package command

import (
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
)

func (e *Engine) debugReload(c *client.Conn) {
	save, flush, merge := true, true, false
	for _, a := range c.Argv[2:] {
		switch table.Option(a) {
		case "merge":
			merge = true
		case "noflush":
			flush = false
		case "nosave":
			save = false
		default:
			c.Err("ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.")
			return
		}
	}
	files := e.host.reloader
	if files == nil || save && e.persistence.saveNow() != nil {
		c.Err("ERR")
		return
	}
	if flush {
		e.ForgetData()
	}
	if err := files.Reload(merge); err != nil {
		e.env.Logf(cluster.LevelWarning, "%v", err)
		c.Err("ERR Error trying to load the RDB dump, check server logs.")
		return
	}
	e.env.Logf(cluster.LevelNotice, "DB reloaded by DEBUG RELOAD")
	c.OK()
}

func (e *Engine) debugLoadAOF(c *client.Conn) {
	files := e.host.reloader
	if files == nil {
		c.Err("ERR")
		return
	}
	e.propagation.Commit()
	e.propagation.Loading = true
	defer func() { e.propagation.Loading = false }()
	if err := files.ReloadLog(); err != nil {
		e.env.Logf(cluster.LevelWarning, "%v", err)
		c.Err("ERR Error trying to load the AOF files, check server logs.")
		return
	}
	e.propagation.Changes = 0
	e.env.Logf(cluster.LevelNotice, "Append Only File loaded by DEBUG LOADAOF")
	c.OK()
}

// ForgetData drops all keys and functions before the host reloads its files, without notifications or propagation.
func (e *Engine) ForgetData() {
	e.DB.Flush()
	e.scripts.Libraries = nil
}

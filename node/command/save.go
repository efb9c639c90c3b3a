package command

import (
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/rdb"
)

func init() {
	register(map[string]handler{"save": save, "bgsave": bgsave, "bgrewriteaof": bgRewriteAOF, "lastsave": func(e *Engine, c *Client) { c.int(e.saves.last) }})
}

// saves is what is known of files of the whole keyspace, made by SAVE, BGSAVE and save points.
type saves struct {
	job
	changes int64 // since the last one
	before  int64 // of those, when the one that runs began
	last    int64 // when the last one was whole, in s; first the start of the node
}

// save mirrors rdb.c:saveCommand.
func save(e *Engine, c *Client) {
	if e.saves.running {
		c.err("ERR Background save already in progress")
		return
	}
	if err := e.saveNow(); err != nil {
		c.err("ERR")
		return
	}
	c.ok()
}

// bgsave mirrors rdb.c:bgsaveCommand.
func bgsave(e *Engine, c *Client) {
	switch {
	case len(c.argv) > 2 || len(c.argv) == 2 && !table.IsOption(c.argv[1], "schedule"):
		c.syntax()
	case e.saves.running:
		c.err("ERR Background save already in progress")
	case e.rewrites.running && len(c.argv) == 1 && !c.has(inMulti):
		c.err("ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible.")
	case e.rewrites.running, c.has(inMulti):
		e.saves.due = true
		c.status("Background saving scheduled")
	default:
		e.saveInBackground()
		c.status("Background saving started")
	}
}

// bgRewriteAOF mirrors aof.c:bgrewriteaofCommand.
func bgRewriteAOF(e *Engine, c *Client) {
	switch {
	case e.rewrites.running:
		c.err("ERR Background append only file rewriting already in progress")
	case e.RewriteLog() != nil:
		c.err("ERR Can't execute an AOF background rewriting. Please check the server logs for more information.")
	case e.rewrites.due:
		c.status("Background append only file rewriting scheduled")
	default:
		c.status("Background append only file rewriting started")
	}
}

// RewriteLog rewrites the append-only file in the background. It waits for a save, and for the end of a transaction, which a
// snapshot would cut in two.
func (e *Engine) RewriteLog() error {
	if e.saves.running || e.nested > 1 {
		e.rewrites.due = true
		return nil
	}
	e.rewrites.begin(e.now)
	err := e.host.RewriteLog()
	e.journal.selected = false
	if err != nil {
		e.Rewritten(err)
	}
	return err
}

// Rewriting reports whether a rewrite is running or scheduled.
func (e *Engine) Rewriting() bool { return e.rewrites.running || e.rewrites.due }

// Rewritten says that a rewrite has ended, and how.
func (e *Engine) Rewritten(err error) { e.rewrites.end(e.now, err) }

// RewriteGivenUp says that no rewrite is wanted any more. That is not a failure.
func (e *Engine) RewriteGivenUp() { e.rewrites.running, e.rewrites.due = false, false }

func (e *Engine) saveInBackground() {
	e.saves.begin(e.now)
	e.saves.before = e.saves.changes
	e.host.SaveInBackground()
}

// saveNow saves while everything waits. Mirrors rdb.c:rdbSave.
func (e *Engine) saveNow() error {
	e.saves.count++
	err := e.host.Save()
	e.saves.running = false
	if err == nil {
		e.saves.changes, e.saves.last, e.saves.failed = 0, e.now/1000, false
	}
	return err
}

// Saved says that SaveInBackground has ended, and how. Mirrors rdb.c:backgroundSaveDoneHandlerDisk.
func (e *Engine) Saved(err error) {
	s := &e.saves
	s.end(e.now, err)
	if err == nil {
		s.changes -= s.before
		s.last = e.now / 1000
	}
}

// SaveGivenUp says that the host has ended what SaveInBackground began, and nothing went wrong: its file would be out of date.
func (e *Engine) SaveGivenUp() { e.saves.running = false }

// retrySave is how long a save point waits after a save that failed, in s (CONFIG_BGSAVE_RETRY_DELAY).
const retrySave = 5

// maybeSave begins a scheduled rewrite or save, or one that a save point asks for. Mirrors that part of server.c:serverCron.
func (e *Engine) maybeSave() {
	s := &e.saves
	if e.rewrites.due {
		_ = e.RewriteLog() // a failure is logged
	}
	if s.running || e.rewrites.running || s.changes == 0 && !s.due {
		return
	}
	if s.due {
		e.saveInBackground()
		return
	}
	now := e.now / 1000
	points := strings.Fields(e.Config.Text("save"))
	for ; len(points) > 1; points = points[2:] {
		seconds, _ := strconv.ParseInt(points[0], 10, 64) // the directive has numbers alone
		changes, _ := strconv.ParseInt(points[1], 10, 64)
		if s.changes >= changes && now-s.last > seconds && (now-s.began > retrySave || !s.failed) {
			e.logf(cluster.LevelNotice, "%d changes in %d seconds. Saving...", changes, seconds)
			e.saveInBackground()
			return
		}
	}
}

// FinalSave saves before the node ends, if there are save points or it is asked for.
func (e *Engine) FinalSave(always, never bool) error {
	if e.loading.on || never || !always && e.Config.Text("save") == "" {
		return nil
	}
	e.logf(cluster.LevelNotice, "Saving the final RDB snapshot before exiting.")
	err := e.saveNow()
	if err != nil {
		e.logf(cluster.LevelWarning, "Error trying to save the DB, can't exit.")
	}
	return err
}

// diskRefuses says why nothing is written because it could not be kept, "": it can. PING says so too.
// Mirrors server.c:writeCommandsDeniedByDiskError.
func (e *Engine) diskRefuses() string {
	switch {
	case e.saves.failed && e.Config.Bool("stop-writes-on-bgsave-error") && e.Config.Text("save") != "":
		return saveFailedText
	case e.logError != "":
		return "MISCONF Errors writing to the AOF file: " + e.logError
	}
	return ""
}

const saveFailedText = "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. " +
	"Commands that may modify the data set are disabled, because this instance is configured to report errors during writes " +
	"if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error."

// SaveHead is what a file of the keyspace says of this node.
func (e *Engine) SaveHead() rdb.Head {
	h := rdb.Head{RedisVersion: Version, Created: e.now / 1000, UsedMemory: int64(usedMemory()), Functions: e.functions.sources(), SlotTask: e.moves.ActiveTask()}
	if e.history.Active() {
		h.ReplID, h.ReplOffset = e.history.ID, e.history.Offset
	}
	return h
}

// SaveSettings puts the directives for files of the keyspace into effect.
func (e *Engine) SaveSettings(w *rdb.Writer) {
	w.Limits = *e.DB.Limits
	w.Compress, w.Checksum = e.Config.Bool("rdbcompression"), e.Config.Bool("rdbchecksum")
}

package command

import (
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/node/internal/propagate"
)

// persistence schedules snapshots and rewrites of the append-only file, and knows whether the last writes succeeded. The host does the I/O.
type persistence struct {
	*env.Env
	host        DataHost
	propagation *propagate.Buffer

	saves    saves
	rewrites job
	loading  loading
	// aofError is why the append-only file cannot be written. It is empty while it can.
	aofError string
	// aofSynced is the replication offset up to which that file is on disk.
	aofSynced int64
}

// saves is the state of SAVE, BGSAVE and the save points.
type saves struct {
	job
	before int64 // the number of changes when the running save began
	last   int64 // when the last save succeeded, in Unix seconds; at first, the start of the node
}

// save mirrors rdb.c:saveCommand.
func save(p *persistence, c *client.Conn) {
	if p.saves.running {
		c.Err("ERR Background save already in progress")
		return
	}
	if err := p.saveNow(); err != nil {
		c.Err("ERR")
		return
	}
	c.OK()
}

// bgsave mirrors rdb.c:bgsaveCommand.
func bgsave(p *persistence, c *client.Conn) {
	switch {
	case len(c.Argv) > 2 || len(c.Argv) == 2 && !table.IsOption(c.Argv[1], "schedule"):
		c.SyntaxError()
	case p.saves.running:
		c.Err("ERR Background save already in progress")
	case p.rewrites.running && len(c.Argv) == 1 && !c.Has(client.InMulti):
		c.Err("ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible.")
	case p.rewrites.running, c.Has(client.InMulti):
		p.saves.due = true
		c.Status("Background saving scheduled")
	default:
		p.saveInBackground()
		c.Status("Background saving started")
	}
}

// bgRewriteAOF mirrors aof.c:bgrewriteaofCommand.
func bgRewriteAOF(p *persistence, c *client.Conn) {
	switch {
	case p.rewrites.running:
		c.Err("ERR Background append only file rewriting already in progress")
	case p.rewriteAOF() != nil:
		c.Err("ERR Can't execute an AOF background rewriting. Please check the server logs for more information.")
	case p.rewrites.due:
		c.Status("Background append only file rewriting scheduled")
	default:
		c.Status("Background append only file rewriting started")
	}
}

// rewriteAOF starts a background rewrite. During a save, or a transaction that the snapshot would split, it only schedules one.
func (p *persistence) rewriteAOF() error {
	if p.saves.running || p.Clients.Depth > 1 {
		p.rewrites.due = true
		return nil
	}
	p.rewrites.begin(p.Clock.Now)
	err := p.host.RewriteLog()
	p.propagation.StartFile()
	if err != nil {
		p.rewrites.end(p.Clock.Now, err)
	}
	return err
}

func (p *persistence) saveInBackground() {
	p.saves.begin(p.Clock.Now)
	p.saves.before = p.propagation.Changes
	p.host.SaveInBackground()
}

// saveNow saves synchronously. Mirrors rdb.c:rdbSave.
func (p *persistence) saveNow() error {
	p.saves.count++
	err := p.host.Save()
	p.saves.running = false
	if err == nil {
		p.propagation.Changes, p.saves.last, p.saves.failed = 0, p.Clock.Now.Seconds(), false
	}
	return err
}

// saved records the result of a background save. Mirrors rdb.c:backgroundSaveDoneHandlerDisk.
func (p *persistence) saved(err error) {
	s := &p.saves
	s.end(p.Clock.Now, err)
	if err == nil {
		p.propagation.Changes -= s.before
		s.last = p.Clock.Now.Seconds()
	}
}

// cancelSave records that the host canceled a background save whose file would be stale. It is not a failure.
func (p *persistence) cancelSave() { p.saves.running = false }

// retrySave is how long a save point waits after a save that failed, in s (CONFIG_BGSAVE_RETRY_DELAY).
const retrySave = 5

// cron begins a scheduled rewrite or save, or one that a save point asks for. Mirrors that part of server.c:serverCron.
func (p *persistence) cron() {
	s := &p.saves
	if p.rewrites.due {
		_ = p.rewriteAOF() // a failure is logged
	}
	if s.running || p.rewrites.running || p.propagation.Changes == 0 && !s.due {
		return
	}
	if s.due {
		p.saveInBackground()
		return
	}
	now := p.Clock.Now.Seconds()
	for _, point := range p.Settings.Save {
		if p.propagation.Changes >= point.Changes && now-s.last > point.Seconds && (now-s.began > retrySave || !s.failed) {
			p.Logf(cluster.LevelNotice, "%d changes in %d seconds. Saving...", point.Changes, point.Seconds)
			p.saveInBackground()
			return
		}
	}
}

// finalSave saves before shutdown if there are save points or always is set, unless never is set.
func (p *persistence) finalSave(always, never bool) error {
	if p.loading.on || never || !always && len(p.Settings.Save) == 0 {
		return nil
	}
	p.Logf(cluster.LevelNotice, "Saving the final RDB snapshot before exiting.")
	err := p.saveNow()
	if err != nil {
		p.Logf(cluster.LevelWarning, "Error trying to save the DB, can't exit.")
	}
	return err
}

// diskRefuses returns the MISCONF error for writes and PING after a disk error, or "". Mirrors server.c:writeCommandsDeniedByDiskError.
func (p *persistence) diskRefuses() string {
	switch {
	case p.saves.failed && p.Settings.StopWritesOnBgsaveError && len(p.Settings.Save) > 0:
		return saveFailedText
	case p.aofError != "":
		return "MISCONF Errors writing to the AOF file: " + p.aofError
	}
	return ""
}

const saveFailedText = "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. " +
	"Commands that may modify the data set are disabled, because this instance is configured to report errors during writes " +
	"if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error."

// job is the state of one kind of background work: saves, or rewrites of the append-only file. Times are Unix time in seconds.
type job struct {
	running  bool
	due      bool // it starts when no transaction and no other job is in the way
	failed   bool // the last job failed
	began    int64
	ended    bool  // some job has ended since startup
	took     int64 // the duration of the last job that ended
	count    int   // how many jobs were started
	failures int   // how many have failed in a row
}

func (j *job) begin(now clock.Real) {
	j.count++
	j.due, j.running, j.began = false, true, now.Seconds()
}

func (j *job) end(now clock.Real, err error) {
	j.running, j.failed, j.ended, j.took = false, err != nil, true, now.Seconds()-j.began
	if j.failures++; err == nil {
		j.failures = 0
	}
}

// seconds is how long the job has been running, -1 if it is not.
func (j *job) seconds(now clock.Real) int64 {
	if !j.running {
		return -1
	}
	return now.Seconds() - j.began
}

// lastSeconds is the duration of the last job, or -1 if there was none.
func (j *job) lastSeconds() int64 {
	if !j.ended {
		return -1
	}
	return j.took
}

func (j *job) resetStats() { j.count, j.failures = 0, 0 }

package command

import (
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/script"
)

// scriptWatch tracks a script's running time and whether it is slow or killed.
type scriptWatch struct {
	name     string // the script's SHA-1, or the function's name
	function bool
	since    int64 // when it began, by Gauges.Micros
	// attended is the real time at which other clients were last served, in microseconds. It is zero until the script is slow.
	attended int64
	looks    int
	slow     bool // it has exceeded busy-reply-threshold, so other clients are served meanwhile
	killed   bool
}

// mostLooks limits the calls to Interrupted, and so a script's length, if the host is not an Attendant.
const mostLooks = 512

var _ script.Interrupter = (*scriptRun)(nil)

// Interrupted implements script.Interrupter. Mirrors script.c:scriptInterrupt.
func (r *scriptRun) Interrupted() (why string) {
	e, w := r.e, &r.watch
	host := e.host.attendant
	if host == nil {
		if w.looks++; w.looks > mostLooks {
			return "script ended: it ran too many instructions"
		}
		return ""
	}
	if ms := (e.env.Gauges.Micros() - w.since) / 1000; !w.slow {
		if ms < e.settings.BusyReplyThreshold {
			return ""
		}
		w.slow = true
		e.env.Logf(cluster.LevelWarning, "Slow script detected: still in execution after %d milliseconds. You can try killing the script using the %s command. Script name is: %s.",
			ms, w.killCommand(), w.name)
	}
	e.serveOthers(func() {
		host.Attend()
		w.attended = e.clock.NowMicros
	})
	switch {
	case e.shutdown.done:
		e.propagation.Discard() // a partial script is not propagated
		return "server shutdown"
	case w.killed:
		e.env.Logf(cluster.LevelNotice, "Lua script killed by user with SCRIPT KILL.")
		return "Script killed by user with SCRIPT KILL..."
	}
	return ""
}

// serveOthers runs f, which may execute commands of other clients, in the middle of a script.
func (e *Engine) serveOthers(f func()) {
	us := e.clock.NowMicros
	ready := e.blocking.readyKeys // clients that wait for these keys are served when the command is over
	e.blocking.readyKeys = nil
	restore := e.propagation.Suspend()
	e.clients.Aside(f)
	restore()
	e.blocking.readyKeys = append(ready, e.blocking.readyKeys...)
	e.clock.SetReal(us) // time stands still for a script
	e.keepExpired()
}

// busyText returns the BUSY error for other clients during a slow script.
func (e *Engine) busyText() string {
	return "BUSY Redis is busy running a script. You can only call " + e.lua.running.watch.killCommand() + " or SHUTDOWN NOSAVE."
}

func (w *scriptWatch) killCommand() string {
	if w.function {
		return "FUNCTION KILL"
	}
	return "SCRIPT KILL"
}

// killScript mirrors script.c:scriptKill.
func (e *Engine) killScript(c *client.Conn, function bool) {
	switch r := e.lua.running; {
	case r == nil:
		c.Err("NOTBUSY No scripts in execution right now.")
	case r.outer.MustObey():
		c.Err("UNKILLABLE The busy script was sent by a master instance in the context of replication and cannot be killed.")
	case r.dirty:
		c.Err("UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.")
	case r.watch.function != function:
		c.Err(e.busyText())
	default:
		r.watch.killed = true
		c.OK()
	}
}

// runningFunction mirrors that part of functions.c:functionStatsCommand.
func (e *Engine) runningFunction(c *client.Conn) {
	r := e.lua.running
	if r == nil || !r.watch.function {
		c.Null()
		return
	}
	c.Map(3)
	c.TextField("name", r.watch.name)
	c.Text("command")
	c.Bulks(r.outer.Argv)
	c.IntField("duration_ms", (e.env.Gauges.Micros()-r.watch.since)/1000)
}

func functionStats(e *Engine, c *client.Conn) {
	if e.lua.running != nil && !e.lua.running.watch.function {
		c.Err(e.busyText())
		return
	}
	c.Map(2)
	c.Text("running_script")
	e.runningFunction(c)
	c.Text("engines")
	c.Map(1)
	c.Text("LUA")
	c.Map(2)
	c.IntField("libraries_count", int64(len(e.scripts.Libraries)))
	c.IntField("functions_count", int64(e.scripts.Libraries.Count()))
}

package command

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/script"
)

// Attendant is a host that can look after other clients while a command goes on. Scripts of another host end after some number of
// instructions.
type Attendant interface {
	// Attend executes what clients have sent meanwhile, writes the replies, and does nothing else.
	Attend()
}

// scriptWatch is how long a script runs, and what is done about it.
type scriptWatch struct {
	name     string // its SHA-1, or that of the function
	function bool
	since    int64 // on the clock of Gauges, microseconds
	looks    int
	slow     bool // it runs longer than busy-reply-threshold: others get an answer
	killed   bool
}

// mostLooks bounds a script whose host attends to nobody meanwhile.
const mostLooks = 512

var _ script.Interrupter = (*scriptRun)(nil)

// Interrupted implements script.Interrupter. Mirrors script.c:scriptInterrupt.
func (r *scriptRun) Interrupted() (why string) {
	e, w := r.e, &r.watch
	host, can := e.files.(Attendant)
	if !can {
		if w.looks++; w.looks > mostLooks {
			return "script ended: it ran too many instructions"
		}
		return ""
	}
	if ms := (e.gauges.Micros() - w.since) / 1000; !w.slow {
		if ms < e.Config.Int("busy-reply-threshold") {
			return ""
		}
		w.slow = true
		kill := "SCRIPT KILL"
		if w.function {
			kill = "FUNCTION KILL"
		}
		e.logf(cluster.LevelWarning, "Slow script detected: still in execution after %d milliseconds. You can try killing the script using the %s command. Script name is: %s.",
			ms, kill, w.name)
	}
	e.aside(host.Attend)
	switch {
	case e.shutdown:
		e.journal.discard() // half a script is nothing
		return "server shutdown"
	case w.killed:
		e.logf(cluster.LevelNotice, "Lua script killed by user with SCRIPT KILL.")
		return "Script killed by user with SCRIPT KILL..."
	}
	return ""
}

// aside runs f, which may execute commands of other clients, while a command goes on. The client of that command is left alone: what
// it is told meanwhile comes after its reply.
func (e *Engine) aside(f func()) {
	c, later, nested, journal, us := e.running, e.later, e.nested, e.journal, e.nowUS
	pushed := e.pushed // who waits for these keys is served when the command is over
	e.running, e.later, e.nested, e.pushed = nil, nil, 0, nil
	e.journal.discard()
	reply, listed := c.Out, c.listed
	c.Out, c.listed = nil, true
	e.dirty = slices.DeleteFunc(e.dirty, func(x *Client) bool { return x == c })
	f()
	later = append(later, c.Out...)
	c.Out, c.listed = reply, false
	if listed {
		e.touch(c)
	}
	journal.text = e.journal.text
	e.running, e.later, e.nested, e.journal = c, later, nested, journal
	e.pushed = append(pushed, e.pushed...)
	e.nowUS, e.now = us, us/1000 // to a script the time stands still
	e.keepExpired()
}

// busyText is the answer to those who have to wait for a script.
func (e *Engine) busyText() string {
	kill := "SCRIPT KILL"
	if e.script.watch.function {
		kill = "FUNCTION KILL"
	}
	return "BUSY Redis is busy running a script. You can only call " + kill + " or SHUTDOWN NOSAVE."
}

// killScript mirrors script.c:scriptKill.
func (e *Engine) killScript(c *Client, function bool) {
	switch r := e.script; {
	case r == nil:
		c.err("NOTBUSY No scripts in execution right now.")
	case r.outer.obeyed():
		c.err("UNKILLABLE The busy script was sent by a master instance in the context of replication and cannot be killed.")
	case r.dirty:
		c.err("UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.")
	case r.watch.function != function:
		c.err(e.busyText())
	default:
		r.watch.killed = true
		c.ok()
	}
}

// runningFunction mirrors that part of functions.c:functionStatsCommand.
func (e *Engine) runningFunction(c *Client) {
	r := e.script
	if r == nil || !r.watch.function {
		c.null()
		return
	}
	c.mapOf(3)
	c.text("name")
	c.text(r.watch.name)
	c.text("command")
	c.array(len(r.outer.argv))
	for _, a := range r.outer.argv {
		c.bulk(a)
	}
	c.text("duration_ms")
	c.int((e.gauges.Micros() - r.watch.since) / 1000)
}

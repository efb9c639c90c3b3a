package draw

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// nodeEvents are the events that affect one node's process, memory and files.
var nodeEvents = []*event{
	{name: "directive", weight: 6, command: "config|set", features: feature.Config, add: (*episode).changeDirective},
	{name: "freeze", weight: 6, caps: oracle.CapPause, add: (*episode).freeze},
	{name: "eviction", weight: 3, most: 1, allowed: setting("maxmemory", "maxmemory-policy"), loses: true, add: (*episode).evict, directives: "maxmemory lfu"},
	{name: "save", weight: 2, command: "bgsave", add: (*episode).save, directives: "rdb"},
	{name: "rewrite", weight: 3, most: 2, command: "bgrewriteaof", add: (*episode).rewrite, directives: "append aof"},
	{name: "loading", weight: 2, most: 1, command: "debug", features: feature.Debug, allowed: holdsLoading, add: (*episode).reload},
	{name: "kill", weight: 2, most: 1, slow: true, allowed: restarts, loses: true, add: (*episode).kill},
	{name: "cut-file", weight: 14, most: 1, slow: true, appendOnly: true, allowed: keepsFile, loses: true, add: (*episode).cutFile},
	{name: "shutdown", weight: 1, slow: true, command: "shutdown", allowed: restarts, loses: true, add: (*episode).shutDown, directives: "shutdown"},
	{
		name: "cancelled-shutdown", weight: 3, node: trace.Replica, command: "shutdown", caps: oracle.CapPause,
		allowed: cancelsShutdown, loses: true, add: (*episode).cancelShutdown,
	},
}

// changeDirective sets a few of the episode's directives again, and one other.
func (e *episode) changeDirective() {
	const most = 5
	if e.directives == nil {
		return
	}
	n := e.someNode()
	other, on := pick(e, e.directives...), pick(e, trace.All, n)
	defer e.changes(n, "(?s).+", "CONFIG", "GET", other.name)()
	for range min(most, len(e.settings)) {
		d := pick(e, e.settings...)
		e.set(on, d.name, pick(e, append(slices.Clip(d.values), e.Target.Standard(&e.Setup, d.name))...))
	}
	e.set(on, other.name, pick(e, other.values...))
}

// freeze suspends a node. When it resumes, it handles everything that arrived meanwhile in one iteration of its event loop.
func (e *episode) freeze() {
	n := e.someNode()
	e.whileFrozen(n, func() {
		e.answersLate(n)
		e.meanwhile()
		e.sleep(late)
	})
}

func (e *episode) whileFrozen(n trace.Role, add func()) {
	e.add(client{node: n}, trace.Pause)
	add()
	e.add(client{node: n}, trace.Resume)
}

// A node saves or loads ballastKeys besides the episode's own. While it loads, it serves clients every ballastBytes, the smallest interval that can
// be configured. A per-key delay stretches the save or the load to heldFor.
const (
	ballastKeys  = 32
	ballastBytes = 1024
	heldFor      = 200 * time.Millisecond
)

// ballast writes ballastKeys filler keys, and returns the function that deletes them.
func (e *episode) ballast() (remove func()) {
	write, del := []string{"MSET"}, []string{"DEL"}
	for i := range ballastKeys {
		key := trace.HotTag + "ballast" + strconv.Itoa(i)
		write, del = append(write, key, trace.Bytes.Of(ballastBytes)), append(del, key)
	}
	e.add(client{e.serving, "writer"}, trace.Do, write...)
	return func() { e.add(client{e.serving, "writer"}, trace.Do, del...) }
}

// delay slows a node down with a directive that sets a per-key delay in microseconds. release removes the delay.
func (e *episode) delay(n trace.Role, directive string) (release func()) {
	if !sets(e.Target, directive) {
		return func() {}
	}
	remove := e.ballast()
	e.set(n, directive, strconv.Itoa(int(heldFor.Microseconds())/(ballastKeys+e.keyCount)))
	return func() {
		e.set(n, directive, "0")
		remove()
	}
}

func (e *episode) saveSlowly(n trace.Role) (release func()) { return e.delay(n, "rdb-key-save-delay") }

var holdsLoading = setting("key-load-delay", "loading-process-events-interval-bytes")

// whileLoading calls begin to make a node load its data, and keeps the node loading while other steps run.
func (e *episode) whileLoading(n trace.Role, begin func()) {
	e.set(trace.All, "rdbcompression", "no") // the ballast would shrink to a few bytes
	e.set(n, "loading-process-events-interval-bytes", strconv.Itoa(ballastBytes))
	release := e.delay(n, "key-load-delay")
	begin()
	e.reaches(n, afterTimers, "loading:1", "INFO", "persistence")
	e.meanwhile(n)
	e.set(n, "key-load-delay", "0")
	e.await(n, afterTimers, "PONG", "PING")
	release()
}

// reload runs DEBUG RELOAD only if no other event is under way, because a node that loads at startup is doing nothing else either.
func (e *episode) reload() {
	if n := e.serving; len(e.underway) == 1 {
		e.whileLoading(n, func() { e.add(e.visitor(n), trace.Do, "DEBUG", "RELOAD") })
	}
}

// evict leaves a node no memory for a while.
func (e *episode) evict() {
	n := e.serving
	defer e.ballast()()
	defer e.changes(n, `evicted_keys:\d+`, "INFO", "stats")()
	e.operate(n, "SET", trace.HotTag+"volatile", "1", "EX", "500000000")
	e.set(n, "maxmemory-policy", pick(e, append(slices.Clip(e.Target.Directives["maxmemory-policy"].Others), "allkeys-lru")...))
	e.set(n, "maxmemory", "1")
	e.meanwhile(n)
	e.set(n, "maxmemory", "0")
}

func (e *episode) save() {
	n := e.someNode()
	defer e.saveSlowly(n)()
	e.operate(n, "BGSAVE")
	e.shows("bgsave_in_progress:1", e.ask(n, "INFO", "persistence"))
	e.meanwhile(n)
}

// rewrite starts an AOF rewrite, which may be the initial one that enabling appendonly triggers. Disabling appendonly cancels either kind.
func (e *episode) rewrite() {
	n := e.someNode()
	defer e.saveSlowly(n)()
	if e.either() {
		e.set(n, "appendonly", "yes")
	}
	e.operate(n, "BGREWRITEAOF")
	e.shows("aof_rewrite_in_progress:1", e.ask(n, "INFO", "persistence"))
	e.meanwhile(n)
	if !e.AppendOnly() && e.either() {
		e.set(n, "appendonly", "no")
	}
}

// cutBytes bound a truncation, so that the append-only file ends within its last command, or within an earlier transaction.
var cutBytes = []int{20, 400}

func (e *episode) cutFile() {
	n := client{node: e.someNode()}
	e.restartAfter(n.node, func() { e.addN(n, trace.Truncate, 1+e.IntN(pick(e, cutBytes...))) })
}

func (e *episode) kill() {
	n := client{node: e.someNode()}
	e.restartAfter(n.node, func() { e.add(n, trace.Kill) })
}

func (e *episode) shutDown() {
	const exitsWithin = 40 // milliseconds
	n := e.someNode()
	e.restartAfter(n, func() {
		e.operate(n, e.Call(e.Target.Catalog.ByName["shutdown"].Drawable())...)
		e.sleep(exitsWithin)
	})
}

// restartAfter stops a node, whose replica may take over, and starts it again. The node then gets writes, and is restarted once more: a master by the
// last check, and a replica here.
func (e *episode) restartAfter(n trace.Role, end func()) {
	restarted := e.changes(n, `(run|process)_id:\w+`, "INFO", "server")
	end()
	if e.canReplace(n) && e.either() {
		e.promote("TAKEOVER")
	}
	e.meanwhile()
	e.waitBeforeLoading()
	e.restart(n)
	restarted()
	if n == e.serving {
		e.restarted = true
		e.traffic(pick(e, batchesBetween...))
		e.await(n, afterStart, "cluster_state:ok", "CLUSTER", "INFO")
		e.fill()
		return
	}
	e.meanwhile(n)
	e.fill()
	e.add(client{}, trace.Sync)
	e.add(client{node: n}, trace.Kill)
	e.restart(n)
}

func (e *episode) canReplace(n trace.Role) bool {
	return n == e.serving && e.Has(e.backup) && !e.Target.Lacks.Has(feature.Failover)
}

func (e *episode) restart(n trace.Role) {
	e.add(client{node: n}, trace.Restart)
	maps.DeleteFunc(e.opened, func(c client, _ bool) bool { return c.node == n })
}

// cancelShutdown asks for a shutdown that has to wait for a replica.
func (e *episode) cancelShutdown() {
	e.whileFrozen(e.backup, func() {
		c := e.open(client{e.serving, e.newClient()}) // an older one may be blocked
		e.active = append(e.active, c.name)
		e.operate(c.node, "SET", trace.HotTag+"unreplicated", "1")
		e.add(c, trace.Do, "SHUTDOWN")
		e.shows("shutdown_in_milliseconds", e.ask(c.node, "INFO", "server"))
		e.meanwhile(c.node)
		e.shows(`^\+OK`, e.ask(c.node, "SHUTDOWN", "ABORT"))
	})
}

package draw

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
)

// clientEvents are those that clients bring about.
var clientEvents = []*event{
	{name: "idle", weight: 6, add: (*episode).idle},
	{name: "hang-up", weight: 6, add: (*episode).hangUp},
	{name: "slow-reader", weight: 2, most: 1, add: (*episode).slowReader, directives: "buffer-limit maxmemory-clients"},
	{name: "large-request", weight: 6, add: (*episode).largeRequest},
	{name: "half-sent-request", weight: 1, slow: true, add: (*episode).halfSent},
	{name: "protocol-error", weight: 3, allowed: func(s *drive.Server) bool { return s.ReadsInline }, add: (*episode).garble},
	{name: "open-transaction", weight: 4, command: "multi", features: feature.Transactions, add: (*episode).openTransaction},
	{name: "busy-script", weight: 4, most: 2, command: "eval", features: feature.Scripts, add: (*episode).busy},
	{name: "client-pause", weight: 6, command: "client|unpause", add: (*episode).pauseClients},
	{
		name: "damaged-payload", weight: 3, command: "restore", features: feature.Transactions, allowed: setting(trace.ChecksPayloads), damages: true,
		add: (*episode).restoreDamaged,
	},
}

// idleTimes are in milliseconds. They outlast the shortest timeouts and expiry times, the longer ones, and a tick of the server's timer.
var idleTimes = []int{5, 40, 130}

func (e *episode) idle() { e.outlast("2", idleTimes) }

// outlast sleeps for one of the given times. Its evidence is that a key with a TTL of life milliseconds has expired by then.
func (e *episode) outlast(life string, times []int) {
	const key = trace.HotTag + "timer"
	e.operate(e.serving, "SET", key, "1", "PX", life)
	e.shows(`^\+OK`, e.mark(reach.Mark{}))
	e.sleep(times...)
	e.shows("^:0", e.ask(e.serving, "EXISTS", key))
}

func (e *episode) hangUp() {
	c := e.open(client{e.serving, pick(e, e.Conns...)})
	defer e.changes(c.node, `\bid=`, listing(c)...)()
	e.disconnect(c)
}

// slowReader asks for more than the 4 MiB that Linux buffers for a socket.
func (e *episode) slowReader() {
	const size, reads = 500000, 10
	c, key := e.open(e.visitor(e.serving)), trace.HotTag+"unread"
	e.operate(c.node, "SET", key, trace.Bytes.Of(size))
	e.add(c, trace.Mute)
	for range reads {
		e.add(c, trace.Queue, "GET", key)
	}
	e.flush()
	e.reaches(c.node, atOnce, "events=rw|oll=[1-9]", listing(c)...)
	e.meanwhile()
	e.operate(c.node, "DEL", key)
}

func (e *episode) largeRequest() {
	write := e.large()
	e.add(e.anyClient(), trace.Do, write...)
	_, size := trace.Cut(write[2])
	e.reaches(e.serving, late, size, "STRLEN", write[1])
}

// trimsIdleAfter is how many milliseconds a server takes to trim the buffers of idle clients.
const trimsIdleAfter = 3300

// halfSent leaves requests unfinished for trimsIdleAfter.
func (e *episode) halfSent() {
	for _, name := range e.active {
		e.addN(e.open(client{e.serving, name}), trace.Tear, pick(e, 0, 1+e.IntN(99)), pick(e, e.command(), e.large())...)
	}
	e.sleep(trimsIdleAfter)
	e.shows("idle=[1-9].* (qbuf|argv-mem)=[1-9]", e.ask(e.serving, "CLIENT", "LIST"))
}

// garble ends a pipeline or a transaction with a malformed request.
func (e *episode) garble() {
	c := e.open(e.visitor(e.someNode()))
	if e.has("multi", feature.Transactions) && e.either() {
		e.begin(c)
	}
	e.add(c, trace.Queue, e.command()...)
	e.add(c, trace.Garble, pick(e, slices.Sorted(maps.Keys(trace.Garbage))...))
	e.shows("^-ERR Protocol error", e.mark(reach.Mark{}))
}

func (e *episode) openTransaction() {
	c := e.open(client{e.serving, "multi"})
	e.begin(c)
	e.flush()
	e.shows(`multi=\d`, e.ask(c.node, listing(c)...))
	e.meanwhile()
	e.add(c, trace.Do, "EXEC")
}

// restoreDamaged restores, dumps and deletes some damaged payloads. The transaction keeps other clients from turning the checks off in between,
// and from seeing the values.
func (e *episode) restoreDamaged() {
	const key, payloads = trace.DamagedKey, 32
	c := e.visitor(e.serving)
	e.add(c, trace.Queue, "MULTI")
	e.add(c, trace.Queue, "CONFIG", "SET", trace.ChecksPayloads, "yes")
	for range payloads {
		e.add(c, trace.Queue, "RESTORE", key, "0", pick(e, e.Target.Catalog.DamagedPayloads...))
		e.add(c, trace.Queue, "DUMP", key)
		e.add(c, trace.Queue, "DEL", key)
	}
	e.add(c, trace.Do, "EXEC")
	e.shows(`(?s)^\*\d+\r\n\+OK.*-ERR Bad data format`, e.mark(reach.Mark{}))
}

// A script that may have written cannot be killed, and spins for briefScript milliseconds. Any other runs until it is killed, or for
// heldScript if a reduction has removed that step.
const (
	briefScript = 12
	heldScript  = 120
)

func (e *episode) busy() {
	n := e.someNode()
	c := e.open(client{n, "script"})
	e.set(n, "busy-reply-threshold", "1")
	if e.either() {
		e.busyScript(c, briefScript)
	} else {
		e.addN(c, trace.Eval, heldScript, "#!lua flags=no-writes,allow-stale")
	}
	e.reaches(n, briefScript, "BUSY", "PING")
	e.meanwhile(n)
	e.operate(n, "SCRIPT", "KILL")
	e.await(n, heldScript, "PONG", "PING")
}

func (e *episode) pauseClients() {
	n := e.someNode()
	if mode := pick(e, "WRITE", "WRITE", "WRITE", "ALL"); mode == "ALL" { // CLIENT PAUSE ALL cannot be ended early
		e.operate(n, "CLIENT", "PAUSE", "20", mode)
		e.answersLate(n)
		e.meanwhile()
		return
	}
	e.operate(n, "CLIENT", "PAUSE", "400", "WRITE")
	e.holdsWrites(n)
	e.meanwhile(n)
	if e.either() {
		e.sleep(idleTimes...)
	}
	e.operate(n, "CLIENT", "UNPAUSE")
}

// holdsWrites requires evidence that a node postpones a command that it would propagate.
func (e *episode) holdsWrites(n trace.Role) {
	c := e.visitor(n)
	e.add(c, trace.Do, "PUBLISH", "held", "1")
	e.shows(`flags=\w*b`, e.ask(n, listing(c)...))
}

// late is how many milliseconds a stalled node must let pass before it executes a command.
const late = 10

// answersLate requires evidence, from the node's own clock, that it delayed a command by at least late milliseconds.
func (e *episode) answersLate(n trace.Role) {
	e.prove(func(replies ...[]byte) bool {
		var length, sent, seconds, micros int64
		_, noEcho := fmt.Sscanf(string(replies[0]), "$%d\r\n%d", &length, &sent)
		_, noTime := fmt.Sscanf(string(replies[1]), "*2\r\n$%d\r\n%d\r\n$%d\r\n%d", &length, &seconds, &length, &micros)
		return noEcho == nil && noTime == nil && time.Unix(seconds, 0).UnixMilli()+micros/1000-sent >= late
	}, e.ask(n, "ECHO", trace.Millis.Of(0)), e.ask(n, "TIME"))
}

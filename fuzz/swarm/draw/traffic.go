package draw

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// client is a connection to a node.
type client struct {
	node trace.Role
	name string
}

// form adds a few commands of a client.
type form func(*episode, client)

func (e *episode) add(c client, verb trace.Verb, args ...string) {
	e.Steps = append(e.Steps, trace.Step{Node: c.node, Conn: c.name, Verb: verb, Args: args})
	if len(args) > 0 && verb != trace.Call && beginsToListen(args[0]) {
		e.listening[c] = true
	}
}

func beginsToListen(command string) bool {
	return slices.Contains([]string{"MONITOR", "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"}, command)
}

// addN adds a step with a number. The client may be only a node, or zero.
func (e *episode) addN(c client, verb trace.Verb, n int, args ...string) {
	e.add(c, verb, args...)
	e.Steps[len(e.Steps)-1].N = n
}

// operate sends a command on a connection that has no mode and never blocks.
func (e *episode) operate(n trace.Role, args ...string) { e.add(client{n, "op"}, trace.Do, args...) }

func (e *episode) sleep(ms ...int) { e.addN(client{}, trace.Sleep, pick(e, ms...)) }

// anyClient returns a client, mostly one of the node that serves the keys.
func (e *episode) anyClient() client {
	if e.Chance(otherNodeChance) {
		return e.open(client{pick(e, e.Setup.Nodes...), pick(e, e.active[:2]...)})
	}
	return e.open(client{e.serving, pick(e, e.active...)})
}

// An episode has at most maxClients clients. Command arguments refer only to the last recentClients.
const (
	maxClients    = 24
	recentClients = 8
)

// newClient returns the name of a client that is not connected. It may have to disconnect the oldest one.
func (e *episode) newClient() string {
	name := "c" + strconv.Itoa(1+e.named%maxClients)
	e.named++
	if c := (client{e.serving, name}); e.opened[c] {
		e.disconnect(c)
	}
	e.Conns = append(e.Conns[max(0, len(e.Conns)+1-recentClients):], name)
	return name
}

func (e *episode) disconnect(c client) {
	e.add(c, trace.Close)
	delete(e.opened, c)
}

// open gives a new connection its modes.
func (e *episode) open(c client) client {
	if !e.opened[c] {
		e.opened[c], e.listening[c] = true, false
		if c.node != e.serving {
			e.add(c, trace.Queue, "READONLY")
		}
		for _, mode := range some(e, clientModeChance, e.modes) {
			e.add(c, trace.Do, mode...)
		}
	}
	return c
}

// traffic adds batches of commands.
func (e *episode) traffic(batches int) {
	for range batches {
		if e.Tag = trace.HotTag; e.Chance(warmChance) {
			e.Tag = trace.WarmTag
		}
		if e.sent["fill"] == 0 || e.Chance(refillChance) {
			e.fill()
		}
		if e.Chance(incrementChance) {
			e.count()
		}
		if e.side != nil && e.Chance(e.sideShare/2) {
			e.intervene()
		}
		e.batch()
		e.passTime()
		if len(e.refusing) > 0 && e.Chance(liftChance) {
			e.set(trace.All, e.refusing[0], "0")
			e.refusing = e.refusing[1:]
		}
	}
	e.Tag = trace.HotTag
}

// count increments the counter, if the episode has one.
func (e *episode) count() {
	if e.counts {
		e.add(client{e.serving, "counter"}, trace.Do, "INCR", trace.Counter)
	}
}

// listens matches the commands after which a connection executes few others, or does not answer them.
var listens = lazyre.New(`(?i)^([ps]?subscribe|monitor|client\|reply)$`)

// batch adds the commands of one client. If the client may now be blocked or subscribed, it is often left waiting, and a new client takes its place.
func (e *episode) batch() {
	e.stuck = false
	c := e.anyClient()
	pick(e, e.forms...)(e, c)
	if e.listening[c] || e.stuck && e.Chance(leftWaitingChance) {
		e.active[slices.Index(e.active, c.name)] = e.newClient()
	}
}

// intervene adds commands without keys, from a client that a pause of writes or an empty key has not blocked.
func (e *episode) intervene() {
	c := client{pick(e, e.serving, e.someNode()), "admin"}
	for range 1 + e.IntN(3) {
		if d := pick(e, e.side...); !d.Write && !listens.MatchString(d.Name) && e.admit(d) {
			e.add(c, trace.Do, e.Call(d)...)
		}
	}
}

// makers maps each group to a command that creates its type of key. A small random subset of the commands often lacks one.
var makers = map[string]string{
	"string": "set", "bitmap": "setbit", "hyperloglog": "pfadd", "hash": "hset", "list": "rpush", "set": "sadd", "sorted-set": "zadd", "geo": "geoadd",
}

// fill adds to a key, from a client that is not blocked.
func (e *episode) fill() {
	e.sent["fill"]++
	c, group := client{e.serving, "writer"}, pick(e, e.Groups...)
	if e.Chance(clientFillsChance) {
		c = e.anyClient()
	}
	if maker, ok := e.byName[makers[group]]; ok {
		optional := e.Optional
		e.Optional = 0
		call := e.Call(maker)
		if len(call) > 1 && e.Chance(remakeChance) {
			e.add(c, trace.Queue, "DEL", call[1])
		}
		e.add(c, trace.Do, call...)
		e.Optional = optional
		return
	}
	switch key := e.Key(group); {
	case group == "stream":
		e.add(c, trace.Queue, "XGROUP", "CREATE", key, "g", "0", "MKSTREAM")
		for range 1 + e.IntN(3) {
			e.sent[key]++
			e.add(c, trace.Queue, "XADD", key, pick(e, strconv.Itoa(e.sent[key])+"-0", strconv.Itoa(e.sent[key])+"-*"), "a", "1")
		}
		if e.either() {
			e.add(c, trace.Queue, "XREADGROUP", "GROUP", "g", "g", "COUNT", "2", "STREAMS", key, ">")
		}
		e.flush()
	case group == "module" && e.Target.Has("vadd"):
		e.add(c, trace.Do, "VADD", key, "VALUES", "2", "1", strconv.Itoa(e.IntN(3)), pick(e, "a", "b", "c"))
	}
}

// costly matches the commands that take a thousand times as long as GET, or that undo the work of the others.
var costly = lazyre.New(`flush|save|rewrite|^(command|memory|config|latency)\||^(info|lolwut|migrate|quit|client\|(kill|pause|reply)|` +
	`cluster\|(failover|migrat.*|shards|nodes|slots|slot-stats))$`)

const maxCostly = 3

// command returns a call of one of the episode's commands.
func (e *episode) command() []string {
	for range 8 {
		from := e.keyed
		if from == nil || e.side != nil && e.Chance(e.sideShare) {
			from = e.side
		}
		if c := pick(e, from...); e.admit(c) {
			e.stuck = e.stuck || c.Blocks || listens.MatchString(c.Name)
			return e.Call(c)
		}
	}
	return []string{"PING"}
}

// admit reports whether a command may be called, and counts the call. It rejects commands that do not suit the episode, and costly ones that have
// reached maxCostly.
func (e *episode) admit(c cmdgen.Drawable) bool {
	switch {
	case e.sent[c.Name] == maxCostly && costly.MatchString(c.Name):
		return false
	case c.Keyed:
	case c.Reshapes() && !(e.reshapes && e.disrupts):
		return false
	case !e.disrupts && movesKeys.MatchString(c.Name), e.keepsWrites && removesKeys.MatchString(c.Name):
		return false
	}
	e.sent[c.Name]++
	return true
}

// These match the commands after which another node may serve the keys, and those that remove the counter.
var (
	movesKeys   = lazyre.New(`^cluster\|(failover|migrat)`)
	removesKeys = lazyre.New(`^(s?flush|swapdb|cluster\|flushslot)`)
)

// flush makes the last step end a pipeline.
func (e *episode) flush() {
	last := &e.Steps[len(e.Steps)-1]
	if last.Verb = trace.Do; e.Chance(sendChance) {
		last.Verb = trace.Send
	}
}

func (e *episode) plain(c client) {
	for range 1 + e.IntN(e.depth) {
		if c.node != e.serving && e.sent["event:migration"] > 0 {
			e.add(c, trace.Queue, "ASKING")
		}
		e.add(c, trace.Queue, e.command()...)
		if mayRefuse := e.listening[c] || c.node != e.serving; mayRefuse && e.either() {
			break
		}
	}
	e.flush()
}

func (e *episode) transaction(c client) {
	e.begin(c)
	e.add(c, trace.Do, pick(e, "EXEC", "EXEC", "EXEC", "EXEC", "DISCARD"))
}

// begin queues a transaction without its end.
func (e *episode) begin(c client) {
	e.add(c, trace.Queue, "MULTI")
	for range 1 + e.IntN(5) {
		e.add(c, trace.Queue, e.command()...)
	}
}

func (e *episode) script(c client) { e.busyScript(c, 0) }

// busyScript adds a script that takes some milliseconds.
func (e *episode) busyScript(c client, ms int) {
	for range 1 + e.IntN(4) {
		e.add(c, trace.Call, e.command()...)
	}
	if e.counts && ms > 0 {
		e.add(c, trace.Call, "INCR", trace.Counter)
	}
	first := pick(e, "", "", "", "#!lua", "#!lua flags=allow-oom,allow-stale", "#!lua flags=no-writes", "redis.setresp(3)")
	e.addN(c, trace.Eval, ms, slices.Collect(strings.Lines(first))...)
}

func (e *episode) inline(c client) { e.add(c, trace.Inline, e.command()...) }

func (e *episode) torn(c client) { e.addN(c, trace.Tear, 1+e.IntN(99), e.command()...) }

// large returns a write of a value that fills several buffers. It may replace a key of any type.
func (e *episode) large() []string {
	return []string{"SET", pick(e, trace.HotTag+"large", trace.HotTag+"large", e.Key("")), trace.Bytes.Of(pick(e, 20000, 40000, 40000, 100000, 500000))}
}

// bulk adds a large write, unless the episode has had many.
func (e *episode) bulk(c client) {
	const most = 8
	if part := "bulk" + strconv.Itoa(min(1, len(e.underway))); e.sent[part] < most { // events have their own allowance
		e.sent[part]++
		e.add(c, trace.Do, e.large()...)
	}
}

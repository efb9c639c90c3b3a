package draw

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/trace"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// event is something that happens while clients work. One that lasts calls meanwhile, so that events meet.
type event struct {
	name string
	// weight is how often it is drawn. Those that take seconds have less.
	weight int
	// most is how often it happens in an episode. Zero means its weight.
	most int
	// It needs a node with this role, a command, features and capabilities. Each may be zero.
	node     trace.Role
	command  string
	features feature.Set
	caps     oracle.Capabilities
	// directives has parts of the names of those that bear on it.
	directives string
	add        func(*episode)
}

const atomicMigration = "atomic-migration"

var events = []event{
	{name: "idle", weight: 6, add: func(e *episode) { e.sleep(5, 40, 130) }},
	{name: "hang-up", weight: 6, add: (*episode).hangUp},
	{name: "slow-reader", weight: 3, add: (*episode).slowReader, directives: "buffer-limit maxmemory-clients"},
	{name: "large-request", weight: 6, add: func(e *episode) { e.add(e.anyClient(), trace.Do, e.large()...) }},
	{name: "half-sent-request", weight: 1, add: (*episode).halfSent},
	{name: "open-transaction", weight: 4, command: "multi", features: feature.Transactions, add: (*episode).openTransaction},
	{name: "busy-script", weight: 4, command: "eval", features: feature.Scripts, add: (*episode).busy},
	{name: "directive", weight: 6, command: "config|set", features: feature.Config, add: (*episode).changeDirective},
	{name: "client-pause", weight: 6, command: "client|unpause", add: (*episode).pauseClients},
	{name: "freeze", weight: 6, caps: oracle.CapPause, add: (*episode).freeze},
	{name: "save", weight: 4, command: "bgsave", add: (*episode).save, directives: "append aof rdb"},
	{name: "kill", weight: 2, add: (*episode).kill},
	{name: "shutdown", weight: 1, command: "shutdown", add: (*episode).shutDown, directives: "shutdown"},
	{
		name: "cancelled-shutdown", weight: 3, node: trace.Replica, command: "shutdown", caps: oracle.CapPause,
		add: (*episode).cancelShutdown,
	},
	{name: "failover", weight: 6, most: 3, node: trace.Replica, features: feature.Failover, add: (*episode).failover},
	{
		name: "partial-sync", weight: 6, node: trace.Replica, command: "client|kill", caps: oracle.CapPause,
		add: (*episode).cutReplication, directives: "backlog",
	},
	{
		name: "full-sync", weight: 4, node: trace.Replica, command: "debug", features: feature.Debug,
		add: (*episode).fullSync, directives: "diskless channel flush",
	},
	{name: "cut-bus", weight: 1, node: trace.Replica, command: "debug", features: feature.Debug | feature.Bus, add: (*episode).cutBus},
	{
		name: "second-replica", weight: 4, node: trace.Spare, features: feature.Admin,
		add: (*episode).secondReplica, directives: "diskless channel",
	},
	{
		name: "migration", weight: 12, most: 2, node: trace.Other, command: "migrate", features: feature.Admin | feature.Dump | feature.SlotKeys,
		add: (*episode).migrate,
	},
	{name: atomicMigration, weight: 12, most: 2, node: trace.Other, add: (*episode).migrateAtomically, directives: "migration"},
}

func (v event) fits(shape []trace.Role) bool { return v.node == "" || slices.Contains(shape, v.node) }

func (v event) allowedBy(s *drive.Server) bool {
	return (v.command == "" || s.Has(v.command)) && s.Lacks&v.features == 0 && s.Driver.Capabilities().Has(v.caps) &&
		(v.name != atomicMigration || migrates(s))
}

func migrates(s *drive.Server) bool {
	command, imports := s.Migration("")
	return command != nil && !(imports && s.Lacks.Has(feature.AtomicMigration))
}

func (e *episode) drawEvents() {
	var urn []*event
	for i := range e.events {
		if v := &e.events[i]; v.fits(e.Setup.Nodes) {
			urn = append(urn, slices.Repeat([]*event{v}, v.weight)...)
		}
	}
	for range pick(e, 0, 0, 1, 2, 2, 3, 4) {
		e.happenings = append(e.happenings, *pick(e, urn...))
	}
}

// happen adds one of the episode's events. The rare ones, which are slow, come only once or twice.
func (e *episode) happen() {
	v := pick(e, e.happenings...)
	if token := "event:" + v.name; e.sent[token] < cmp.Or(v.most, v.weight) {
		e.sent[token]++
		e.tokens[token] = true
		e.nested++
		v.add(e)
		e.nested--
	}
}

// meanwhile adds what happens during an event.
func (e *episode) meanwhile() {
	e.traffic(pick(e, 0, 3, 8, 20))
	if e.nested < 3 && e.Chance(0.55) {
		e.happen()
		e.traffic(pick(e, 0, 0, 3))
	}
}

// someNode returns a node, mostly one that has the hot keys.
func (e *episode) someNode() trace.Role {
	if n := pick(e, e.serving, e.serving, e.backup, e.backup, pick(e, e.Setup.Nodes...)); e.Has(n) {
		return n
	}
	return e.serving
}

func (e *episode) hangUp() { e.disconnect(e.open(client{e.serving, pick(e, e.Conns...)})) }

func (e *episode) slowReader() {
	c, write := e.anyClient(), e.large()
	e.add(c, trace.Mute)
	e.add(c, trace.Queue, write...)
	for range pick(e, 2, 12) {
		e.add(c, trace.Queue, "GET", write[1])
	}
	e.flush()
}

// halfSent leaves requests unfinished for longer than a server takes to trim the buffers of idle clients.
func (e *episode) halfSent() {
	for _, name := range e.active {
		e.addN(e.open(client{e.serving, name}), trace.Tear, pick(e, 0, 1+e.IntN(99)), pick(e, e.command(), e.large())...)
	}
	e.sleep(3300)
}

func (e *episode) openTransaction() {
	c := e.open(client{e.serving, "multi"})
	e.begin(c)
	e.flush()
	e.meanwhile()
	e.add(c, trace.Do, "EXEC")
}

func (e *episode) busy() {
	n := e.someNode()
	e.set(n, "busy-reply-threshold", "1")
	e.busyScript(e.open(client{n, "script"}), pick(e, 8, 8, 25))
	if e.meanwhile(); e.Chance(0.3) {
		e.operate(n, "SCRIPT", "KILL")
	}
	e.sleep(25)
}

func (e *episode) changeDirective() {
	if from := slices.Concat(some(e, 0.5, e.settings), some(e, 0.02, e.directives)); from != nil {
		n := pick(e, trace.All, e.someNode())
		for _, d := range from[:min(6, len(from))] {
			e.set(n, d.name, pick(e, append(slices.Clip(d.values), e.Target.Standard(&e.Setup, d.name))...))
		}
	}
}

func (e *episode) pauseClients() {
	n := e.someNode()
	if e.Chance(0.25) {
		e.operate(n, "CLIENT", "PAUSE", "20", "ALL")
		e.meanwhile()
		return
	}
	e.operate(n, "CLIENT", "PAUSE", "400", "WRITE")
	e.meanwhile()
	e.sleep(0, 0, 40, 130)
	e.operate(n, "CLIENT", "UNPAUSE")
}

// freeze stops a node. It then finds all that has happened in one turn of its event loop.
func (e *episode) freeze() { e.whileFrozen(e.someNode(), e.meanwhile) }

func (e *episode) whileFrozen(n trace.Role, add func()) {
	e.add(client{node: n}, trace.Pause)
	add()
	e.add(client{node: n}, trace.Resume)
}

// slowly makes snapshots take a while now and then, so that other steps fall into them.
func (e *episode) slowly() {
	if e.Chance(0.5) {
		e.set(trace.All, "rdb-key-save-delay", "20000")
	}
}

func (e *episode) save() {
	e.slowly()
	if n := e.someNode(); e.Chance(0.3) {
		e.set(n, "appendonly", pick(e, "yes", "yes", "no"))
	} else {
		e.operate(n, pick(e, "BGSAVE", "BGREWRITEAOF"))
	}
	e.meanwhile()
}

func (e *episode) kill() {
	n := client{node: e.someNode()}
	if e.AppendOnly() && e.Chance(0.6) {
		e.addN(n, trace.Truncate, 1+e.IntN(pick(e, 20, 400)))
	} else {
		e.add(n, trace.Kill)
	}
	e.returns(n.node)
}

func (e *episode) shutDown() {
	n := e.someNode()
	e.operate(n, e.Call(e.Target.Catalog.ByName["shutdown"].Drawable())...)
	e.sleep(20)
	e.returns(n)
}

// returns restarts a node, whose replica may have taken over.
func (e *episode) returns(n trace.Role) {
	if n == e.serving && e.Has(e.backup) && !e.Target.Lacks.Has(feature.Failover) && e.Chance(0.5) {
		e.promote("TAKEOVER")
	}
	e.meanwhile()
	e.add(client{node: n}, trace.Restart)
	for c := range e.opened {
		e.opened[c] = e.opened[c] && c.node != n
	}
	if n != e.serving {
		e.catchUp()
	}
}

// cancelShutdown asks for a shutdown that has to wait for a replica.
func (e *episode) cancelShutdown() {
	e.whileFrozen(e.backup, func() {
		c := e.open(client{e.serving, pick(e, e.active...)})
		e.operate(c.node, "SET", trace.HotTag+"unreplicated", "1")
		e.add(c, trace.Do, "SHUTDOWN")
		e.meanwhile()
		e.operate(c.node, "SHUTDOWN", "ABORT")
	})
}

func (e *episode) promote(how ...string) {
	e.operate(e.backup, append([]string{"CLUSTER", "FAILOVER"}, how...)...)
	e.traffic(pick(e, 0, 3))
	e.serving, e.backup = e.backup, e.serving
}

func (e *episode) failover() {
	e.promote(pick(e, nil, nil, nil, nil, []string{"FORCE"}, []string{"TAKEOVER"})...)
	e.sleep(10)
	e.catchUp()
}

// catchUp goes on while a replica synchronizes, or waits for it.
func (e *episode) catchUp() {
	if e.meanwhile(); e.Chance(0.5) {
		e.add(client{}, trace.Sync)
	}
}

// cutReplication closes the link at either end, also while the replica has a part of the stream still to read.
func (e *episode) cutReplication() {
	cut := func() {
		if e.meanwhile(); e.Chance(0.5) {
			e.operate(e.serving, "CLIENT", "KILL", "TYPE", "replica")
		} else {
			e.operate(e.backup, "CLIENT", "KILL", "TYPE", "master")
		}
	}
	if e.Chance(0.5) {
		e.whileFrozen(e.backup, cut)
	} else {
		cut()
	}
	e.catchUp()
}

func (e *episode) fullSync() {
	e.slowly()
	e.operate(e.serving, "DEBUG", "CHANGE-REPL-ID")
	e.operate(e.serving, "CLIENT", "KILL", "TYPE", "replica")
	e.sleep(0, 5)
	e.catchUp()
}

// cutBus closes a node's links with each of its peers, in one direction or in both.
func (e *episode) cutBus() {
	n, direction := e.someNode(), pick(e, "TO", "FROM", "ALL")
	for _, peer := range e.Setup.Nodes {
		if peer != n {
			e.operate(n, "DEBUG", "CLUSTERLINK", "KILL", direction, trace.NodeID.Of(peer))
		}
	}
	e.meanwhile()
}

func (e *episode) secondReplica() {
	if e.serving == trace.Master {
		e.slowly()
		e.operate(trace.Spare, "CLUSTER", "REPLICATE", trace.NodeID.Of(trace.Master))
		e.sleep(0, 5)
		e.catchUp()
	}
}

// across returns the master and the replica of the other shard.
func (e *episode) across() (master, replica trace.Role) {
	if e.serving == trace.Master || e.serving == trace.Replica {
		return trace.Other, trace.Spare
	}
	return trace.Master, trace.Replica
}

func (e *episode) migrate() {
	to, replica := e.across()
	e.add(client{}, trace.Open)
	for range e.IntN(3) {
		e.operate(e.serving, "MIGRATE", trace.Host, trace.Port.Of(to), e.Key(""), "0", "100", "REPLACE")
		e.traffic(3)
	}
	e.meanwhile()
	e.add(client{}, trace.Handover)
	e.serving, e.backup = to, replica
}

func (e *episode) migrateAtomically() {
	to, replica := e.across()
	e.slowly()
	if command, imports := e.Target.Migration(trace.NodeID.Of(to)); imports {
		e.operate(to, command...)
	} else {
		e.operate(e.serving, command...)
	}
	for range 3 {
		e.sleep(2, 30, 100)
		e.meanwhile()
	}
	e.serving, e.backup = to, replica
}

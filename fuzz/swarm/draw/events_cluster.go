package draw

import (
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// clusterEvents are the events that involve several nodes.
var clusterEvents = []*event{
	{name: "failover", weight: 4, most: 2, node: trace.Replica, allowed: failsOver, moves: true, add: (*episode).failover, directives: "failover"},
	{
		name: "held-failover", weight: 2, most: 1, node: trace.Replica, command: "cluster|failover", features: feature.Failover, caps: oracle.CapPause,
		moves: true, add: (*episode).holdFailover,
	},
	{
		name: "partial-sync", weight: 6, node: trace.Replica, command: "client|kill", caps: oracle.CapPause,
		add: (*episode).cutReplication, directives: "backlog",
	},
	{
		name: "full-sync", weight: 4, most: 2, node: trace.Replica, command: "debug", features: feature.Debug,
		add: (*episode).fullSync, directives: "diskless channel flush",
	},
	{
		name: "replica-loading", weight: 3, most: 1, node: trace.Replica, command: "debug", features: feature.Debug, allowed: holdsLoading,
		add: func(e *episode) { e.whileLoading(e.backup, e.forceFullSync) }, directives: "diskless channel flush",
	},
	{
		name: "replica-login", weight: 2, most: 1, node: trace.Replica, command: "acl|setuser", features: feature.ACL,
		allowed: setting("masteruser", "masterauth"), add: (*episode).logReplicaIn, directives: "diskless channel",
	},
	{name: "cut-bus", weight: 1, node: trace.Replica, command: "debug", features: feature.Debug | feature.Bus, add: (*episode).cutBus},
	{
		name: "second-replica", weight: 10, most: 1, slow: true, node: trace.Spare, features: feature.Admin,
		add: (*episode).secondReplica, directives: "diskless channel",
	},
	{
		name: "migration", weight: 12, most: 2, node: trace.Other, command: "migrate", features: feature.Admin | feature.Dump | feature.SlotKeys,
		moves: true, add: (*episode).migrate,
	},
	{
		name: "atomic-migration", weight: 12, most: 2, node: trace.Other, allowed: migrates,
		moves: true, add: (*episode).migrateAtomically, directives: "migration",
	},
}

func (e *episode) promote(how ...string) {
	if e.Target.Managed() {
		e.add(client{node: e.backup}, trace.Promote)
	} else {
		e.operate(e.backup, append([]string{"CLUSTER", "FAILOVER"}, how...)...)
	}
	e.traffic(pick(e, batchesBetween...))
	e.count()
	e.serving, e.backup = e.backup, e.serving
}

func (e *episode) failover() {
	var how []string
	if !e.keepsWrites {
		how = pick(e, nil, []string{"FORCE"}, []string{"TAKEOVER"})
	}
	e.shows("role:slave", e.ask(e.backup, "INFO", "replication"))
	e.promote(how...)
	e.reaches(e.serving, afterTimers, "role:master", "INFO", "replication")
	e.catchUp()
}

// holdFailover freezes the replica between its request and the answer of the master, which then pauses writes and waits.
func (e *episode) holdFailover() {
	master, replica := e.serving, e.backup
	e.whileFrozen(master, func() {
		e.operate(replica, "CLUSTER", "FAILOVER")
		e.sleep(late) // the request leaves in a later turn of the event loop
		e.add(client{node: replica}, trace.Pause)
	})
	e.operate(master, "PING")
	e.holdsWrites(master)
	e.meanwhile(master)
	e.add(client{node: replica}, trace.Resume)
	e.reaches(replica, afterTimers, "role:master", "INFO", "replication")
	if e.serving == master {
		e.serving, e.backup = replica, master
	}
}

// catchUp adds traffic while a replica synchronizes, and may wait for it.
func (e *episode) catchUp(held ...trace.Role) {
	e.meanwhile(held...)
	if e.either() {
		e.add(client{}, trace.Sync)
	}
}

// cutReplication closes the link at either end. A frozen replica has a part of the stream still to read, and a frozen master holds the
// next handshake open.
func (e *episode) cutReplication() {
	master, replica := e.serving, e.backup
	defer e.changes(master, `sync_partial_ok:\d+`, "INFO", "stats")()
	atMaster := func() { e.operate(master, "CLIENT", "KILL", "TYPE", "replica") }
	atReplica := func() { e.operate(replica, "CLIENT", "KILL", "TYPE", "master") }
	cut := func() {
		e.meanwhile()
		pick(e, atMaster, atReplica)()
	}
	switch frozen := pick(e, "", master, replica, replica); frozen {
	case master:
		e.whileFrozen(master, func() {
			atReplica()
			e.meanwhile(replica)
		})
	case replica:
		e.whileFrozen(replica, cut)
	default:
		cut()
	}
	e.catchUp()
}

func (e *episode) forceFullSync() {
	e.operate(e.serving, "DEBUG", "CHANGE-REPL-ID")
	e.operate(e.serving, "CLIENT", "KILL", "TYPE", "replica")
}

func (e *episode) fullSync() {
	defer e.saveSlowly(e.serving)()
	e.forceFullSync()
	e.reaches(e.serving, afterTimers, "state=(wait_bgsave|send_bulk|bg_transfer)", "INFO", "replication")
	e.catchUp(e.serving, e.backup)
}

// logReplicaIn makes replicas and migrations use a password from now on.
func (e *episode) logReplicaIn() {
	password := pick(e, "secret", "a \"b\"\x00\r\n\xff")
	e.operate(trace.All, "ACL", "SETUSER", drive.Replicator, "on", ">"+password, "~*", "&*", "+@all")
	e.set(trace.All, "masteruser", drive.Replicator)
	e.set(trace.All, "masterauth", password)
	e.operate(e.serving, "CLIENT", "KILL", "TYPE", "replica")
	e.reaches(e.serving, afterTimers, "user="+drive.Replicator, "CLIENT", "LIST", "TYPE", "replica")
	e.catchUp()
}

// cutBus closes a node's links with each of its peers, in one direction or in both.
func (e *episode) cutBus() {
	n, direction := e.someNode(), pick(e, "TO", "FROM", "ALL")
	cut := e.changes(n, `create-time\s+:\d+`, "CLUSTER", "LINKS")
	for _, peer := range e.Setup.Nodes {
		if peer != n {
			e.operate(n, "DEBUG", "CLUSTERLINK", "KILL", direction, trace.NodeID.Of(peer))
		}
	}
	cut()
	e.meanwhile()
}

// replicaConnects is the limit for a replica that connects to its new master on a timer of one second.
const replicaConnects = 1000 + afterTimers

func (e *episode) secondReplica() {
	if e.serving == trace.Master {
		defer e.saveSlowly(trace.Master)()
		e.operate(trace.Spare, "CLUSTER", "REPLICATE", trace.NodeID.Of(trace.Master))
		e.reaches(trace.Master, replicaConnects, "connected_slaves:[2-9]", "INFO", "replication")
		e.catchUp(trace.Master, trace.Spare)
	}
}

// across returns the master and the replica of the other shard.
func (e *episode) across() (master, replica trace.Role) {
	if e.serving == trace.Master || e.serving == trace.Replica {
		return trace.Other, trace.Spare
	}
	return trace.Master, trace.Replica
}

// ownsSlot requires evidence that a node serves the hot slot, and redirects the clients to it.
func (e *episode) ownsSlot(master, replica trace.Role, within int) {
	e.reaches(master, within, "none", "TYPE", trace.HotTag+"absent")
	e.serving, e.backup = master, replica
}

func (e *episode) migrate() {
	const mostKeys = 2
	to, replica := e.across()
	e.add(client{}, trace.Open)
	e.shows("->-", e.ask(e.serving, "CLUSTER", "NODES"))
	for range e.IntN(mostKeys + 1) {
		e.operate(e.serving, "MIGRATE", trace.Host, trace.Port.Of(to), e.Key(""), "0", "100", "REPLACE")
		e.traffic(pick(e, batchesBetween...))
	}
	e.meanwhile(e.serving, to)
	e.add(client{}, trace.Handover)
	e.ownsSlot(to, replica, atOnce)
}

// migrateAtomically adds traffic to the handshake, to the snapshot, and to the end, when the slot changes hands.
func (e *episode) migrateAtomically() {
	from := e.serving
	to, replica := e.across()
	defer e.saveSlowly(from)()
	e.shows("^-MOVED", e.ask(to, "TYPE", trace.HotTag+"absent"))
	switch command, imports := e.Target.Migration(trace.NodeID.Of(to)); {
	case e.Target.Managed():
		e.add(client{}, trace.Migrate)
	case imports:
		e.operate(to, command...)
	default:
		e.operate(from, command...)
	}
	e.traffic(pick(e, batchesMeanwhile...))
	e.sleep(idleTimes...)
	e.meanwhile(from, to)
	for range int(heldFor.Milliseconds()) / late {
		e.sleep(late)
		e.count()
		e.fill()
	}
	if e.Target.Managed() { // the new owner serves once the hook has named it
		e.add(client{}, trace.Sync)
	}
	e.ownsSlot(to, replica, afterTimers)
}

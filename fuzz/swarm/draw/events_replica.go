package draw

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
)

// This file has the events in which a client acts as a replica, and does what no real replica would.

var replicaEvents = []*event{
	{
		name: "scripted-replica", weight: 5, most: 2, command: "psync", features: feature.Replication,
		add: (*episode).scriptReplica, directives: "diskless backlog buffer-limit",
	},
	{
		name: "two-channels", weight: 4, most: 2, command: "psync", features: feature.Replication, allowed: hasTwoChannels,
		add: (*episode).syncOnTwoChannels, directives: "backlog buffer-limit",
	},
}

// These directives let a master send the snapshot on a connection of its own.
const (
	redisChannel  = "repl-rdb-channel"
	valkeyChannel = "dual-channel-replication-enabled"
)

func hasTwoChannels(s *drive.Server) bool { return sets(s, redisChannel) || sets(s, valkeyChannel) }

// These are the options of REPLCONF, of both Redis and Valkey. A server refuses or ignores those that it does not know.
var (
	usualOptions = []string{"capa eof", "capa psync2", "listening-port " + trace.Port.Of(trace.Replica), "version 9.0.0"}
	rareOptions  = []string{
		"capa rdb-channel-repl", "capa dual-channel", "capa skip-rdb-checksum", "capa unknown", "rdb-only 1", "rdb-channel 1", "rdb-filter-only functions",
		"rdb-no-compress 1", "ip-address " + trace.Host, "listening-port 0", "version 7.2.0", "set-cluster-node-id " + trace.NodeID.Of(trace.Replica),
	}
)

// announce sends each option in a request of its own, because a server ignores the rest of a REPLCONF after an option that it refuses.
func (e *episode) announce(c client, options ...string) {
	for _, option := range options {
		e.add(c, trace.Do, strings.Fields("REPLCONF "+option)...)
	}
}

// newReplica returns a connection that has announced some options. A few have the modes of other clients too.
func (e *episode) newReplica(n trace.Role, options ...string) client {
	c := e.visitor(n)
	if e.Chance(replicaModeChance) {
		e.open(c)
	}
	e.announce(c, slices.Concat(options, some(e, pick(e, rareOptionShares...), rareOptions))...)
	return c
}

// offset returns an argument that stands for master_repl_offset in the last reply to INFO, plus distance.
func offset(distance int) string {
	return trace.Info.Of(fmt.Sprintf("master_repl_offset%+d", distance))
}

// learnOffset reads the id and the offset to which the next steps refer.
func (e *episode) learnOffset(n trace.Role) { e.ask(n, "INFO", "replication") }

// psync asks to go on from the end of the backlog, or from outside it. An offset within it could be in the middle of a command.
func (e *episode) psync(c client) {
	e.learnOffset(c.node)
	e.add(c, trace.Do, "PSYNC", trace.Info.Of("master_replid"), pick(e, offset(1), offset(1), offset(1), offset(1<<40), "0"))
}

// showsReplica requires evidence that the node lists a connection as a replica.
func (e *episode) showsReplica(c client) { e.reaches(c.node, atOnce, `flags=\w*[SC]`, listing(c)...) }

// mayStopReading mutes a connection before its next stage, or leaves it as it is.
func (e *episode) mayStopReading(c client) {
	if e.Chance(earlyMuteChance) {
		e.add(c, trace.Mute)
	}
}

// stretchSnapshot may make a snapshot slow to write, or too large for a socket. A replica can then act, or stop reading, in the middle of it.
func (e *episode) stretchSnapshot(n trace.Role) (release func()) {
	switch pick(e, "", "slow", "slow", "large") {
	case "slow":
		return e.saveSlowly(n)
	case "large":
		e.set(n, "rdbcompression", "no")
		return e.overfill()
	}
	return func() {}
}

// overfill writes more than a socket holds: about 400 KiB in virtual time, and 4 MiB in real time. The function that it returns deletes the keys.
func (e *episode) overfill() (remove func()) {
	const size = 500000
	keys, writer, del := 10, client{e.serving, "writer"}, []string{"DEL"}
	if e.Virtual {
		keys = 2
	}
	for i := range keys {
		del = append(del, trace.HotTag+"unsent"+strconv.Itoa(i))
		e.add(writer, trace.Do, "SET", del[i+1], trace.Bytes.Of(size))
	}
	return func() { e.add(client{e.serving, "writer"}, trace.Do, del...) }
}

// scriptReplica attaches one or two replicas to a node, which may be a replica itself. The second may share the snapshot of the first.
func (e *episode) scriptReplica() {
	n := pick(e, e.serving, e.someNode())
	defer e.stretchSnapshot(n)()
	var replicas []client
	for range pick(e, 1, 1, 2) {
		c := e.newReplica(n, some(e, pick(e, usualOptionShares...), usualOptions)...)
		e.mayStopReading(c)
		if request := pick(e, "SYNC", "PSYNC ? -1", "PSYNC ? -1", ""); request != "" {
			e.add(c, trace.Do, strings.Fields(request)...)
		} else {
			e.psync(c)
		}
		e.showsReplica(c)
		replicas = append(replicas, c)
		e.traffic(pick(e, batchesBetween...))
	}
	e.misbehave(replicas...)
}

// syncOnTwoChannels asks for the commands on one connection, and for the snapshot on another. Between the two requests, either may be late or gone.
func (e *episode) syncOnTwoChannels() {
	n := pick(e, e.serving, e.someNode())
	isValkey := sets(e.Target, valkeyChannel)
	directive, capability := redisChannel, "capa rdb-channel-repl"
	if isValkey {
		directive, capability = valkeyChannel, "capa dual-channel"
	}
	e.set(n, directive, "yes")
	e.set(n, "repl-diskless-sync", "yes")
	defer e.stretchSnapshot(n)()
	main := e.newReplica(n, append(some(e, usualOptionChance, usualOptions), capability)...)
	e.add(main, trace.Do, "PSYNC", "?", "-1")
	snapshot := e.newReplica(n, append(some(e, usualOptionChance, usualOptions), "rdb-only 1", "rdb-channel 1")...)
	if !isValkey {
		e.announce(snapshot, "main-ch-client-id "+trace.ClientID.Of(main.name))
		e.betweenChannels(main)
	}
	e.mayStopReading(snapshot)
	e.learnOffset(n)
	e.add(snapshot, trace.Do, pick(e, []string{"SYNC"}, []string{"PSYNC", "?", "-1"})...)
	e.showsReplica(snapshot)
	if isValkey {
		e.announce(main, "set-rdb-client-id "+trace.ClientID.Of(snapshot.name))
		e.betweenChannels(snapshot)
		e.psync(main)
	}
	e.misbehave(main, snapshot)
}

// betweenChannels adds what happens while the node waits for a replica's other channel.
func (e *episode) betweenChannels(first client) {
	for range pick(e, 0, 0, 1, 3) {
		e.disturb(first)
	}
}

// misbehave lets scripted replicas and the operator act, before and after the other clients do.
func (e *episode) misbehave(replicas ...client) {
	disturb := func() {
		for range pick(e, disturbanceCounts...) {
			e.disturb(pick(e, replicas...))
		}
	}
	disturb()
	e.meanwhile(replicas[0].node)
	disturb()
	for _, c := range replicas {
		if !e.Chance(stayingReplicaChance) {
			e.disconnect(c)
		}
	}
}

// disturb adds one thing that a scripted replica does, or that is done to its node. Most commands make the node drop the replica, so they are rare.
func (e *episode) disturb(c client) {
	pick(e,
		e.acknowledge, e.acknowledge, e.acknowledge, e.administer, e.administer, e.administer, e.sendAsReplica, e.disconnect,
		func(c client) { e.add(c, trace.Mute) },
		func(c client) { e.add(c, trace.Unmute) },
		func(client) { e.sleep(idleTimes...) },
		func(client) { e.outwait() },
		func(client) { e.traffic(pick(e, batchesMeanwhile...)) },
	)(c)
}

// outwait lets the node's timer of one second run, where waiting costs little and no outer event holds a state.
func (e *episode) outwait() {
	if e.Virtual && len(e.underway) == 1 {
		e.sleep(longWaits...)
	}
}

// acknowledge sends an offset that is right, behind, ahead, or none at all.
func (e *episode) acknowledge(c client) {
	offsets := []string{offset(0), offset(0), offset(-1), offset(1), offset(1 << 20), "0", "-1", "9223372036854775807", "x"}
	e.learnOffset(c.node)
	ack := []string{"REPLCONF", "ACK", pick(e, offsets...)}
	if e.either() {
		ack = append(ack, "FACK", pick(e, offsets...))
	}
	e.add(c, trace.Do, ack...)
}

// sendAsReplica sends a command of the episode, or a part of the handshake out of turn.
func (e *episode) sendAsReplica(c client) {
	if e.either() {
		e.add(c, trace.Do, e.command()...)
		return
	}
	option := "REPLCONF " + pick(e, slices.Concat(usualOptions, rareOptions)...)
	e.add(c, trace.Do, strings.Fields(pick(e, option, option, "REPLCONF GETACK *", "SYNC", "PSYNC ? -1", "PING"))...)
}

// administer sends a command that reads or changes what a node keeps for its replicas.
func (e *episode) administer(c client) {
	if e.either() {
		setting := strings.Fields(pick(e,
			"repl-diskless-sync no", "repl-diskless-sync yes", redisChannel+" no", valkeyChannel+" no", "repl-backlog-size 16384", "repl-timeout 1"))
		if sets(e.Target, setting[0]) {
			e.set(c.node, setting[0], setting[1])
			return
		}
	}
	commands := []string{
		"BGSAVE", "BGSAVE CANCEL", "BGREWRITEAOF", "CLIENT KILL TYPE replica", "CLIENT KILL ID " + trace.ClientID.Of(c.name), "CLIENT PAUSE 20 WRITE",
		"CLIENT LIST", "ROLE", "MEMORY STATS", "WAIT 2 20", "WAITAOF 0 1 20",
	}
	if !e.keepsWrites {
		commands = append(commands, "FLUSHALL")
	}
	if command := strings.Fields(pick(e, commands...)); e.knows(command) {
		e.add(e.visitor(c.node), trace.Do, command...)
	}
}

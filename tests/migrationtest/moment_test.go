//go:build slow

package migrationtest

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/node/asm"
)

// moment is a state of a migration in which it can be held.
type moment struct {
	name         string
	source, dest string // the states of the two sides, "": any
	gates        []gate
	set          [2][]string // a command for the source and one for the destination that hold it there, and
	unset        [2][]string // those that end that
	logged       string      // by the destination, where it does not answer in this state
	large        bool        // much is written that the destination does not get
	let          bool        // the migration resumes just before the kill
}

// Gates are placed before these commands.
var (
	auth        = "*3\r\n$4\r\nAUTH\r\n"
	conf        = "*5\r\n$7\r\nCLUSTER\r\n$9\r\nSYNCSLOTS\r\n$4\r\nCONF\r\n$7\r\nNODE-ID\r\n"
	ack         = "*5\r\n$7\r\nCLUSTER\r\n$9\r\nSYNCSLOTS\r\n$3\r\nACK\r\n"
	snapshotEOF = "*3\r\n$7\r\nCLUSTER\r\n$9\r\nSYNCSLOTS\r\n$12\r\nSNAPSHOT-EOF\r\n"
	streamEOF   = "*3\r\n$7\r\nCLUSTER\r\n$9\r\nSYNCSLOTS\r\n$10\r\nSTREAM-EOF\r\n"
)

func config(name, value string) []string { return []string{"CONFIG", "SET", name, value} }

func failPoint(channel, state string) []string {
	return []string{"DEBUG", "ASM-FAILPOINT", channel, state}
}

// moments lists the states in which both servers can be held. The others pass within one turn of the event loop; "takeover" and
// "completed" kill a side in or near those.
var moments = []moment{
	{name: "auth-reply", dest: "auth-reply", gates: []gate{{toSource: true, before: auth}}},
	{name: "handshake-reply", dest: "handshake-reply", gates: []gate{{toSource: true, before: conf}}},
	{name: "send-syncslots", dest: "send-syncslots", set: [2][]string{failPoint("migrate-main-channel", "none")}, unset: [2][]string{failPoint("", "")}},
	{name: "wait-rdbchannel", source: "wait-rdbchannel", dest: "syncslots-reply", gates: []gate{{before: "+RDBCHANNELSYNCSLOTS"}}},
	{name: "init-rdbchannel", source: "wait-rdbchannel", dest: "init-rdbchannel", gates: []gate{{channel: asm.Snapshot, toSource: true, before: auth}}},
	{name: "rdbchannel-reply", source: "send-stream", dest: "init-rdbchannel", gates: []gate{{channel: asm.Snapshot, before: "+SLOTSSNAPSHOT"}}},
	{
		name: "send-bulk-and-stream", source: "send-bulk-and-stream", dest: "accumulate-buffer",
		set: [2][]string{config("rdb-key-save-delay", "200000")}, unset: [2][]string{config("rdb-key-save-delay", "0")},
	},
	{name: "accumulate-buffer", source: "send-stream", dest: "accumulate-buffer", gates: []gate{{channel: asm.Snapshot, before: snapshotEOF}}},
	{
		name: "streaming-buffer", logged: "Starting to stream accumulated buffer",
		set: [2][]string{1: config("key-load-delay", "3000000")}, unset: [2][]string{1: config("key-load-delay", "0")},
	},
	{name: "wait-stream-eof", source: "send-stream", dest: "wait-stream-eof", gates: []gate{{toSource: true, before: ack}}},
	{
		name: "handoff", source: "handoff", dest: "wait-stream-eof", large: true,
		gates: []gate{{before: "*3\r\n$3\r\nSET\r\n"}, {toSource: true, before: ack}},
		set:   [2][]string{config("cluster-slot-migration-handoff-max-lag-bytes", "1gb")}, unset: [2][]string{config("cluster-slot-migration-handoff-max-lag-bytes", "1mb")},
	},
	{name: "stream-eof", source: "stream-eof", dest: "wait-stream-eof", gates: []gate{{before: streamEOF}}},
	{name: "takeover", source: "stream-eof", dest: "wait-stream-eof", gates: []gate{{before: streamEOF}}, let: true},
	{name: "completed", dest: "completed"},
}

// enter begins to import slots 0 to 99 and returns when the migration is at the moment.
func (m *moment) enter(p *killPair, from, to int) {
	source, dest := p.nodes[from], p.nodes[to]
	var gates []*gate
	for _, g := range m.gates {
		gates = append(gates, &g)
	}
	p.gateways[from].set(gates...)
	for i, s := range []*server{source, dest} {
		if m.set[i] != nil {
			s.ask(m.set[i]...)
		}
	}
	mark := len(dest.Log())
	id := dest.text("CLUSTER", "MIGRATION", "IMPORT", "0", "99")
	status := "CLUSTER MIGRATION STATUS ID " + id
	if m.large { // the stream waits at the first gate, and the second keeps the source from the hand-off until it is full
		dest.until(status, `"wait-stream-eof"`)
		for range 300 { // more than the sockets and the relay hold
			source.ask("SET", tags[0]+"large", strings.Repeat("x", 100_000))
		}
		gates[1].open()
	}
	if m.logged != "" {
		dest.untilLogged(mark, m.logged)
	}
	if m.source != "" {
		source.until(status, fmt.Sprintf("%q", m.source))
	}
	if m.dest != "" {
		dest.until(status, fmt.Sprintf("%q", m.dest))
	}
	if m.let {
		p.gateways[from].set()
		for range p.rand.IntN(30) { // the migration advances by a random number of turns of the event loop
			dest.ask("PING")
		}
	}
}

// leave lets the migration go on, or what is left of it.
func (m *moment) leave(p *killPair, from, to int) {
	p.gateways[from].set()
	for i, s := range []*server{p.nodes[from], p.nodes[to]} {
		if m.unset[i] != nil {
			s.ask(m.unset[i]...)
		}
	}
}

// owners are the nodes that own slots, by slot, as this one sees it.
func (s *server) owners() (list [16384]string) {
	s.t.Helper()
	for _, r := range s.ask("CLUSTER", "SLOTS").Elems {
		for i := r.Elems[0].Int; i <= r.Elems[1].Int; i++ {
			list[i] = string(r.Elems[2].Elems[2].Str)
		}
	}
	return list
}

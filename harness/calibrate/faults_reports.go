package calibrate

// reports are a second set of mistakes, taken from changelogs and reports of other servers without a look at the cases. The comment above a
// fault names the report.
var reports = []Fault{
	// dragonflydb/dragonfly#2726
	{"bus-port-is-the-port", "CLUSTER NODES gives the port for clients as the bus port.", "E001", S2, []Edit{{
		"node/nodesconf/write.go", `append(b, '@'), int64(n.CPort), 10)`, `append(b, '@'), int64(n.Port), 10)`,
	}}},
	// redis/redis#12411
	{"comma-without-host-name", "CLUSTER NODES has the comma of a host name where there is none.", "E001", S1, []Edit{{
		"node/nodesconf/write.go", `if n.Hostname != "" || form.Saved {`, `if true {`,
	}}},
	// dragonflydb/dragonfly#1298
	{"replicas-list-slots", "CLUSTER NODES gives a replica the slots of its master.", "E001", S1, []Edit{{
		"node/cluster/save.go", "\t\t\tline.ConfigEpoch = p.master.configEpoch\n", "\t\t\tline.ConfigEpoch, line.Slots = p.master.configEpoch, p.master.slots\n",
	}}},
	// redis/redis#10745
	{"announced-ports-wait-for-a-restart", "CONFIG SET of an announced port changes what others are told, not what the node says of itself.", "E001", S1, []Edit{{
		"node/cluster/settings.go", "\tn.myself.port, n.myself.tlsPort, n.myself.cport = s.announced()\n", "",
	}}},
	// dragonflydb/dragonfly#1258
	{"known-nodes-without-myself", "CLUSTER INFO does not count the node itself among those that are known.", "E001", S1, []Edit{{
		"node/cluster/save.go", `"cluster_known_nodes", uint64(len(n.peers)))`, `"cluster_known_nodes", uint64(len(n.peers)-1))`,
	}}},
	// valkey-io/valkey#1563
	{"publish-is-not-counted", "CLUSTER INFO does not count the messages of PUBLISH that were sent.", "E017", S1, []Edit{{
		"node/cluster/ping.go", "\tn.stats.Sent[t]++\n", "\tif t != bus.TypePublish {\n\t\tn.stats.Sent[t]++\n\t}\n",
	}}},
	// valkey-io/valkey#445
	{"setslot-takes-a-timeout", "SETSLOT takes the option TIMEOUT of another server.", "E022", S1, []Edit{{
		commandsFile, "table.IsOption(c.argv[3], \"node\") && n == 5:", "table.IsOption(c.argv[3], \"node\") && (n == 5 || n == 7 && table.IsOption(c.argv[5], \"timeout\")):",
	}, {
		commandsFile, "\tif len(c.argv) == 5 {\n\t\tr.Node", "\tif len(c.argv) >= 5 {\n\t\tr.Node",
	}}},

	// microsoft/garnet#395
	{"open-brace-begins-a-tag", "A brace that is never closed begins a hash tag.", "E002", S2, []Edit{{
		"slot/slot.go", "\tif end <= 0 {\n", "\tif end < 0 {\n\t\treturn tag\n\t}\n\tif end == 0 {\n",
	}}},

	// redis/redis#13342
	{"ask-is-asking", "ASK is told as ASKING.", "E003", S2, []Edit{{
		routeFile, `append(b, "ASK "...)`, `append(b, "ASKING "...)`,
	}}},

	// redis/redis#3513
	{"scripts-are-writes", "After READONLY a replica sends scripts to its master, whatever they do.", "E004", S1, []Edit{{
		queryFile, `ReadOnly: c.has(readOnly),`, `ReadOnly: c.has(readOnly) && !cmd.Has(table.SkipMonitor),`,
	}}},

	// dragonflydb/dragonfly#4569
	{"moved-items-wake-nobody", "An element that RPOPLPUSH or LMOVE brings wakes nobody.", "E005", S1, []Edit{{
		"node/command/blocking.go", "\te.signal(to, dst)\n", "",
	}}},
	// dragonflydb/dragonfly#3334
	{"waiting-client-is-told-no-slot", "A client whose wait ends with MOVED is not told where to.", "E005", S2, []Edit{{
		blockFile, `c.err(r.Error())`, `c.err(r.Error()[:5])`,
	}}},

	// redis/redis#10798
	{"replica-loads-its-masters-epoch", "A replica that starts takes its master's config epoch for its own.", "E006", S2, []Edit{{
		"node/cluster/load.go", `if !(p.isReplica() && p.master != nil) {`, `if true {`,
	}}},

	// redis/redis#12824
	{"lone-master-sees-no-failure", "The only master of a cluster suspects its replicas and never finds them failed.", "E016", S1, []Edit{{
		tickFile, "if n.myself.isMaster() && n.size == 1 {", "if false {",
	}}},
	// valkey-io/valkey#1061
	{"last-suspicion-is-a-failure", "A master whose own suspicion makes the majority does not wait for the next gossip.", "E016", S1, []Edit{{
		tickFile, "if n.myself.isMaster() && n.size == 1 {", "if n.myself.isMaster() {",
	}}},
	// valkey-io/valkey#634
	{"reports-of-slotless-masters", "The failure report of a master without slots does not count.", "E016", S1, []Edit{{
		gossipFile, `if sender != nil && sender.isMaster() {`, `if sender != nil && sender.isMaster() && sender.numSlots > 0 {`,
	}}},

	// redis/redis#10239
	{"lost-election-takes-its-epoch-back", "A replica that lost an election takes back the current epoch.", "E010", S2, []Edit{{
		electionFile, "\tv.count, v.sent, v.rank = 0, false, n.rank()\n", "\tif v.sent {\n\t\tn.currentEpoch--\n\t}\n\tv.count, v.sent, v.rank = 0, false, n.rank()\n",
	}}},
	// valkey-io/valkey#762
	{"equal-siblings-go-by-id", "Of siblings with as much data those with a smaller id rank before this replica.", "E010", S1, []Edit{{
		electionFile, `p.replOffset > n.report.ReplOffset {`, `(p.replOffset > n.report.ReplOffset || p.replOffset == n.report.ReplOffset && string(p.id[:]) < string(n.myself.id[:])) {`,
	}}},

	// redis/redis#14637
	{"adjacent-ranges-stay-apart", "CLUSTER MIGRATION does not join ranges that touch.", "E011", S1, []Edit{{
		commandsFile, `r.Start == last.End+1 {`, `false {`,
	}}},

	// redis/redis#10683
	{"shards-give-slots-as-text", "CLUSTER SHARDS gives slots as texts, not as numbers.", "E013", S1, []Edit{{
		viewFile, "\t\t\tc.int(b)\n", "\t\t\tc.text(itoa(int(b)))\n",
	}}},
	// valkey-io/valkey#784
	{"shard-of-a-failed-master-is-empty", "CLUSTER SHARDS gives no slots for a shard whose master has failed.", "E013", S2, []Edit{{
		"node/cluster/view.go", `v.Master, v.Slots = index[m], *m.owned()`, `v.Master, v.Slots = index[m], *p.owned()`,
	}}},

	// valkey-io/valkey#1251
	{"handshake-has-no-end", "A handshake that nobody answers goes on for ever.", "E020", S1, []Edit{{
		tickFile, `if p.inHandshake() && n.now-p.created > handshakeTimeout {`, `if false && n.now > handshakeTimeout {`,
	}}},

	// redis/redis#10792
	{"shard-message-is-a-message", "A message of SPUBLISH comes as message, not as smessage.", "E017", S1, []Edit{{
		"node/command/pubsub.go", `send(to, "smessage", "")`, `send(to, "message", "")`,
	}}},
	// redis/redis#10895
	{"client-list-without-shard-channels", "CLIENT LIST counts no shard channels.", "E017", S1, []Edit{{
		"node/command/clientcmd.go", `len(c.patterns), len(c.shards), multi`, `len(c.patterns), 0, multi`,
	}}},
	// redis/redis#15094
	{"gone-subscribers-stay", "A client that has gone stays subscribed to its shard channels.", "E017", S1, []Edit{{
		"node/command/pubsub.go", `range []*space{channelSpace, patternSpace, shardSpace} {`, `range []*space{channelSpace, patternSpace} {`,
	}}},

	// redis/redis#15472
	{"grandmaster-is-not-followed", "A replica whose master has become a replica itself stays with it.", "E018", S2, []Edit{{
		claimFile, `case n.myself.master != nil && n.myself.master.master != nil && n.myself.master.master != n.myself:`, `case false:`,
	}}},

	// valkey-io/valkey#723
	{"nested-multi-aborts", "MULTI inside a transaction makes EXEC fail.", "E024", S1, []Edit{{
		multiFile, "\t\t\t\tc.err(\"ERR MULTI calls can not be nested\")\n", "\t\t\t\tc.err(\"ERR MULTI calls can not be nested\")\n\t\t\t\tc.flagTransaction()\n",
	}}},

	// redis/redis#151
	{"migrate-is-no-change", "EXEC runs although MIGRATE has taken a watched key away.", "E024", S2, []Edit{{
		"node/command/migrate.go", "\t\t\te.deleted(names[i])\n", "\t\t\te.dirtied(1)\n\t\t\te.event(genericEvents, \"del\", names[i])\n",
	}}},
}

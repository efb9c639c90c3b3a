package calibrate

// servers are mistakes that other servers and clients had, or old versions of Redis. The comment above a fault names the report.
var servers = []Fault{
	// apache/kvrocks-controller#207
	{"last-slot-is-out-of-range", "CLUSTER commands refuse slot 16383.", "E001", S1, []Edit{{
		commandsFile, `n >= slot.Count {`, `n >= slot.Count-1 {`,
	}}},
	// microsoft/garnet#350
	{"migrate-is-a-copy", "MIGRATE leaves keys where they were.", "E025", S2, []Edit{{
		"node/command/migrate.go", "\t\t\te.DB.Delete(names[i])\n", "",
	}}},
	// redis/redis#3911
	{"getkeys-ignores-its-count", "GETKEYSINSLOT lists all keys of the slot, whatever the count.", "E001", S1, []Edit{{
		viewFile, `if limit <= int64(n) {`, `if limit < 0 {`,
	}}},

	// dragonflydb/dragonfly#4598
	{"exec-spans-slots", "EXEC runs commands whose keys are in several slots.", "E024", S2, []Edit{{
		routeFile, `if q.Nested && slot.Of(key) != s {`, `if q.Nested && q.ReadOnly && slot.Of(key) != s {`,
	}}},

	// apache/kvrocks#1922
	{"moved-begins-with-err", "MOVED has the error code ERR before it.", "E003", S2, []Edit{{
		routeFile, `append(b, "MOVED "...)`, `append(b, "ERR MOVED "...)`,
	}}},
	// apache/kvrocks#1235
	{"tryagain-has-no-code", "TRYAGAIN is an error text without its code.", "E003", S2, []Edit{{
		routeFile, `"TRYAGAIN Multiple keys`, `"Multiple keys`,
	}}},
	// dragonflydb/dragonfly#4764
	{"announced-port-is-not-told", "Other nodes are told the port on which a node listens, not the one that it announces.", "E015", S2, []Edit{{
		"node/cluster/config.go", "\tif s.AnnouncePort != 0 {\n\t\ttcp = s.AnnouncePort\n\t}\n", "",
	}}},
	// redis/lettuce#2290
	{"unknown-endpoint-is-named", "With the endpoint type unknown-endpoint MOVED names an address.", "E003", S1, []Edit{{
		routeFile, "\t\treturn p.hostname\n\t}\n\treturn \"\"", "\t\treturn p.hostname\n\t}\n\treturn p.ip",
	}}},
	// whatyouhide/redix#328
	{"unknown-endpoint-is-empty", "With the endpoint type unknown-endpoint CLUSTER SLOTS gives an empty text, not NULL.", "E013", S1, []Edit{{
		viewFile, "case cluster.EndpointUnknown:\n\t\tc.null()", "case cluster.EndpointUnknown:\n\t\tc.text(\"\")",
	}}},

	// redis/redis#3203
	{"asking-waits-for-a-key", "ASKING counts until a command with keys comes.", "E004", S2, []Edit{{
		processFile, `if c.cmd != cmdAsking && !c.has(inMulti) {`, `if c.cmd != cmdAsking && !c.has(inMulti) && c.cmd != nil && c.cmd.HasKeys() {`,
	}}},
	// microsoft/garnet#1080
	{"readonly-is-a-switch", "A second READONLY takes the first one back.", "E004", S1, []Edit{{
		commandsFile, `c.flags |= readOnly; c.ok()`, `c.flags ^= readOnly; c.ok()`,
	}}},

	// redis/redis#2379
	{"readers-of-a-replica-wait-for-ever", "A client that waits on a replica stays when its master loses the slot.", "E005", S2, []Edit{{
		blockFile, `case len(b.keys) > 0:`, `case len(b.keys) > 0 && !e.Cluster.Replica():`,
	}}},
	// valkey-io/valkey#2734
	{"waiting-client-is-told-twice", "A client that waits for a key is told twice that its slot has moved.", "E005", S2, []Edit{{
		blockFile, `c.err(r.Error())`, `c.err(r.Error()); c.err(r.Error())`,
	}}},
	// redis/redis#9283
	{"second-wait-is-longer", "A client that has to wait again waits its whole timeout anew.", "E005", S1, []Edit{{
		blockFile, `c.blocked.until = b.until`, `_ = b.until`,
	}}},

	// redis/redis#2889
	{"restart-makes-another-node", "A node that starts again does not read nodes.conf.", "E006", S2, []Edit{{
		"node/cluster/node.go", `if cfg.Saved != nil {`, `if cfg.Saved != nil && cfg.Saved == nil {`,
	}}},
	// redis/redis#13468
	{"replica-has-its-own-shard", "A replica that starts takes the shard id of its own line, not its master's.", "E006", S1, []Edit{{
		loadFile, "\t\tp.shardID = master.shardID\n", "",
	}}},

	// redis/redis#12336
	{"imported-slot-has-no-new-epoch", "A master that ends an import keeps its config epoch.", "E022", S2, []Edit{{
		slotsFile, `if n.bumpEpoch() {`, `if false {`,
	}}},

	// valkey-io/valkey#2301
	{"old-master-keeps-its-slots", "The slots of a master that says it is a replica stay with it.", "E008", S2, []Edit{{
		recvFile, `moved := n.moveSlots(sender, master)`, `moved := 0`,
	}}},
	// redis/redis#6755
	{"loser-of-all-slots-stays", "A master that lost its last slot does not follow the winner.", "E008", S2, []Edit{{
		claimFile, `case wonOurs > 0 && current.numSlots == 0 &&`, `case wonOurs > 0 && current.numSlots < 0 &&`,
	}}},
	// redis/redis#12203
	{"one-node-is-no-cluster", "A single node that owns all slots is down.", "E008", S1, []Edit{{
		stateFile, `if reachable < n.quorum() {`, `if reachable < max(n.quorum(), 2) {`,
	}}},
	// redis/redis#3774
	{"replica-waits-to-be-up", "A replica that starts waits as a master does before it says that the cluster is up.", "E008", S1, []Edit{{
		stateFile, `if n.myself.isMaster() && n.state == bus.StateFail && n.now-n.firstUpdate`, `if n.state == bus.StateFail && n.now-n.firstUpdate`,
	}}},

	// redis/redis#12701
	{"forgotten-twice-crashes", "A node crashes when it is told to forget one that it has forgotten before.", "E022", S2, []Edit{{
		forgetFile, "\t\t\tn.blacklist[i].expire = expire\n\t\t\treturn", "\t\t\tpanic(\"forgotten already\")",
	}}},
	// redis/redis#1410
	{"forget-an-unknown-node", "FORGET of a node that is forgotten already is an error.", "E022", S1, []Edit{{
		forgetFile, `if strings.EqualFold(string(f.id[:]), r.Node) {`, `if string(f.id[:]) == "" {`,
	}}},

	// valkey-io/valkey#885
	{"rank-by-its-own-words", "A replica ranks itself by the offset that it last told, not by the one it has.", "E010", S1, []Edit{{
		electionFile, `p.replOffset > n.report.ReplOffset`, `p.replOffset > n.myself.replOffset`,
	}}},
	// valkey-io/valkey#1009
	{"all-replicas-ask-at-once", "Replicas ask for votes without the fixed part of the delay.", "E010", S1, []Edit{{
		electionFile, `v.time = n.now + electionDelay + Time`, `v.time = n.now + Time`,
	}}},
	// redis/redis#5232
	{"suspicion-is-enough", "A replica asks for votes as soon as it suspects its master.", "E010", S2, []Edit{{
		electionFile, `(!me.master.failed() && !manual)`, `(!me.master.flags.Any(flagsFailing) && !manual)`,
	}}},
	// redis/redis#2989
	{"failed-masters-do-not-count", "Masters that have failed do not count for the majority.", "E008", S2, []Edit{{
		stateFile, `if p.isMaster() && p.numSlots > 0 {`, `if p.isMaster() && p.numSlots > 0 && !p.failed() {`,
	}}},

	// apache/kvrocks#3386
	{"fail-stands-before-the-role", "CLUSTER NODES names the flag fail before master or slave.", "E001", S1, []Edit{{
		"node/nodesconf/write.go", "\tstart := len(b)\n\tfor _, f := range FlagNames {",
		"\tstart := len(b)\n\tif flags.Any(bus.FlagFail) {\n\t\tb = append(b, \"fail\"...)\n\t\tflags &^= bus.FlagFail\n\t}\n\tfor _, f := range FlagNames {",
	}}},
	// valkey-io/valkey#2012
	{"fail-keeps-the-suspicion", "A node that is told of a failure keeps its own suspicion beside it.", "E016", S1, []Edit{{
		failureFile, "\tn.setFlags(p, bus.FlagFail, bus.FlagPFail)\n\tp.failTime = n.now\n\tn.later(todoSave | todoUpdateState)", "\tn.setFlags(p, bus.FlagFail, 0)\n\tp.failTime = n.now\n\tn.later(todoSave | todoUpdateState)",
	}}},
	// redis/ioredis#1025
	{"slots-of-failed-masters-are-hidden", "CLUSTER SLOTS leaves out ranges whose master has failed.", "E013", S1, []Edit{{
		"node/cluster/view.go", "\t\tif owner != nil {", "\t\tif owner != nil && !owner.failed() {",
	}}},
	// dragonflydb/dragonfly#7771
	{"nodes-name-the-bus-port", "CLUSTER NODES gives the bus port as the port for clients.", "E001", S2, []Edit{{
		"node/nodesconf/write.go", "\tif form.TLS {\n\t\tport = n.TLSPort\n\t}\n\tb = strconv", "\tif !form.Saved {\n\t\tport = n.CPort\n\t}\n\tb = strconv",
	}}},

	// valkey-io/valkey#1307
	{"meet-is-not-answered", "Who is met does not make itself known in turn.", "E015", S2, []Edit{{
		"node/cluster/handshake.go", "\tn.addPeer(p)\n\tn.later(todoSave)\n\treturn true", "\tn.later(todoSave)\n\treturn true",
	}}},
	// redis/redis#14137
	{"address-is-cut", "Gossip gives the last character of an address away.", "E015", S2, []Edit{{
		"node/cluster/ping.go", `IP:           bus.IPFrom(p.ip),`, `IP:           bus.IPFrom(p.ip[:max(len(p.ip)-1, 0)]),`,
	}}},

	// microsoft/garnet#1928
	{"publish-needs-all-links", "PUBLISH reaches no node while one is not connected.", "E017", S2, []Edit{{
		"node/cluster/publish.go", "\tif !r.Shard {\n", "\tif !r.Shard {\n\t\tfor _, p := range n.peers {\n\t\t\tif p != n.myself && p.out == nil {\n\t\t\t\treturn\n\t\t\t}\n\t\t}\n",
	}}},
	// dragonflydb/dragonfly#4517
	{"subscribers-stay-when-the-slot-moves", "Subscribers of a shard channel are not told that its slot has moved.", "E017", S2, []Edit{{
		slotsFile, "\tn.changed.Add(s)\n\tn.anyChanged, n.lastChanged = true, s\n", "",
	}}},
	// redis/redis#12558
	{"subscribers-stay-with-another-master", "Subscribers on a replica that gets another master are not told.", "E017", S2, []Edit{{
		"node/cluster/replicate.go", "\tn.changed, n.anyChanged, n.lastChanged = others, true, slot.Count-1\n", "\t_ = others\n",
	}}},

	// redis/redis#2924
	{"promoted-master-gets-no-replica", "No replica moves to a master that was a replica before.", "E018", S1, []Edit{{
		slotsFile, `if p.numSlots == 1 && n.mastersHaveReplicas() {`, `if false {`,
	}}},
	// valkey-io/valkey-operator#222
	{"replicas-move-although-forbidden", "cluster-allow-replica-migration no does not keep replicas from moving.", "E018", S1, []Edit{{
		tickFile, ` && n.set.AllowReplicaMigration {`, ` {`,
	}}},

	// Snapchat/KeyDB#573
	{"force-does-nothing", "CLUSTER FAILOVER FORCE answers OK and does nothing.", "E019", S2, []Edit{{
		manualFile, "\t\tn.logf(LevelNotice, \"Forced failover user request accepted.\")\n\t\tn.manual.canStart = true", "\t\tn.logf(LevelNotice, \"Forced failover user request accepted.\")",
	}}},
	// valkey-io/valkey#1305
	{"manual-failover-is-not-marked", "The request for votes of a manual failover does not say that it is one.", "E019", S2, []Edit{{
		electionFile, `force = bus.MFlagForceAck`, `force = 0`,
	}}},
	// valkey-io/valkey#1274
	{"manual-failover-waits-its-turn", "A manual failover waits for the delay of an ordinary election.", "E019", S1, []Edit{{
		electionFile, `v.time, v.rank = n.now, 0`, `v.rank = 0`,
	}}},
	// microsoft/garnet#149
	{"siblings-stay-behind", "Replicas of a master that was replaced do not follow the new one.", "E010", S2, []Edit{{
		claimFile, `case n.myself.master != nil && n.myself.master.master != nil &&`, `case false && n.myself.master.master != nil &&`,
	}, {
		claimFile, `case n.slots[s] == current:`, `case n.slots[s] == current && n.myself.isMaster():`,
	}}},

	// spring-projects/spring-data-redis#555
	{"restore-never-replaces", "RESTORE with REPLACE refuses a key that is there.", "E025", S1, []Edit{{
		"node/command/dump.go", `if old != nil && !opt.replace {`, `if old != nil {`,
	}}},
	// redis/redis#128
	{"migrate-loses-the-expiry", "MIGRATE sends keys without their time to live.", "E025", S2, []Edit{{
		"node/command/migrate.go", `if o.Expire() != 0 {`, `if false {`,
	}}},
	// Snapchat/KeyDB#585
	{"synced-keys-are-in-no-slot", "COUNTKEYSINSLOT of a replica is 0 after it has received its master's data.", "E026", S1, []Edit{{
		viewFile, `case !e.accessible(uint16(n)):`, `case !e.accessible(uint16(n)), e.Cluster.Replica():`,
	}}},
}

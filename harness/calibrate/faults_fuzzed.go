package calibrate

// commandKeys is where process.go has the keys that a command is routed by.
const commandKeys = `keys = c.keyBuf`

// fuzzed are faults that the fuzzers must find too: fuzz/packets those of the core, fuzz/commands those that a client can see.
var fuzzed = []Fault{
	{"current-epoch-is-not-learned", "A node does not learn the current epoch of others.", "E007", S2, []Edit{{
		recvFile, "\tn.currentEpoch = max(n.currentEpoch, pkt.CurrentEpoch)\n", "",
	}}},
	{"config-epoch-is-not-learned", "A node does not learn the config epoch of others.", "E007", S2, []Edit{{
		recvFile, `if pkt.ConfigEpoch > sender.configEpoch {`, `if false {`,
	}}},
	{"no-failover-is-not-learned", "A node does not learn that a replica may not fail over.", "E015", S1, []Edit{{
		recvFile, "\t\tn.setFlags(sender, pkt.Flags&bus.FlagNoFailover, bus.FlagNoFailover)\n", "",
	}}},
	{"pong-clears-nothing", "A PONG does not end the wait for it, nor a suspicion.", "E020", S2, []Edit{{
		recvFile, "\tp.pongReceived = n.now\n", "\treturn\n",
	}}},
	{"update-is-ignored", "UPDATE has no effect.", "E008", S2, []Edit{{
		claimFile, `if p == nil || p.configEpoch >= body.ConfigEpoch {`, `if true {`,
	}}},
	{"older-claim-wins", "A claim of an older config epoch takes slots from their owner.", "E008", S2, []Edit{
		{claimFile, `(!n.unclaimed(s) && n.slots[s].configEpoch >= epoch)`, `false`},
		{claimFile, `if s.Len() <= len(n.peers) {`, `if true {`},
	}},
	{"stale-claim-is-not-answered", "Who claims slots with an old config epoch is not told who has them.", "E008", S2, []Edit{{
		claimFile, "if l == nil {\n\t\treturn\n\t}\n\tn.update", "if true {\n\t\treturn\n\t}\n\tn.update",
	}}},
	{"strangers-introduce-nodes", "Nodes that an unknown sender speaks of become known.", "E015", S2, []Edit{{
		gossipFile, "if sender != nil {\n\t\t\t\tn.learnPeer(g)", "if true {\n\t\t\t\tn.learnPeer(g)",
	}}},
	{"replicas-report-failures", "The failure report of a replica counts.", "E016", S2, []Edit{{
		gossipFile, `sender != nil && sender.isMaster()`, `sender != nil`,
	}}},
	{"nodes-without-address-are-learned", "A node of which no address is known becomes known by gossip.", "E015", S1, []Edit{{
		gossipFile, `if g.Flags.Any(bus.FlagNoAddr) || n.blacklisted(g.ID)`, `if n.blacklisted(g.ID)`,
	}}},
	{"gossip-brings-the-forgotten-back", "A forgotten node is learned again from the next gossip.", "E022", S2, []Edit{{
		gossipFile, ` || n.blacklisted(g.ID) ||`, ` ||`,
	}}},
	{"stranger-reports-a-failure", "FAIL of an unknown sender counts.", "E016", S2, []Edit{
		{failureFile, `if sender == nil {`, `if false {`},
		{failureFile, "\tn.logf(LevelNotice, \"FAIL message received from %s about %s\", sender.name(), p.name())\n", ""},
	}},
	{"shard-id-is-too-long", "The extension with the shard id has eight bytes too many.", "E015", S1, []Edit{{
		"node/cluster/ext.go", "\t\texts = append(exts, bus.Extension{",
		"\t\tif t == bus.ExtShardID {\n\t\t\tn.extBytes = append(n.extBytes, make([]byte, bus.ExtAlign)...)\n\t\t}\n\t\texts = append(exts, bus.Extension{",
	}}},
	{"shard-id-is-ignored", "A node does not learn the shard ids of others.", "E015", S1, []Edit{{
		"node/cluster/ext.go", "\tif shardID.IsZero() {", "\tif sender != nil {\n\t\treturn\n\t}\n\tif shardID.IsZero() {",
	}}},
	{"address-stays", "A node that has moved keeps its old address.", "E015", S2, []Edit{{
		"node/cluster/handshake.go", `if l == p.out {`, `if true {`,
	}}},
	{"votes-in-an-old-epoch", "A master votes for a request of an earlier epoch.", "E010", S2, []Edit{{
		voteFile, `case pkt.CurrentEpoch < n.currentEpoch:`, `case false:`,
	}}},
	{"others-forget-alone", "That another node was told to forget one has no effect here.", "E015", S1, []Edit{{
		forgetFile, "\tif p == sender {", "\tif sender != nil {\n\t\treturn\n\t}\n\tif p == sender {",
	}}},

	{"incr-has-no-key", "INCR runs wherever it is sent.", "E002", S2, []Edit{{
		processFile, commandKeys, commandKeys + "\n\t\t\tif cmd.Name == \"incr\" {\n\t\t\t\tkeys = nil\n\t\t\t}",
	}}},
	{"eval-has-no-keys", "EVAL runs wherever it is sent.", "E024", S2, []Edit{{
		processFile, commandKeys, commandKeys + "\n\t\t\tif cmd.Name == \"eval\" {\n\t\t\t\tkeys = nil\n\t\t\t}",
	}}},
	{"rename-has-one-key", "Only the first key of RENAME is looked at.", "E002", S2, []Edit{{
		processFile, commandKeys, commandKeys + "\n\t\t\tif cmd.Name == \"rename\" {\n\t\t\t\tkeys = keys[:1]\n\t\t\t}",
	}}},
	{"destination-is-no-key", "The destination of ZUNIONSTORE is not looked at.", "E002", S2, []Edit{{
		processFile, commandKeys, commandKeys + "\n\t\t\tif cmd.Name == \"zunionstore\" && len(keys) > 1 {\n\t\t\t\tkeys = keys[1:]\n\t\t\t}",
	}}},
	{"first-key-decides", "Only the first key of a command is looked at.", "E002", S2, []Edit{{
		routeFile, `first := q.Keys[0]`, "first := q.Keys[0]\n\tq.Keys = q.Keys[:1]",
	}}},
	{"uncovered-slot-is-served", "Keys in a slot of nobody are served.", "E002", S2, []Edit{{
		routeFile, "return Route{Kind: RouteUnbound, Slot: -1}\n\t}\n\tmigrating", "return Route{Slot: -1}\n\t}\n\tmigrating",
	}}},
	{"ask-for-what-is-here", "A slot that migrates answers ASK for keys that are still here.", "E002", S2, []Edit{{
		routeFile, `if q.Present != nil && q.Present(key) {`, `if !migrating && q.Present != nil && q.Present(key) {`,
	}}},
	{"no-ask", "A slot that migrates serves keys that are not here.", "E002", S2, []Edit{{
		routeFile, `return n.redirect(RouteAsk, s, n.migrating[s], q.TLS)`, `return serve`,
	}}},
	{"no-tryagain", "Commands of which some keys are elsewhere are served.", "E002", S2, []Edit{
		{routeFile, "if present > 0 {\n\t\t\treturn Route{Kind: RouteTryAgain, Slot: int(s)}", "if present > 0 {\n\t\t\treturn serve"},
		{routeFile, `if distinct && absent > 0 {`, `if false {`},
	}},
	{"redirect-names-the-next-slot", "MOVED and ASK name the slot behind the right one.", "E003", S2, []Edit{{
		routeFile, `Route{Kind: kind, Slot: int(s),`, `Route{Kind: kind, Slot: int(s) + 1,`,
	}}},
	{"asking-does-nothing", "ASKING has no effect.", "E004", S2, []Edit{{
		queryFile, `c.has(asking) || cmd.Has(table.Asking)`, `cmd.Has(table.Asking)`,
	}}},
	{"readonly-does-nothing", "READONLY has no effect.", "E004", S1, []Edit{{
		queryFile, `ReadOnly: c.has(readOnly)`, `ReadOnly: false`,
	}}},
	{"replicas-serve-reads", "A replica serves reads without READONLY.", "E004", S2, []Edit{{
		queryFile, `ReadOnly: c.has(readOnly)`, `ReadOnly: true`,
	}}},
	{"get-takes-more", "GET ignores further arguments.", "E024", S1, []Edit{{
		processFile, `if !cmd.ArityOK(len(argv)) {`, `if !cmd.ArityOK(len(argv)) && cmd.Name != "get" {`,
	}}},
	{"getkeys-forgets-one", "COMMAND GETKEYS leaves out the last of several keys.", "E002", S1, []Edit{{
		"node/command/commandcmd.go", "\tc.array(len(keys))\n\tfor _, k := range keys {\n\t\tif withFlags {",
		"\tkeys = keys[:max(1, len(keys)-1)]\n\tc.array(len(keys))\n\tfor _, k := range keys {\n\t\tif withFlags {",
	}}},
	{"watch-does-nothing", "EXEC runs although a watched key has changed.", "E024", S2, []Edit{{
		multiFile, `case c.has(dirtyCAS):`, `case false:`,
	}}},
	{"discard-keeps-the-queue", "What was queued before DISCARD runs with the next EXEC.", "E024", S2, []Edit{{
		multiFile, "\t\t\te.discardTransaction(c)\n\t\t\tc.ok()", "\t\t\tc.flags &^= inMulti | dirtyExec\n\t\t\tc.ok()",
	}}},
	{"stable-does-nothing", "SETSLOT STABLE answers OK and leaves the slot open.", "E022", S2, []Edit{{
		slotsFile, "case SetSlotStable:\n\t\tn.setImporting(s, nil)\n\t\tn.setMigrating(s, nil)", "case SetSlotStable:",
	}}},
	{"countkeys-counts-to-two", "COUNTKEYSINSLOT counts at most two keys.", "E001", S1, []Edit{{
		viewFile, `c.int(int64(e.DB.CountInSlot(uint16(n))))`, `c.int(int64(min(2, e.DB.CountInSlot(uint16(n)))))`,
	}}},
	{"getdel-keeps", "GETDEL does not delete.", "E026", S2, []Edit{{
		"node/command/strings.go", `if e.replyString(c, c.argv[1]) && e.DB.Delete(c.argv[1]) {`, `if e.replyString(c, c.argv[1]) && false {`,
	}}},
}

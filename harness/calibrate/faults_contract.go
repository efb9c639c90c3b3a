package calibrate

// contracted are mistakes about what the rows and anchors of the contract say, point by point.
var contracted = []Fault{
	{"addslots-takes-what-it-can", "ADDSLOTS that names a busy slot takes those before it.", "E022", S2, []Edit{{
		slotsFile, "\t\tif a := n.choose(&chosen, s, s, del); a.Err() {\n", "\t\tif a := n.choose(&chosen, s, s, del); a.Err() {\n\t\t\tn.assign(&chosen, del)\n",
	}}},
	{"delslots-of-nobody", "DELSLOTS answers OK for a slot that has no owner.", "E022", S1, []Edit{{
		slotsFile, "case del && !owned:\n\t\t\treturn refuse(\"Slot %d is already unassigned\", s)", "case del && !owned:",
	}}},
	{"foreign-keys-are-counted", "COUNTKEYSINSLOT and GETKEYSINSLOT look at slots that this node does not serve.", "E001", S1, []Edit{{
		viewFile, `return e.Cluster.Owns(s) || e.Cluster.Importing(s)`, `return true || e.Cluster.Owns(s)`,
	}}},
	{"replicas-of-any-node", "CLUSTER REPLICAS takes a replica for a master without any.", "E001", S1, []Edit{{
		viewFile, `case v.Nodes[i].Replica():`, `case false:`,
	}}},
	{"shard-id-is-the-id", "CLUSTER MYSHARDID gives the id of the node.", "E001", S1, []Edit{{
		viewFile, `id := e.Cluster.ShardID()`, `id := e.Cluster.ID()`,
	}}},
	{"bumpepoch-says-the-same", "BUMPEPOCH says BUMPED where it changed nothing.", "E022", S1, []Edit{{
		epochFile, `word := "STILL"`, `word := "BUMPED"`,
	}}},
	{"suspected-slots-are-ok", "CLUSTER INFO counts slots of suspected masters as ok.", "E008", S1, []Edit{{
		"node/cluster/save.go", `uint64(assigned-pfail-fail)`, `uint64(assigned-fail)`,
	}}},
	{"subcommands-take-more", "CLUSTER subcommands ignore arguments that are too many.", "E001", S1, []Edit{{
		processFile, `if !cmd.ArityOK(len(argv)) {`, `if !cmd.ArityOK(len(argv)) && (cmd.Parent == nil || cmd.Parent.Name != "cluster" || len(argv) < 3) {`,
	}}},

	{"values-are-keys", "The values of MSET are taken for keys.", "E002", S2, []Edit{{
		"node/command/table/keyspec.go", "for p := first; p <= last; p += step {", "for p := first; p <= last; p++ {",
	}}},
	{"number-of-keys-is-one-less", "The last key of commands that count theirs is not looked at.", "E002", S2, []Edit{{
		"node/command/table/keyspec.go", `last = first + (int(n)-1)*step`, `last = first + max(int(n)-2, 0)*step`,
	}}},
	{"shard-channels-are-no-keys", "SPUBLISH and SSUBSCRIBE work on any node.", "E017", S2, []Edit{{
		"node/command/table/keyspec.go", "\tfor i := c.channels.Start; i < stop; i++ {", "\tfor i := stop; i < stop; i++ {",
	}}},
	{"watch-is-not-routed", "WATCH takes keys of other nodes.", "E024", S2, []Edit{{
		processFile, commandKeys, commandKeys + "\n\t\t\tif cmd == cmdWatch {\n\t\t\t\tkeys = nil\n\t\t\t}",
	}}},

	{"same-key-twice-is-two", "A command that names one missing key twice is told TRYAGAIN.", "E002", S1, []Edit{{
		routeFile, `distinct = distinct || !bytes.Equal(first, key)`, `distinct = true`,
	}}},
	{"migrate-is-redirected", "MIGRATE is sent away from a slot that migrates.", "E025", S2, []Edit{{
		routeFile, `if (migrating || importing) && q.Migrate {`, `if importing && q.Migrate {`,
	}}},
	{"reads-stop-when-down", "cluster-allow-reads-when-down has no effect.", "E002", S1, []Edit{{
		routeFile, `case !n.set.AllowReadsWhenDown:`, `case true:`,
	}}},
	{"shard-channels-stop-when-down", "cluster-allow-pubsubshard-when-down has no effect.", "E017", S1, []Edit{{
		routeFile, `if !n.set.AllowPubSubShardWhenDown {`, `if true {`,
	}}},
	{"crossslot-after-down", "That keys are in several slots is told after that the cluster is down.", "E002", S1, []Edit{{
		routeFile, `if !q.Nested && spansSlots(q.Keys[1:], s) {`, `if !q.Nested && n.state == bus.StateOK && spansSlots(q.Keys[1:], s) {`,
	}}},
	{"asked-owner-answers-moved", "A node that imports a slot answers MOVED to ASKING.", "E004", S2, []Edit{{
		routeFile, `if importing && q.Asking {`, `if importing && q.Asking && distinct {`,
	}}},

	{"exec-ends-readonly", "READONLY ends with a transaction.", "E004", S1, []Edit{{
		multiFile, `c.flags &^= inMulti | dirtyCAS | dirtyExec`, `c.flags &^= inMulti | dirtyCAS | dirtyExec | readOnly`,
	}}},
	{"readonly-writes", "After READONLY a replica takes writes of its master's slots.", "E004", S2, []Edit{{
		routeFile, `(q.ReadOnly || q.ShardPubSub) && !q.Write &&`, `(q.ReadOnly || q.ShardPubSub) &&`,
	}}},

	{"reader-is-sent-away", "A client that waits on a replica after READONLY is told MOVED.", "E005", S1, []Edit{{
		routeFile, `if q.ReadOnly && !q.Write && n.myself.isReplica() && n.myself.master == owner {`, `if false {`,
	}}},
	{"waiters-survive-a-new-role", "Clients go on waiting on a node that has become a replica.", "E005", S2, []Edit{{
		"node/command/follow.go", "\te.disconnectBlocked()\n", "",
	}}},
	{"one-push-wakes-one", "Elements that are pushed at once wake one client only.", "E005", S1, []Edit{{
		blockFile, "\t\t\t\te.again(c)\n\t\t\t}\n", "\t\t\t\te.again(c)\n\t\t\t\tbreak\n\t\t\t}\n",
	}}},

	{"importing-marks-are-not-loaded", "Slots that were imported are closed by a restart.", "E006", S2, []Edit{{
		loadFile, `n.setImporting(o.Slot, with)`, `_ = with`,
	}}},
	{"failure-ends-with-a-restart", "A node that starts counts an old failure from the beginning of time.", "E006", S1, []Edit{{
		loadFile, "\t\tp.failTime = n.now\n", "",
	}}},
	{"claimed-slots-are-not-saved", "Slots that a master takes at its start are not in nodes.conf.", "E006", S2, []Edit{{
		slotsFile, `if claimed {`, `if claimed && false {`,
	}}},
	{"names-are-not-loaded", "The host names of others are lost by a restart.", "E006", S1, []Edit{{
		loadFile, `p.hostname, p.nodename = line.Hostname, line.Nodename`, `p.nodename = line.Nodename`,
	}}},

	{"takeover-epoch-is-not-told", "A new config epoch is told with the next ping only.", "E021", S1, []Edit{{
		epochFile, `n.later(todoSave | todoSync | todoBroadcastPong)`, `n.later(todoSave | todoSync)`,
	}}},

	{"minority-goes-on", "A master that reaches no majority goes on.", "E008", S2, []Edit{{
		stateFile, `if reachable < n.quorum() {`, `if reachable < 1 {`,
	}}},
	{"suspects-are-reachable", "Suspected masters count as reachable.", "E008", S2, []Edit{{
		stateFile, `if !p.flags.Any(flagsFailing) {`, `if !p.failed() {`,
	}}},
	{"failed-masters-cover", "The slots of a failed master count as served.", "E008", S2, []Edit{{
		stateFile, "\t\tif !p.failed() {\n\t\t\towned", "\t\tif p != nil {\n\t\t\towned",
	}}},
	{"lost-slots-keep-their-keys", "A master keeps its keys in a slot that it lost to a newer claim.", "E008", S2, []Edit{{
		claimFile, `case !lost.Empty():`, `case false:`,
	}}},
	{"import-does-not-protect", "A claim of others takes a slot that is being imported.", "E008", S2, []Edit{{
		claimFile, `if n.Importing(s) || `, `if `,
	}}},

	{"one-bad-id-is-skipped", "Of gossip with an impossible id the rest is read.", "E009", S1, []Edit{{
		gossipFile, `bad > 0 {`, `bad > len(body.Gossip) {`,
	}}},
	{"bad-frame-is-skipped", "The link stays open after a frame that cannot be one.", "E009", S2, []Edit{{
		recvFile, "\t\tn.closeLink(l)\n\t\treturn\n\t}\n\tif len(frame)", "\t\treturn\n\t}\n\tif len(frame)",
	}}},
	{"bad-packet-closes-the-link", "A packet that is to be ignored closes the link.", "E009", S1, []Edit{{
		recvFile, "\t\tn.ignore(l, frame, verdict.Rule)\n\t\treturn\n\t}\n\tpkt, err", "\t\tn.closeLink(l)\n\t\treturn\n\t}\n\tpkt, err",
	}}},

	{"barred-siblings-rank", "Siblings that may not fail over rank before this replica.", "E010", S1, []Edit{{
		electionFile, `!p.flags.Any(bus.FlagNoFailover) && `, ``,
	}}},
	{"winner-keeps-its-epoch", "The winner of an election keeps its old config epoch.", "E010", S2, []Edit{{
		electionFile, "\t\t\tme.configEpoch = v.epoch\n", "",
	}}},
	{"winner-is-silent", "The winner of an election tells nobody before its next ping.", "E010", S1, []Edit{{
		electionFile, "\tn.saveNow()\n\tn.later(todoBroadcastPong)\n", "\tn.saveNow()\n",
	}}},
	{"slotless-masters-vote", "A master without slots votes.", "E010", S2, []Edit{{
		voteFile, `if n.myself.isReplica() || n.myself.numSlots == 0 {`, `if n.myself.isReplica() {`,
	}}},

	{"slots-without-ip", "With host names as endpoints CLUSTER SLOTS does not give the IP.", "E013", S1, []Edit{{
		viewFile, `withIP := v.Endpoint != cluster.EndpointIP`, `withIP := v.Endpoint == cluster.EndpointUnknown`,
	}}},
	{"loading-is-online", "CLUSTER SHARDS calls a replica without data online.", "E013", S1, []Edit{{
		viewFile, `health = "loading"`, `health = "online"`,
	}}},
	{"shards-by-master-only", "CLUSTER SHARDS leaves out nodes that have failed.", "E013", S1, []Edit{{
		"node/cluster/view.go", "\tfor _, p := range sh.members {\n", "\tfor _, p := range sh.members {\n\t\tif p.failed() {\n\t\t\tcontinue\n\t\t}\n",
	}}},

	{"cluster-port-is-ignored", "The bus listens 10000 above the port, whatever cluster-port says.", "E014", S1, []Edit{{
		"node/server/listen.go", `if busPort == 0 {`, `if true {`,
	}}},
	{"no-bind-is-fine", "A node without an address to listen on starts.", "E014", S1, []Edit{{
		"node/server/listen.go", `case len(bindAddresses(s.cfg.Text("bind"))) == 0:`, `case false:`,
	}}},

	{"own-address-is-not-learned", "A node does not learn its address from MEET.", "E015", S1, []Edit{{
		"node/cluster/handshake.go", `if l.local != n.myself.ip {`, `if false {`,
	}}},
	{"human-name-is-not-sent", "The extension with the human node name is missing.", "E015", S1, []Edit{{
		"node/cluster/ext.go", "\ttext(bus.ExtNodename, n.myself.nodename)\n", "",
	}}},
	{"largest-secret-wins", "Nodes agree on the largest secret, not on the smallest.", "E015", S2, []Edit{{
		"node/cluster/ext.go", `bytes.Compare(n.secret[:], secret[:]) > 0`, `bytes.Compare(n.secret[:], secret[:]) < 0`,
	}}},
	{"gossip-about-oneself", "Gossip names the node that it is sent to.", "E015", S1, []Edit{{
		"node/cluster/ping.go", `case p == n.myself || p == l.peer || p.timedOut():`, `case p == n.myself || p.timedOut():`,
	}}},

	{"recovery-does-not-count", "A master that takes back its failure report is not heard.", "E016", S2, []Edit{{
		gossipFile, `} else if n.delFailReport(p, sender) {`, `} else if false {`,
	}}},
	{"replicas-count-themselves", "A replica counts its own suspicion for the majority.", "E016", S1, []Edit{{
		failureFile, "\tif n.myself.isMaster() {\n\t\tfailures++", "\tif n.myself != nil {\n\t\tfailures++",
	}}},

	{"message-goes-on", "A message from the bus is sent on to all nodes.", "E017", S2, []Edit{{
		"node/cluster/publish.go", "\tn.dropChannels()\n", "\tif !shard {\n\t\tn.broadcast(bus.TypePublish, n.build(bus.TypePublish, body))\n\t}\n\tn.dropChannels()\n",
	}}},
	{"shard-message-stays", "SPUBLISH is not sent to replicas.", "E017", S2, []Edit{{
		"node/cluster/publish.go", "\t\tfor _, p := range sh.members {\n", "\t\tfor _, p := range sh.members {\n\t\t\tif p.isReplica() {\n\t\t\t\tcontinue\n\t\t\t}\n",
	}}},

	{"failing-replicas-can-be-spared", "Suspected replicas count for the migration barrier.", "E018", S1, []Edit{{
		migrationFile, "\t\tif !r.flags.Any(flagsFailing) {\n\t\t\tspare++", "\t\tif !r.failed() {\n\t\t\tspare++",
	}}},
	{"replicas-move-when-down", "A replica moves to an orphaned master while the cluster is down.", "E018", S1, []Edit{{
		migrationFile, `if n.state != bus.StateOK || mine == nil {`, `if mine == nil {`,
	}}},

	{"failover-while-the-master-is-down", "CLUSTER FAILOVER is accepted although the master has failed.", "E019", S1, []Edit{{
		manualFile, `case r.Option == FailoverDefault && (master.failed() || master.out == nil):`, `case false:`,
	}}},
	{"writes-stay-paused", "After a manual failover that was given up the master stays paused.", "E019", S2, []Edit{{
		manualFile, "\t\tn.ready.Data = append(n.ready.Data, ResumeWrites{})\n", "",
	}}},
	{"pause-is-not-marked", "A paused master does not say so in its packets.", "E019", S2, []Edit{{
		"node/cluster/ping.go", `h.MFlags[0] |= bus.MFlagPaused`, `h.MFlags[0] |= 0`,
	}}},

	{"full-queues-are-kept", "cluster-link-sendbuf-limit has no effect.", "E020", S1, []Edit{{
		"node/cluster/link.go", `if l == nil || limit == 0 || `, `if l != nil || limit == 0 || `,
	}}},
	{"first-ping-does-not-count", "The wait for a PONG begins anew with each link.", "E020", S2, []Edit{{
		"node/cluster/link.go", `if pending != 0 {`, `if false {`,
	}}},
	{"silent-nodes-are-not-chosen", "Every second a node is pinged by chance, not the most silent of five.", "E020", S1, []Edit{{
		tickFile, `if oldest == nil || oldest.pongReceived > p.pongReceived {`, `if oldest == nil {`,
	}}},

	{"state-waits-for-the-next-turn", "The state of the cluster is computed with the next tick, not at the end of the turn.", "E021", S1, []Edit{{
		"node/cluster/node.go", `if t&todoUpdateState != 0 {`, `if false {`,
	}}},
	{"told-before-it-is-saved", "Packets are sent before nodes.conf is written.", "E021", S2, []Edit{{
		"node/server/ready.go", "\t\tif rd.Persist != nil {\n", "\t\ts.sendFrames(rd.Send)\n\t\trd.Send = nil\n\t\tif rd.Persist != nil {\n",
	}}},
	{"failover-waits-for-a-tick", "A vote that makes the majority counts with the next tick.", "E021", S1, []Edit{{
		"node/cluster/node.go", `} else if t&todoFailover != 0 {`, `} else if false {`,
	}}},

	{"reset-with-keys", "CLUSTER RESET works on a master that has keys.", "E022", S2, []Edit{{
		"node/cluster/reset.go", `if n.myself.isMaster() && r.Keys != 0 {`, `if false {`,
	}}},
	{"soft-reset-is-hard", "CLUSTER RESET SOFT makes a new id.", "E022", S2, []Edit{{
		"node/cluster/reset.go", `if r.Hard {`, `if true {`,
	}}},
	{"replicate-with-keys", "A master with keys becomes a replica.", "E022", S2, []Edit{{
		"node/cluster/replicate.go", `(n.myself.numSlots != 0 || r.Keys != 0)`, `n.myself.numSlots != 0`,
	}}},
	{"slot-is-given-away-with-keys", "SETSLOT NODE gives away a slot that has keys here.", "E022", S2, []Edit{{
		slotsFile, `if wasMine && p != n.myself && r.Keys != 0 {`, `if false {`,
	}}},
	{"foreign-slots-migrate", "SETSLOT MIGRATING takes a slot of another node.", "E022", S2, []Edit{{
		slotsFile, "if n.slots[s] != n.myself {\n\t\t\treturn refuse(\"I'm not the owner", "if false {\n\t\t\treturn refuse(\"I'm not the owner",
	}}},
	{"flushslots-with-keys", "FLUSHSLOTS works on a node that has keys.", "E022", S2, []Edit{{
		slotsFile, `if r.Keys != 0 {`, `if false {`,
	}}},
	{"meet-twice-is-two", "A second MEET of the same address begins a second handshake.", "E022", S1, []Edit{{
		"node/cluster/handshake.go", `if p.inHandshake() && strings.EqualFold(p.ip, ip)`, `if false && strings.EqualFold(p.ip, ip)`,
	}}},

	{"promoted-replica-stays-one", "A replica that takes over goes on reading from its old master.", "E023", S2, []Edit{{
		electionFile, "\tn.unfollow()\n\tn.moveSlots", "\tn.moveSlots",
	}}},
	{"failover-in-cluster-mode", "FAILOVER answers OK in cluster mode.", "E023", S1, []Edit{{
		"node/command/replcmd.go", `c.err("ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.")`, `c.ok()`,
	}}},
	{"replicaof-in-cluster-mode", "REPLICAOF answers OK in cluster mode.", "E023", S1, []Edit{{
		"node/command/servercmd.go", `"replicaof":   func(_ *Engine, c *Client) { c.err("ERR REPLICAOF not allowed in cluster mode.") },`,
		`"replicaof":   func(_ *Engine, c *Client) { c.ok() },`,
	}}},

	{"select-another-database", "SELECT 1 answers OK.", "E024", S1, []Edit{{
		"node/command/connection.go", `case n != 0:`, `case n < 0:`,
	}}},
	{"blocks-in-a-transaction", "A blocking command inside a transaction blocks.", "E024", S2, []Edit{{
		multiFile, "\tc.flags |= denyBlocking\n", "",
	}}},
	{"redirect-does-not-abort", "EXEC runs a transaction of which a command was redirected.", "E024", S2, []Edit{{
		processFile, "\t\t\t\tc.flagTransaction()\n\t\t\t}\n\t\t\te.count(cmd).rejected++", "\t\t\t}\n\t\t\te.count(cmd).rejected++",
	}}},

	{"damaged-dump-is-restored", "RESTORE does not look at the checksum.", "E025", S2, []Edit{{
		"node/command/dump.go", `if !rdb.DumpOK(c.argv[3]) && !(e.debugging.anySum && rdb.DumpReadable(c.argv[3])) {`, `if len(c.argv[3]) < 10 {`,
	}}},
	{"absolute-expiry-is-relative", "RESTORE ignores ABSTTL.", "E025", S2, []Edit{{
		"node/command/dump.go", `if ttl > 0 && !opt.absolute {`, `if ttl > 0 {`,
	}}},
	{"migrate-copy-moves", "MIGRATE with COPY deletes the key here.", "E025", S2, []Edit{{
		"node/command/migrate.go", `} else if !m.copy {`, `} else {`,
	}}},

	{"replica-expires-keys", "A replica deletes keys that have expired by itself.", "E026", S2, []Edit{{
		"node/store/store.go", "\tif !db.KeepExpired {\n\t\tdb.remove(o)", "\tif true {\n\t\tdb.remove(o)",
	}}},
	{"replicas-take-writes", "replica-read-only has no effect.", "E026", S2, []Edit{{
		processFile, `case e.following() != nil && e.Config.Bool("replica-read-only"):`, `case false:`,
	}}},
	{"transactions-are-replicated-in-parts", "Replicas get the commands of a transaction one by one.", "E026", S1, []Edit{{
		"node/command/propagate.go", `if j.commands > 1 && !apart {`, `if j.commands > 1 && apart {`,
	}}},
	{"expiry-is-not-replicated", "That a key has expired is not told to replicas.", "E026", S2, []Edit{{
		"node/command/change.go", "\te.also(e.deletion(\"lazyfree-lazy-expire\"), key)\n", "",
	}}},
}

package calibrate

// holdout are model-written mistakes, chosen without sight of the cases to estimate what the cases miss.
var holdout = []Fault{
	{"slot-argument-parsed-loosely", "A slot argument may have a plus sign or leading zeros.", "E001", S1, []Edit{{
		commandsFile, `n, ok := table.ParseInt(b)`,
		`if len(b) > 1 && (b[0] == '+' || b[0] == '0') { return slotArg(b[1:]) }; n, ok := table.ParseInt(b)`,
	}}},
	{"setslot-stable-takes-extra-words", "SETSLOT STABLE ignores further arguments.", "E022", S1, []Edit{{
		commandsFile, `"stable") && n == 4`, `"stable")`,
	}}},
	{"reset-option-case-sensitive", "CLUSTER RESET accepts SOFT only in capitals.", "E022", S1, []Edit{{
		commandsFile, `!table.IsOption(c.argv[2], "soft")`, `string(c.argv[2]) != "SOFT"`,
	}}},
	{"one-slot-range-refused", "ADDSLOTSRANGE and DELSLOTSRANGE refuse a range of one slot.", "E022", S1, []Edit{{
		slotsFile, `r.Start > r.End`, `r.Start >= r.End`,
	}}},
	{"countkeys-accepts-slot-past-end", "COUNTKEYSINSLOT answers zero for slot 16384 instead of an error.", "E001", S1, []Edit{{
		viewFile, `case n < 0 || n >= slot.Count:`, `case n == slot.Count: c.int(0); case n < 0 || n >= slot.Count:`,
	}}},
	{"sort-destination-not-routed", "The STORE destination of SORT does not count as a key.", "E002", S2, []Edit{{
		"node/command/table/getkeys.go", `keys = append(keys, Key{store, KeyOW | KeyUpdate})`, ``,
	}}},
	{"key-keyword-case-sensitive", "Key extraction finds keywords such as STREAMS only in capitals.", "E002", S1, []Edit{{
		"node/command/table/keyspec.go", `IsOption(argv[i], word)`, `string(argv[i]) == word`,
	}}},
	{"stream-ids-routed-as-keys", "The ids of XREAD are routed as if they were keys.", "E002", S1, []Edit{{
		"node/command/table/keyspec.go", `(argc-first)/s.Limit`, `(argc-first)`,
	}}},
	{"only-first-shard-channel-routed", "SSUBSCRIBE is routed by its first channel alone.", "E002", S2, []Edit{{
		"node/command/table/keyspec.go", `buf = append(buf, Key{Pos: i})`, `buf = append(buf, Key{Pos: i}); break`,
	}}},
	{"migrate-routed-by-empty-key", "MIGRATE with KEYS is routed by its empty key argument.", "E002", S1, []Edit{{
		"node/command/table/getkeys.go", `first, n = i+1, len(argv)-i-1`, ``,
	}}},
	{"tryagain-when-all-keys-left", "A command with several keys gets TRYAGAIN instead of ASK when all of them have migrated.", "E002", S1, []Edit{{
		routeFile, `if present > 0 {`, `if present > 0 || distinct {`,
	}}},
	{"redirects-missing-from-errorstats", "Redirects are not counted in INFO errorstats.", "E003", S1, []Edit{{
		processFile, "e.countError(c.Out[start:])\n\t\t\treturn", `_ = start; return`,
	}}},
	{"redirect-although-down", "A node that is down still answers MOVED for the slots of others.", "E002", S1, []Edit{{
		routeFile, "if n.state != bus.StateOK {\n\t\tswitch {", `if n.state != bus.StateOK && owner == n.myself { switch {`,
	}}},
	{"shard-channel-asked-away", "A shard channel in a migrating slot is treated as a missing key and gets ASK.", "E003", S1, []Edit{{
		routeFile, ` && (!q.ShardPubSub || i < q.ShardFrom)`, ``,
	}}},
	{"asking-survives-error", "ASKING stays in effect after a command that returns an error.", "E004", S2, []Edit{{
		processFile, `c.cmd != cmdAsking && !c.has(inMulti)`,
		`c.cmd != cmdAsking && !c.has(inMulti) && (len(c.Out) <= start || c.Out[start] != '-')`,
	}}},
	{"readonly-ignored-on-master", "READONLY has no effect if it is sent while the node is still a master.", "E004", S1, []Edit{{
		commandsFile, `func(_ *Engine, c *Client) { c.flags |= readOnly;`,
		`func(e *Engine, c *Client) { if e.Cluster.Replica() { c.flags |= readOnly };`,
	}}},
	{"asking-opens-any-slot", "After ASKING a node serves another node's slot that it is not importing.", "E004", S2, []Edit{{
		routeFile, `if importing && q.Asking {`, `if q.Asking {`,
	}}},
	{"script-loses-readonly", "Commands in a script do not inherit the caller's READONLY.", "E024", S1, []Edit{{
		"node/command/scriptrun.go", `c.flags&(readOnly|asking)`, `c.flags&asking`,
	}}},
	{"blocked-on-sorted-set-not-redirected", "A client blocked on a sorted set keeps waiting after its slot moves.", "E005", S1, []Edit{{
		blockFile, `if r.Kind != cluster.RouteServe {`, `if r.Kind != cluster.RouteServe && b.kind != store.SortedSet {`,
	}}},
	{"blocked-asked-away-early", "A blocked client gets ASK as soon as its slot starts migrating.", "E005", S1, []Edit{{
		routeFile, `case owner == n.myself || n.importing[s] != nil:`,
		`case n.migrating[s] != nil: return n.redirect(RouteAsk, s, n.migrating[s], q.TLS); case owner == n.myself || n.importing[s] != nil:`,
	}}},
	{"redirected-waiter-disconnected", "The connection of a blocked client is closed after its redirect.", "E005", S1, []Edit{{
		blockFile, `c.err(r.Error())`, `c.err(r.Error()); c.flags |= closing`,
	}}},
	{"blocked-slot-from-first-argument", "The slot of a blocked client is computed from the command's first argument.", "E005", S1, []Edit{{
		blockFile, `[]byte(b.keys[0])`, `b.argv[1]`,
	}}},
	{"reconcile-only-after-aof", "Slots and keys are reconciled at startup only when the append-only file is on.", "E006", S2, []Edit{{
		"node/server/load.go", `s.engine.Reconcile()`, `if s.cfg.Bool("appendonly") { s.engine.Reconcile() }`,
	}}},
	{"replica-lists-not-rebuilt", "Loading nodes.conf does not add replicas to their master's list.", "E006", S1, []Edit{{
		loadFile, `n.addReplica(master, p)`, ``,
	}}},
	{"handshake-nodes-saved", "Nodes in handshake are written to nodes.conf.", "E006", S1, []Edit{{
		"node/cluster/save.go", `if !p.inHandshake() {`, `if true {`,
	}}},
	{"current-epoch-rebuilt-from-nodes", "A restart derives the current epoch from the config epochs and ignores the saved value.", "E006", S2, []Edit{{
		loadFile, `= f.CurrentEpoch, f.VoteEpoch`, `= 0, f.VoteEpoch`,
	}}},
	{"collision-at-zero-ignored", "Masters that share config epoch zero do not resolve the collision.", "E007", S2, []Edit{{
		epochFile, `if sender.configEpoch != n.myself.configEpoch ||`,
		`if sender.configEpoch != n.myself.configEpoch || sender.configEpoch == 0 ||`,
	}}},
	{"peer-epoch-overwritten", "A stale packet lowers the config epoch recorded for its sender.", "E007", S2, []Edit{{
		recvFile, `pkt.ConfigEpoch > sender.configEpoch`, `pkt.ConfigEpoch != sender.configEpoch`,
	}}},
	{"bump-still-at-zero", "The config epoch is not bumped while all epochs are zero.", "E022", S1, []Edit{{
		epochFile, `n.myself.configEpoch != 0 && `, ``,
	}}},
	{"update-carries-current-epoch", "UPDATE carries the current epoch instead of the owner's config epoch.", "E008", S2, []Edit{{
		claimFile, `ConfigEpoch: p.configEpoch,`, `ConfigEpoch: n.currentEpoch,`,
	}}},
	{"stale-replica-gets-no-update", "A replica that announces stale slots is not sent an UPDATE.", "E008", S1, []Edit{{
		claimFile, `if n.slots[s].configEpoch > pkt.ConfigEpoch {`, `if sender.isMaster() && n.slots[s].configEpoch > pkt.ConfigEpoch {`,
	}}},
	{"replica-stays-with-emptied-master", "A replica does not follow the node that took its master's last slot.", "E008", S2, []Edit{{
		claimFile, `case wonOurs > 0 &&`, `case wonOurs > 0 && n.myself.isMaster() &&`,
	}}},
	{"unclaimed-slots-unassigned", "A slot is unassigned as soon as its owner stops claiming it.", "E008", S2, []Edit{{
		claimFile, `n.notClaiming = n.notClaiming.Union(&silent)`,
		`for s := range silent.All() { n.delSlot(s); n.later(todoSave | todoUpdateState) }`,
	}}},
	{"update-leaves-replica-role", "An UPDATE gives slots to a replica without marking it as a master.", "E008", S2, []Edit{{
		claimFile, `if p.isReplica() {`, `if p.isReplica() && p == n.myself {`,
	}}},
	{"bus-frames-capped", "A bus packet longer than 64 KiB closes the link.", "E009", S1, []Edit{{
		recvFile, `if verdict.Action == bus.CloseLink {`, `if verdict.Action == bus.CloseLink || len(frame) > 64<<10 {`,
	}}},
	{"partial-frame-tail-lost", "The start of a packet is lost when it arrives in the same read as the previous packet.", "E009", S1, []Edit{{
		"node/server/link.go", `r.end = copy(r.buf, r.buf[r.start:r.end])`, `r.end = 0`,
	}}},
	{"other-version-drops-link", "A packet of another protocol version closes the link.", "E009", S1, []Edit{{
		recvFile, `case r == bus.RuleVersion:`, `case r == bus.RuleVersion: n.closeLink(l)`,
	}}},
	{"future-pong-time-believed", "A pong time in gossip is adopted even if it lies far in the future.", "E015", S1, []Edit{{
		gossipFile, `pong <= n.now+gossipFuture && `, ``,
	}}},
	{"vote-spacing-per-replica", "The pause between votes applies to each replica instead of to their master.", "E010", S2, []Edit{{
		voteFile, `case n.now-master.votedTime <`, `case n.now-sender.votedTime <`,
	}, {
		voteFile, `master.votedTime = n.now`, `sender.votedTime = n.now`,
	}}},
	{"validity-factor-zero-is-strict", "A validity factor of zero does not turn off the check of the data's age.", "E010", S1, []Edit{{
		electionFile, `factor != 0 && `, ``,
	}}},
	{"rank-fixed-once-scheduled", "A scheduled election is not delayed when a sibling reports more data.", "E010", S1, []Edit{{
		electionFile, `if !v.sent && n.manual.end == 0 {`, `if false {`,
	}}},
	{"replica-header-has-own-epoch", "A replica's packets carry its own config epoch instead of its master's.", "E015", S2, []Edit{{
		"node/cluster/ping.go", `n.currentEpoch, master.configEpoch`, `n.currentEpoch, me.configEpoch`,
	}}},
	{"offset-not-sent-to-siblings", "A replica does not send its offset to its siblings when it schedules an election.", "E010", S1, []Edit{{
		electionFile, `n.broadcastPong(true)`, ``,
	}}},
	{"slot-snapshot-drops-string-ttl", "Strings lose their expiry in an atomic slot migration.", "E011", S2, []Edit{{
		"node/command/asmsend.go", `if o.Expire() != 0 {`, `if false {`,
	}}},
	{"writes-during-slot-snapshot-lost", "Writes made while the slot snapshot is being sent are not streamed.", "E011", S2, []Edit{{
		asmMigrate, `return t.State == SendSnapshotAndStream || `, `return `,
	}}},
	{"import-check-skips-range-end", "An import does not check the owner of the last slot of a longer range.", "E011", S1, []Edit{{
		asmFile, `s <= int(hi);`, `s == int(lo) || s < int(hi);`,
	}}},
	{"failed-handoff-keeps-pause", "Writes stay paused after a slot handoff fails.", "E011", S1, []Edit{{
		asmMigrate, `m.do(ResumeWrites{})`, ``,
	}}},
	{"setslot-during-atomic-migration", "SETSLOT is accepted for a slot in an atomic migration.", "E011", S2, []Edit{{
		"node/command/asmcmd.go", `case e.moves.Holds(uint16(s)):`, `case false:`,
	}}},
	{"refused-packet-drops-link", "Refusing an unsafe packet also closes its link.", "E012", S1, []Edit{{
		recvFile, `n.refuse(l, sender, pkt, found)`, `n.refuse(l, sender, pkt, found); n.closeLink(l)`,
	}}},
	{"refused-packet-raises-epoch", "The current epoch of a refused packet is adopted.", "E012", S2, []Edit{{
		"node/cluster/judge.go", `sender.dataReceived = n.now`,
		`sender.dataReceived = n.now; n.currentEpoch = max(n.currentEpoch, pkt.CurrentEpoch)`,
	}}},
	{"shards-omits-slotless", "CLUSTER SHARDS omits shards without slots.", "E013", S1, []Edit{{
		viewFile, `c.array(len(v.Shards))`,
		`v.Shards = slices.DeleteFunc(v.Shards, func(s cluster.ShardView) bool { return s.Slots.Empty() }); c.array(len(v.Shards))`,
	}}},
	{"slots-metadata-always-array", "The node metadata of CLUSTER SLOTS is an array in RESP3 too.", "E013", S1, []Edit{{
		viewFile, `c.mapOf(b2i(withIP) + b2i(withHost))`, `c.array(2 * (b2i(withIP) + b2i(withHost)))`,
	}}},
	{"slots-repeats-preferred-hostname", "CLUSTER SLOTS repeats the host name in the metadata when it is already the endpoint.", "E013", S1, []Edit{{
		viewFile, `v.Endpoint != cluster.EndpointHostname && `, ``,
	}}},
	{"shards-keeps-empty-shard", "CLUSTER SHARDS still lists a shard after its last node has left.", "E013", S1, []Edit{{
		"node/cluster/shard.go", `if len(sh.members) == 0 {`, `if false {`,
	}}},
	{"high-port-refused-despite-bus-port", "A client port above 55535 is refused even when cluster-port is set.", "E014", S1, []Edit{{
		"node/server/listen.go", `set.BusPort == 0 && port >`, `port >`,
	}}},
	{"meet-back-assumes-bus-offset", "The sender of a MEET is dialled at its client port plus 10000.", "E015", S1, []Edit{{
		"node/cluster/handshake.go", `p.cport = int(pkt.CPort)`, `p.cport = p.port + busPortIncrement`,
	}}},
	{"meet-overwrites-announced-ip", "A MEET replaces the node's own address even when cluster-announce-ip is set.", "E015", S1, []Edit{{
		"node/cluster/handshake.go", ` || n.set.AnnounceIP != ""`, ``,
	}}},
	{"failed-nodes-not-gossiped", "Nodes marked FAIL are left out of gossip.", "E015", S1, []Edit{{
		"node/cluster/ping.go", `p == l.peer || p.timedOut():`, `p == l.peer || p.flags.Any(flagsFailing):`,
	}}},
	{"gossip-moves-healthy-node", "Gossip changes the address of a node that is reachable.", "E015", S1, []Edit{{
		gossipFile, `!p.flags.Any(flagsFailing) || `, ``,
	}}},
	{"handshake-nodes-gossiped", "Nodes in handshake appear in gossip under their temporary ids.", "E015", S1, []Edit{{
		"node/cluster/ping.go", `case p.flags.Any(bus.FlagHandshake|bus.FlagNoAddr) ||`, `case p.flags.Any(bus.FlagNoAddr) ||`,
	}}},
	{"forgotten-extension-without-ban", "A node named in a forgotten-node extension is removed but not banned.", "E015", S1, []Edit{{
		forgetFile, `n.putBlacklist(id, expire)`, ``,
	}}},
	{"fail-from-replica-dropped", "A FAIL message counts only if a master sent it.", "E016", S1, []Edit{{
		failureFile, `if p == nil ||`, `if p == nil || !sender.isMaster() ||`,
	}}},
	{"gossiped-fail-is-no-report", "Only the PFAIL flag in gossip counts as a failure report.", "E016", S1, []Edit{{
		gossipFile, `failing := g.Flags.Any(flagsFailing)`, `failing := g.Flags.Any(bus.FlagPFail)`,
	}}},
	{"fail-about-myself-believed", "A node marks itself as failed when a FAIL message names it.", "E016", S2, []Edit{{
		failureFile, `bus.FlagFail|bus.FlagMyself`, `bus.FlagFail`,
	}}},
	{"fail-without-own-suspicion", "Enough reports mark a node as failed although this node still reaches it.", "E016", S2, []Edit{{
		failureFile, `!p.timedOut() || `, ``,
	}}},
	{"replica-publish-stays-local", "A message published on a replica is not sent over the bus.", "E017", S1, []Edit{{
		"node/cluster/publish.go", `body := &bus.Publish{`, `if n.myself.isReplica() { return }; body := &bus.Publish{`,
	}}},
	{"empty-bus-message-dropped", "An empty message from the bus is not delivered.", "E017", S1, []Edit{{
		"node/cluster/publish.go", `n.dropChannels()`, `if len(body.Message) == 0 { return }; n.dropChannels()`,
	}}},
	{"bus-message-needs-exact-subscriber", "A message from the bus is dropped when the node has only pattern subscribers.", "E017", S1, []Edit{{
		"node/command/effects.go", `e.deliver(op.Channel, op.Message, op.Shard)`,
		`if len(e.channels)+len(e.shards) > 0 { e.deliver(op.Channel, op.Message, op.Shard) }`,
	}}},
	{"spublish-only-to-own-replicas", "SPUBLISH goes only to the node's own replicas instead of the whole shard.", "E017", S1, []Edit{{
		"node/cluster/publish.go", `range sh.members`, `range n.myself.replicas`,
	}}},
	{"orphan-timer-never-reset", "The orphan timer keeps running when a master has a working replica again.", "E018", S1, []Edit{{
		migrationFile, `p.orphanedTime = 0`, ``,
	}}},
	{"migration-candidate-among-siblings", "A replica compares its id only with its siblings before it migrates.", "E018", S1, []Edit{{
		migrationFile, `if working == most {`, `if p == mine {`,
	}}},
	{"failed-replica-prevents-orphan", "A master whose replicas have all failed does not count as orphaned.", "E018", S1, []Edit{{
		tickFile, `if working == 0 &&`, `if len(p.replicas) == 0 &&`,
	}}},
	{"forced-failover-pauses-master", "CLUSTER FAILOVER FORCE also sends MFSTART to the master.", "E019", S1, []Edit{{
		manualFile, `"Forced failover user request accepted.")`,
		`"Forced failover user request accepted."); n.send(master.out, bus.TypeMFStart, n.build(bus.TypeMFStart, &n.empty))`,
	}}},
	{"demoted-master-stays-paused", "A master keeps writes paused after a manual failover has made it a replica.", "E019", S1, []Edit{{
		"node/cluster/replicate.go", `n.resetManualFailover()`, ``,
	}}},
	{"manual-failover-checks-data-age", "A manual failover does not start when the replica's data is too old.", "E019", S1, []Edit{{
		electionFile, `!manual && n.dataTooOld()`, `n.dataTooOld()`,
	}}},
	{"paused-master-pings-once", "A paused master does not keep pinging the replica that asked for the failover.", "E019", S1, []Edit{{
		tickFile, `n.manual.replica == p && p.out != nil`, `false`,
	}}},
	{"any-pong-clears-suspicion", "A PONG on an inbound link counts as the answer to a ping.", "E020", S1, []Edit{{
		recvFile, `if !l.inbound() && pkt.Type == bus.TypePong {`, `if l.peer != nil && pkt.Type == bus.TypePong {`,
	}}},
	{"failed-node-not-redialled", "A node marked FAIL is not dialled again.", "E020", S1, []Edit{{
		tickFile, `if p.out == nil {`, `if p.out == nil && !p.failed() {`,
	}}},
	{"bus-port-change-unnoticed", "A peer's address is not updated when only its bus port changes.", "E015", S1, []Edit{{
		"node/cluster/handshake.go", ` && p.cport == int(pkt.CPort)`, ``,
	}}},
	{"old-inbound-link-left-open", "A peer's old inbound link stays open when it connects again.", "E020", S1, []Edit{{
		"node/cluster/link.go", `n.closeLink(p.in)`, ``,
	}}},
	{"flushslots-leaves-state", "CLUSTER FLUSHSLOTS does not recompute the cluster state.", "E021", S1, []Edit{{
		slotsFile, "n.delSlots(n.myself)\n\tn.later(todoUpdateState | todoSave)", `n.delSlots(n.myself); n.later(todoSave)`,
	}}},
	{"replicate-not-broadcast", "CLUSTER REPLICATE does not announce the new role at once.", "E022", S1, []Edit{{
		"node/cluster/replicate.go", ` | todoBroadcastPong`, ``,
	}}},
	{"setslot-not-persisted", "CLUSTER SETSLOT does not save nodes.conf.", "E022", S2, []Edit{{
		slotsFile, `n.later(todoSave | todoUpdateState)`, `n.later(todoUpdateState)`,
	}}},
	{"hard-reset-keeps-shard", "CLUSTER RESET HARD keeps the shard id.", "E022", S1, []Edit{{
		"node/cluster/reset.go", `n.myself.id, n.myself.shardID = n.randomID(), n.randomID()`, `n.myself.id = n.randomID()`,
	}}},
	{"setslot-counts-all-keys", "SETSLOT NODE counts the keys of all slots before it gives one away.", "E022", S1, []Edit{{
		commandsFile, `e.DB.CountInSlot(uint16(r.Slot))`, `e.DB.Len()`,
	}}},
	{"delslots-only-own", "DELSLOTS answers OK but leaves the slots of other nodes assigned.", "E022", S1, []Edit{{
		slotsFile, "if del {\n\t\t\tn.delSlot(s)", `if del { if n.slots[s] == n.myself { n.delSlot(s) }`,
	}}},
	{"reset-replica-keeps-data", "CLUSTER RESET on a replica keeps its keys.", "E022", S2, []Edit{{
		"node/cluster/reset.go", `n.ready.Data = append(n.ready.Data, EmptyData{})`, ``,
	}}},
	{"exec-runs-during-pause", "A transaction with writes that was queued before a write pause runs during it.", "E024", S2, []Edit{{
		processFile, `if e.paused(mayReplicate) &&`, `if e.paused(mayReplicate && cmd != cmdExec) &&`,
	}}},
	{"keys-expire-during-failover", "Expired keys are deleted while the master is paused for a manual failover.", "E019", S2, []Edit{{
		"node/command/engine.go", ` || e.steady < e.pause.failover`, ``,
	}}},
	{"promotion-keeps-replication-id", "A promoted replica keeps its old master's replication id.", "E023", S2, []Edit{{
		"node/command/follow.go", `e.history.Lead(e.newID())`, ``,
	}}},
	{"transaction-keeps-write-flag", "A transaction inherits the write flag of earlier transactions on its connection.", "E024", S1, []Edit{{
		multiFile, `c.queueFlags, c.queueLacks = nil, 0, 0, 0`, `c.queueLacks = nil, 0, 0`,
	}}},
	{"cross-slot-script-flag-ignored", "The script flag allow-cross-slot-keys has no effect.", "E024", S1, []Edit{{
		"node/command/scriptrun.go", `s.shebang && !s.crossSlotOK`, `s.shebang`,
	}}},
	{"queued-commands-not-routed", "Commands in a transaction are routed only at EXEC.", "E024", S1, []Edit{{
		processFile, `r.Kind != cluster.RouteServe && !e.standalone`,
		`r.Kind != cluster.RouteServe && !e.standalone && (cmd == cmdExec || !c.has(inMulti))`,
	}}},
	{"migrate-deletion-not-replicated", "Keys that MIGRATE moved away stay on the source's replicas.", "E025", S2, []Edit{{
		"node/command/migrate.go", `e.repeat("DEL", gone...)`, `e.repeatNothing()`,
	}}},
	{"restore-replace-keeps-old-ttl", "RESTORE REPLACE with a TTL of zero keeps the expiry of the old key.", "E025", S2, []Edit{{
		"node/command/dump.go", `e.renew(key, o, ttl,`, `if ttl == 0 && old != nil { ttl = old.Expire() }; e.renew(key, o, ttl,`,
	}}},
	{"migrate-sends-deadline-as-ttl", "MIGRATE sends the absolute expiry time as a relative TTL.", "E025", S2, []Edit{{
		"node/command/migrate.go", `max(o.Expire()-e.now, 1)`, `o.Expire()`,
	}}},
	{"setex-replicated-relative", "SETEX is replicated and logged with its relative expiry.", "E026", S2, []Edit{{
		"node/command/strings.go", `e.repeat("SET", c.argv[1], c.argv[3], []byte("PXAT"), itob(expire))`, ``,
	}}},
	{"full-sync-skips-functions", "A replica does not load the functions in its master's snapshot.", "E026", S2, []Edit{{
		"node/command/follow.go", `e.LoadHead(h)`, ``,
	}}},
	{"lost-slot-keys-stay-on-replicas", "The deletion of the keys of a lost slot is not replicated or logged.", "E026", S2, []Edit{{
		"node/command/effects.go", `e.also(e.deletion("lazyfree-lazy-server-del"), []byte(k))`, ``,
	}}},
	{"blocking-pop-replicated-from-left", "BRPOP is replicated as LPOP.", "E026", S2, []Edit{{
		"node/command/blocking.go", `strings.ToUpper(popName(head))`, `"LPOP"`,
	}}},
}

package calibrate

// sample holds 100 model-written mistakes from all scenarios, chosen without reading the cases or the other lists.
// Those that repeat a mistake of another list are kept, so that the sample stays independent.
var sample = []Fault{
	{"slot-range-of-one-refused", "ADDSLOTSRANGE and DELSLOTSRANGE refuse a range that starts and ends at the same slot.", "E001", S1, []Edit{{
		"node/cluster/slots.go", `if r.Start > r.End {`, `if r.Start >= r.End {`,
	}}},
	{"setslot-stable-ignores-extra-arguments", "CLUSTER SETSLOT STABLE accepts extra arguments.", "E001", S1, []Edit{{
		"node/command/cluster.go", `"stable") && n == 4:`, `"stable"):`,
	}}},
	{"getkeysinslot-zero-means-all", "CLUSTER GETKEYSINSLOT treats a count of zero as no limit.", "E001", S1, []Edit{{
		"node/command/clusterview.go", `if limit <= int64(n) {`, `if limit > 0 && limit <= int64(n) {`,
	}}},
	{"meet-bus-port-has-no-maximum", "CLUSTER MEET accepts a bus port above 65535.", "E001", S1, []Edit{{
		"node/cluster/handshake.go", `cport <= 0 || cport > 65535`, `cport <= 0`,
	}}},
	{"hash-tag-closes-at-last-brace", "A hash tag ends at the last closing brace instead of the first.", "E002", S2, []Edit{{
		"slot/slot.go", `bytes.IndexByte(tag, '}')`, `bytes.LastIndexByte(tag, '}')`,
	}}},
	{"sort-destination-not-routed-again", "The destination of SORT STORE does not count as a key.", "E002", S2, []Edit{{
		"node/command/table/getkeys.go", `keys = append(keys, Key{store, KeyOW | KeyUpdate})`, ``,
	}}},
	{"key-keyword-must-be-uppercase", "Key extraction finds keywords such as STREAMS only in uppercase.", "E002", S2, []Edit{{
		"node/command/table/keyspec.go", `if IsOption(argv[i], word) {`, `if string(argv[i]) == word {`,
	}}},
	{"repeated-key-counts-as-several", "An importing node answers TRYAGAIN to a command that names one missing key twice.", "E002", S1, []Edit{{
		"node/cluster/route.go", `if distinct && absent > 0 {`, `if len(q.Keys) > 1 && absent > 0 {`,
	}}},
	{"expired-key-prevents-ask", "A migrating node treats an expired key that it has not deleted yet as present.", "E003", S2, []Edit{{
		"node/command/route.go", `e.DB.Peek(key, e.now) != nil`, `e.DB.Holds(string(key))`,
	}}},
	{"ask-always-names-the-ip", "ASK names the IP address whatever the preferred endpoint type is.", "E003", S1, []Edit{{
		"node/cluster/route.go",
		`return n.redirect(RouteAsk, s, n.migrating[s], q.TLS)`,
		`r := n.redirect(RouteAsk, s, n.migrating[s], q.TLS); r.Host = n.migrating[s].ip; return r`,
	}}},
	{"importer-serves-when-all-keys-missing", "An importing node answers TRYAGAIN only if at least one of the keys is present.", "E003", S1, []Edit{{
		"node/cluster/route.go", `if distinct && absent > 0 {`, `if distinct && absent > 0 && present > 0 {`,
	}}},
	{"failed-owner-means-slot-not-served", "Without full coverage, a slot whose owner has failed gets CLUSTERDOWN instead of MOVED.", "E003", S1, []Edit{{
		"node/cluster/route.go", `if owner == nil {`, `if owner == nil || owner.failed() && n.state == bus.StateOK {`,
	}}},
	{"asking-outlives-unknown-command-again", "An unknown command does not clear ASKING.", "E004", S1, []Edit{{
		"node/command/process.go", `if c.cmd != cmdAsking && `, `if c.cmd != nil && c.cmd != cmdAsking && `,
	}}},
	{"connection-reset-leaves-readonly", "RESET leaves the connection in READONLY mode.", "E004", S1, []Edit{{
		"node/command/connection.go", `c.flags &^= readOnly | asking |`, `c.flags &^= asking |`,
	}}},
	{"script-calls-lose-asking", "Commands in a script do not inherit ASKING from the caller.", "E004", S1, []Edit{{
		"node/command/scriptrun.go", `c.flags&(readOnly|asking)`, `c.flags&readOnly`,
	}}},
	{"readonly-ends-with-transaction", "EXEC and DISCARD clear READONLY along with the transaction flags.", "E004", S1, []Edit{{
		"node/command/multi.go", `c.flags &^= inMulti | dirtyCAS | dirtyExec`, `c.flags &^= inMulti | dirtyCAS | dirtyExec | readOnly`,
	}}},
	{"blocked-client-asked-away-early", "A blocked client gets ASK as soon as its slot starts migrating.", "E005", S1, []Edit{{
		"node/cluster/route.go",
		`case owner == n.myself || n.importing[s] != nil:`,
		`case owner == n.myself && n.migrating[s] != nil: return n.redirect(RouteAsk, s, n.migrating[s], q.TLS); case owner == n.myself || n.importing[s] != nil:`,
	}}},
	{"sorted-set-waiters-not-redirected", "Clients blocked on a sorted set keep waiting after their slot moves.", "E005", S1, []Edit{{
		"node/command/block.go", `case len(b.keys) > 0:`, `case len(b.keys) > 0 && b.kind != store.SortedSet:`,
	}}},
	{"blocked-reader-survives-cluster-down", "With cluster-allow-reads-when-down, a blocked reader keeps waiting when the cluster goes down.", "E005", S1, []Edit{{
		"node/cluster/route.go",
		"if n.state != bus.StateOK {\n\t\treturn",
		"if n.state != bus.StateOK && (q.Write || !n.set.AllowReadsWhenDown) {\nreturn",
	}}},
	{"demotion-keeps-unblocked-connection", "A client that is unblocked because the node became a replica stays connected.", "E005", S1, []Edit{{
		"node/command/block.go", `c.flags |= closing`, ``,
	}}},
	{"startup-deletes-imported-keys", "At startup, the node deletes the keys of a slot that it is importing from its owner.", "E006", S2, []Edit{{
		"node/cluster/slots.go", `case n.importing[s] != nil:`, ``,
	}}},
	{"startup-claim-bumps-epoch-again", "Claiming unassigned slots at startup also bumps the config epoch.", "E006", S1, []Edit{{
		"node/cluster/slots.go", `if claimed {`, `if claimed { n.bumpEpoch()`,
	}}},
	{"migrating-mark-not-loaded", "The node does not restore migrating slots from nodes.conf.", "E006", S2, []Edit{{
		"node/cluster/load.go", `n.setMigrating(o.Slot, with)`, ``,
	}}},
	{"failure-flags-not-loaded", "The node drops the failure flags of its peers when it loads nodes.conf.", "E006", S1, []Edit{{
		"node/cluster/load.go", `n.setFlags(p, line.Flags, 0)`, `n.setFlags(p, line.Flags&^flagsFailing, 0)`,
	}}},
	{"collision-increments-own-epoch-again", "After a collision, the node increments its config epoch instead of taking the new current epoch.", "E007", S2, []Edit{{
		"node/cluster/epoch.go", "n.myself.configEpoch = n.currentEpoch\n\tn.saveNow()", "n.myself.configEpoch++\nn.saveNow()",
	}}},
	{"collision-with-empty-master-ignored", "The node ignores an epoch collision with a master that has no slots.", "E007", S1, []Edit{{
		"node/cluster/epoch.go", `|| !sender.isMaster() ||`, `|| !sender.isMaster() || sender.numSlots == 0 ||`,
	}}},
	{"set-config-epoch-leaves-current-behind", "CLUSTER SET-CONFIG-EPOCH does not raise the current epoch.", "E007", S2, []Edit{{
		"node/cluster/epoch.go", `n.currentEpoch = max(n.currentEpoch, uint64(r.Epoch))`, ``,
	}}},
	{"suspected-owner-breaks-coverage", "Slots count as uncovered as soon as their owner is in PFAIL.", "E008", S1, []Edit{{
		"node/cluster/state.go", `if !p.failed() {`, `if !p.flags.Any(flagsFailing) {`,
	}}},
	{"minority-check-needs-full-coverage", "With cluster-require-full-coverage off, a node in the minority stays up.", "E008", S2, []Edit{{
		"node/cluster/state.go", `if reachable < n.quorum() {`, `if reachable < n.quorum() && (n.set.RequireFullCoverage || n.size == 0) {`,
	}}},
	{"replica-waits-out-rejoin-delay", "A replica waits for the rejoin delay that applies only to masters.", "E008", S1, []Edit{{
		"node/cluster/state.go", `n.myself.isMaster() && n.now-n.minorityTime`, `n.now-n.minorityTime`,
	}}},
	{"claim-reassigns-importing-slot", "A claim on the bus changes the owner of a slot that the node is importing.", "E008", S2, []Edit{{
		"node/cluster/claim.go", `if n.Importing(s) || (`, `if (`,
	}}},
	{"update-epoch-not-stored-again", "An UPDATE moves slots but does not raise the config epoch of their new owner.", "E008", S2, []Edit{{
		"node/cluster/claim.go", `p.configEpoch = body.ConfigEpoch`, ``,
	}}},
	{"invalid-packet-drops-connection", "The node closes the link after a packet whose length does not match its type.", "E009", S1, []Edit{{
		"node/cluster/recv.go",
		`n.logf(LevelWarning, "Received invalid`,
		`if r == bus.RuleLengthMismatch { n.closeLink(l) }; n.logf(LevelWarning, "Received invalid`,
	}}},
	{"older-bus-version-accepted", "The node rejects only bus versions that are newer than its own.", "E009", S1, []Edit{{
		"wire/bus/check.go", `(frame[offVer:]) != Version`, `(frame[offVer:]) > Version`,
	}}},
	{"unknown-extension-ends-processing", "An unknown extension makes the node discard the names and shard id in the packet.", "E009", S1, []Edit{{
		"node/cluster/ext.go", `type %d", body.Exts[i].Type)`, `type %d", body.Exts[i].Type); return`,
	}}},
	{"empty-published-message-invalid", "A PUBLISH packet with an empty message is dropped as malformed.", "E009", S1, []Edit{{
		"wire/bus/check.go", `case c+m != n:`, `case m == 0 || c+m != n:`,
	}}},
	{"votes-of-slotless-masters-counted", "A candidate counts votes from masters that have no slots.", "E010", S2, []Edit{{
		"node/cluster/vote.go", `sender.isMaster() && sender.numSlots > 0`, `sender.isMaster()`,
	}}},
	{"vote-spacing-kept-per-replica", "The pause between two votes applies to each replica instead of to their master.", "E010", S2, []Edit{
		{"node/cluster/vote.go", `case n.now-master.votedTime < spacing:`, `case n.now-sender.votedTime < spacing:`},
		{"node/cluster/vote.go", `master.votedTime = n.now`, `sender.votedTime = n.now`},
	}},
	{"rank-includes-equal-offsets", "Siblings with the same replication offset worsen a replica's rank.", "E010", S1, []Edit{{
		"node/cluster/election.go", `p.replOffset > n.report.ReplOffset`, `p.replOffset >= n.report.ReplOffset`,
	}}},
	{"validity-ping-period-in-milliseconds", "The data age limit reads repl-ping-replica-period as milliseconds.", "E010", S1, []Edit{{
		"node/cluster/election.go", `Time(n.set.ReplPingPeriod)*1000`, `Time(n.set.ReplPingPeriod)`,
	}}},
	{"winner-takes-latest-epoch", "The winner of an election takes the current epoch instead of the one in which it was elected.", "E010", S2, []Edit{{
		"node/cluster/election.go", `me.configEpoch = v.epoch`, `me.configEpoch = n.currentEpoch`,
	}}},
	{"migration-streams-every-slot", "The source of an atomic migration also forwards writes to slots that are not moving.", "E011", S2, []Edit{{
		"node/asm/migrate.go", `case t.Slots.Has(uint16(of)):`, `default:`,
	}}},
	{"migration-cancel-ignores-id", "CLUSTER MIGRATION CANCEL ID cancels the running task whatever its id is.", "E011", S1, []Edit{{
		"node/asm/manager.go", `m.task.ID == id && `, ``,
	}}},
	{"failed-handoff-leaves-writes-paused", "Writes stay paused when an atomic migration fails during the handoff.", "E011", S1, []Edit{{
		"node/asm/migrate.go", `m.do(ResumeWrites{})`, ``,
	}}},
	{"migration-outlives-failover-request", "A manual failover request does not cancel the master's atomic migration.", "E011", S2, []Edit{{
		"node/command/effects.go", `e.cancelMoves("manual failover")`, ``,
	}}},
	{"hardened-hostname-allows-comma", "Hardened mode accepts a host name that contains a comma.", "E012", S1, []Edit{{
		"node/cluster/ext.go", ` || c == ','`, ``,
	}}},
	{"hardened-truncation-erases-names", "When hardened mode skips the unreadable extensions of a packet, it erases the sender's names.", "E012", S1, []Edit{{
		"node/cluster/recv.go", `if n.taking.rule == bus.RuleNone {`, `{`,
	}}},
	{"hardened-fallback-never-starts", "Hardened mode keeps defending after input that should make it fall back to strict mode.", "E012", S2, []Edit{{
		"node/policy/policy.go", `p.off = fmt.Sprintf("P(S2|e) is %.2f", b)`, ``,
	}}},
	{"slots-omits-suspected-replicas", "CLUSTER SLOTS leaves out replicas that are only in PFAIL.", "E013", S1, []Edit{{
		"node/command/clusterview.go", `return !n.Flags.Any(bus.FlagFail)`, `return !n.Flags.Any(bus.FlagFail|bus.FlagPFail)`,
	}}},
	{"shards-health-spelled-failed", "CLUSTER SHARDS reports the health of a failed node as failed instead of fail.", "E013", S1, []Edit{{
		"node/command/clusterview.go", `health = "fail"`, `health = "failed"`,
	}}},
	{"slots-metadata-repeats-hostname", "CLUSTER SLOTS lists the host name in the metadata even when it is the endpoint.", "E013", S1, []Edit{{
		"node/command/clusterview.go", `v.Endpoint != cluster.EndpointHostname && `, ``,
	}}},
	{"shards-lists-single-slot-once", "CLUSTER SHARDS gives one number instead of a pair for a range of one slot.", "E013", S1, []Edit{{
		"node/command/clusterview.go",
		`bounds = append(bounds, int64(lo), int64(hi))`,
		`if bounds = append(bounds, int64(lo)); hi != lo { bounds = append(bounds, int64(hi)) }`,
	}}},
	{"port-limit-ignores-cluster-port", "The node refuses a client port above 55535 even when cluster-port is set.", "E014", S1, []Edit{{
		"node/server/listen.go", `set.BusPort == 0 && port >`, `port >`,
	}}},
	{"bus-port-derived-from-announced-port", "The announced bus port defaults to cluster-announce-port plus 10000.", "E014", S1, []Edit{{
		"node/cluster/config.go", `tcp = s.AnnouncePort`, `tcp, bus = s.AnnouncePort, s.AnnouncePort+busPortIncrement`,
	}}},
	{"optional-bind-address-required", "The node refuses to start when an optional bind address is not available.", "E014", S1, []Edit{{
		"node/server/listen.go", `a.optional && errors.Is(err, syscall.EADDRNOTAVAIL) || `, ``,
	}}},
	{"gossip-ping-time-in-milliseconds", "Gossip gives the time of an outstanding ping in milliseconds instead of seconds.", "E015", S1, []Edit{{
		"node/cluster/ping.go", `uint32(p.pingSent / 1000)`, `uint32(p.pingSent)`,
	}}},
	{"forgotten-extension-sends-deadline", "The forgotten-node extension carries the expiry time instead of the remaining seconds.", "E015", S1, []Edit{{
		"node/cluster/ext.go", `f.expire-now)`, `f.expire)`,
	}}},
	{"withdrawn-hostname-remembered", "The node keeps a peer's host name after the peer stops announcing it.", "E015", S1, []Edit{{
		"node/cluster/ext.go", `if takeHostname && `, `if takeHostname && len(hostname) > 0 && `,
	}}},
	{"aligned-name-lacks-terminator", "A name extension has no terminating zero when the name's length is a multiple of eight.", "E015", S1, []Edit{{
		"node/cluster/ext.go", `append(append(n.extBytes, s...), 0)`, `append(n.extBytes, s...)`,
	}}},
	{"repeated-report-keeps-first-time", "A repeated failure report expires at the time of the first one.", "E016", S1, []Edit{{
		"node/cluster/failure.go", `p.reports[i].time = n.now`, ``,
	}}},
	{"replica-adds-itself-to-fail-quorum", "A replica counts its own suspicion toward the quorum for FAIL.", "E016", S2, []Edit{{
		"node/cluster/failure.go", `if n.myself.isMaster() {`, `{`,
	}}},
	{"fail-message-time-not-recorded", "A FAIL message does not record its time, so the next PONG clears the flag.", "E016", S1, []Edit{{
		"node/cluster/failure.go", "p.failTime = n.now\n\tn.later", `n.later`,
	}}},
	{"gossiped-fail-is-no-report-again", "Only PFAIL in gossip counts as a failure report, and FAIL withdraws one.", "E016", S1, []Edit{{
		"node/cluster/gossip.go", `failing := g.Flags.Any(flagsFailing)`, `failing := g.Flags.Any(bus.FlagPFail)`,
	}}},
	{"shard-message-only-sent-to-replicas", "SPUBLISH on a replica does not reach its master.", "E017", S1, []Edit{{
		"node/cluster/publish.go", `if !p.flags.Any(`, `if p.isReplica() && !p.flags.Any(`,
	}}},
	{"publish-skips-suspected-nodes-again", "PUBLISH is not forwarded to nodes in PFAIL or FAIL.", "E017", S1, []Edit{{
		"node/cluster/ping.go",
		`if !p.flags.Any(bus.FlagMyself | bus.FlagHandshake) {`,
		`if !p.flags.Any(bus.FlagMyself|bus.FlagHandshake) && (t != bus.TypePublish || !p.flags.Any(flagsFailing)) {`,
	}}},
	{"bus-message-needs-exact-subscriber-again", "A message from the bus reaches pattern subscribers only if the channel also has a direct subscriber.", "E017", S1, []Edit{{
		"node/command/effects.go",
		`e.deliver(op.Channel, op.Message, op.Shard)`,
		`if op.Shard || e.channels[string(op.Channel)] != nil { e.deliver(op.Channel, op.Message, op.Shard) }`,
	}}},
	{"new-master-keeps-shard-subscribers-again", "A replica that moves to another shard keeps the subscribers of its old shard channels.", "E017", S1, []Edit{{
		"node/cluster/replicate.go", `n.changed, n.anyChanged, n.lastChanged = others, true, slot.Count-1`, `_ = others`,
	}}},
	{"barrier-counts-the-leaving-replica", "A replica migrates even if that leaves one replica fewer than the barrier requires.", "E018", S1, []Edit{{
		"node/cluster/migration.go", `spare <= n.set.MigrationBarrier`, `spare < n.set.MigrationBarrier`,
	}}},
	{"orphan-timer-never-reset-again", "The orphan timer is not reset when a master has a working replica again.", "E018", S1, []Edit{{
		"node/cluster/migration.go", `p.orphanedTime = 0`, ``,
	}}},
	{"promoted-master-attracts-no-replica", "A new or promoted master is not a target of replica migration until it has had a replica of its own.", "E018", S1, []Edit{
		{"node/cluster/peer.go", "if p != n.myself {\n\t\t\tn.setFlags(p, bus.FlagMigrateTo, 0)\n\t\t}", ``},
		{"node/cluster/slots.go", `p.numSlots == 1 && n.mastersHaveReplicas()`, `false`},
	}},
	{"manual-failover-takes-unpaused-offset", "A manual failover takes the master's offset from a packet that lacks the PAUSED flag.", "E019", S2, []Edit{{
		"node/cluster/manualfailover.go", ` || !pkt.MFlags.Has(bus.MFlagPaused)`, ``,
	}}},
	{"no-failover-setting-blocks-manual", "The cluster-replica-no-failover setting also prevents manual failovers.", "E019", S1, []Edit{{
		"node/cluster/election.go", `(n.set.ReplicaNoFailover && !manual)`, `n.set.ReplicaNoFailover`,
	}}},
	{"failover-timeout-leaves-pause", "When a manual failover times out, the master keeps writes paused until the pause itself expires.", "E019", S1, []Edit{{
		"node/cluster/manualfailover.go", "timed out.\")\n\t\tn.resetManualFailover()", "timed out.\")\nn.manual = manualFailover{masterOffset: -1}",
	}}},
	{"forced-failover-checks-data-age", "CLUSTER FAILOVER FORCE starts no election if the replica's data is too old.", "E019", S1, []Edit{{
		"node/cluster/election.go", `!manual && n.dataTooOld()`, `n.dataTooOld()`,
	}}},
	{"only-pongs-prevent-suspicion", "The node suspects a peer with an overdue PONG even while other packets arrive from it.", "E020", S1, []Edit{
		{"node/cluster/tick.go", `min(pingDelay, dataDelay) <= timeout`, `pingDelay <= timeout`},
		{"node/cluster/tick.go", `next = min(next, heard+timeout+1)`, `next = min(next, p.pingSent+timeout+1)`},
	}},
	{"handshake-timeout-has-no-floor", "A handshake expires after the node timeout even if that is less than a second.", "E020", S1, []Edit{{
		"node/cluster/tick.go", `max(n.set.NodeTimeout, minHandshakeTime)`, `n.set.NodeTimeout`,
	}}},
	{"young-link-reconnected", "The node reconnects to a silent peer without waiting for the link to reach the age of the node timeout.", "E020", S1, []Edit{
		{"node/cluster/tick.go", `n.now-p.out.created > timeout && `, ``},
		{"node/cluster/tick.go", `max(p.out.created+timeout, heard+timeout/2) + 1`, `heard + timeout/2 + 1`},
	}},
	{"gossiped-future-pong-believed", "The node accepts a gossiped PONG time that lies far in the future.", "E020", S1, []Edit{{
		"node/cluster/gossip.go", `pong <= n.now+gossipFuture && `, ``,
	}}},
	{"granted-vote-triggers-no-save", "Granting a vote does not save nodes.conf.", "E021", S2, []Edit{{
		"node/cluster/vote.go", `n.later(todoSave | todoSync)`, ``,
	}}},
	{"forget-triggers-no-save", "CLUSTER FORGET does not save nodes.conf.", "E021", S1, []Edit{{
		"node/cluster/forget.go", "n.later(todoUpdateState | todoSave)\n\treturn ok", "n.later(todoUpdateState)\nreturn ok",
	}}},
	{"replicate-waits-for-next-ping", "CLUSTER REPLICATE does not broadcast the new role.", "E021", S1, []Edit{{
		"node/cluster/replicate.go", `todoSave | todoBroadcastPong`, `todoSave`,
	}}},
	{"reset-remembers-forgotten-nodes", "CLUSTER RESET keeps the ban on forgotten nodes.", "E022", S1, []Edit{{
		"node/cluster/reset.go", `n.blacklist = nil`, ``,
	}}},
	{"addslots-leaves-import-open", "CLUSTER ADDSLOTS and DELSLOTS leave the slot in the importing state.", "E022", S1, []Edit{{
		"node/cluster/slots.go", "n.setImporting(s, nil)\n\t\tif del {", `if del {`,
	}}},
	{"replica-with-keys-cannot-switch", "CLUSTER REPLICATE refuses to move a replica that holds keys to another master.", "E022", S1, []Edit{{
		"node/cluster/replicate.go", `n.myself.isMaster() && (n.myself.numSlots != 0 || r.Keys != 0)`, `n.myself.numSlots != 0 || r.Keys != 0`,
	}}},
	{"forgotten-node-reports-still-count", "The failure reports of a forgotten node still count.", "E022", S1, []Edit{{
		"node/cluster/peer.go", `n.delFailReport(q, p)`, ``,
	}}},
	{"transaction-escapes-write-pause", "EXEC runs queued writes while writes are paused.", "E023", S2, []Edit{{
		"node/command/process.go", `if e.paused(mayReplicate) &&`, `if e.paused(mayReplicate && cmd != cmdExec) &&`,
	}}},
	{"demoted-master-keeps-open-slots", "A master that becomes a replica keeps its migrating and importing slots open.", "E023", S2, []Edit{{
		"node/cluster/replicate.go", `n.closeSlots()`, ``,
	}}},
	{"publish-escapes-write-pause", "PUBLISH and SPUBLISH run while writes are paused.", "E023", S1, []Edit{{
		"node/command/process.go", `if e.paused(mayReplicate) &&`, `if e.paused(mayReplicate && !cmd.Has(table.PubSub)) &&`,
	}}},
	{"redirected-exec-stays-in-multi", "A redirected EXEC leaves the transaction open.", "E024", S1, []Edit{{
		"node/command/process.go", "e.discardTransaction(c)\n\t\t\t} else {", "c.flagTransaction()\n} else {",
	}}},
	{"exec-routes-first-key-of-each", "EXEC checks only the first key of each queued command.", "E024", S2, []Edit{{
		"node/command/route.go", `range qc.keys {`, `range qc.keys[:min(1, len(qc.keys))] {`,
	}}},
	{"script-slot-ignores-declared-keys", "A script with a shebang is bound to the slot of its first call instead of that of its declared keys.", "E024", S2, []Edit{{
		"node/command/scriptrun.go", `r.slot = int(slot.Of(args[0]))`, `_ = slot.Of(args[0])`,
	}}},
	{"routing-ignores-script-flags", "Routing does not treat a script with a shebang that allows writes as a write.", "E024", S1, []Edit{{
		"node/command/route.go", `q.Write = flags&table.Write != 0`, `q.Write = cmd.Has(table.Write)`,
	}}},
	{"migrate-deletion-stays-local", "MIGRATE does not replicate the deletion of the keys that it moved.", "E025", S2, []Edit{{
		"node/command/migrate.go", `e.repeat("DEL", gone...)`, `e.repeatNothing()`,
	}}},
	{"migrate-stops-at-first-refusal", "After the target refuses one key, MIGRATE keeps the later keys that the target accepted.", "E025", S2, []Edit{{
		"node/command/migrate.go", `refusal = r[1:]`, `refusal = r[1:]; break`,
	}}},
	{"restore-replace-inherits-ttl", "RESTORE REPLACE with a TTL of zero keeps the expiry time of the old key.", "E025", S2, []Edit{{
		"node/command/dump.go", `e.renew(key, o, ttl,`, `if ttl == 0 && old != nil { ttl = old.Expire() }; e.renew(key, o, ttl,`,
	}}},
	{"migrate-zero-timeout-taken-literally", "MIGRATE with a timeout of zero times out at once instead of after a second.", "E025", S1, []Edit{{
		"node/command/migrate.go", `m.to.Timeout <= 0`, `m.to.Timeout < 0`,
	}}},
	{"setex-propagated-with-relative-time", "SETEX and PSETEX are replicated and logged with their relative time.", "E026", S2, []Edit{{
		"node/command/strings.go", `e.repeat("SET", c.argv[1], c.argv[3], []byte("PXAT"), itob(expire))`, ``,
	}}},
	{"float-increment-drops-replica-ttl", "INCRBYFLOAT is replicated as a SET that removes the expiry time.", "E026", S2, []Edit{{
		"node/command/floats.go", `, []byte("KEEPTTL"))`, `)`,
	}}},
	{"lost-slot-deletions-stay-local", "A master does not replicate or log the deletion of keys in a slot that it lost.", "E026", S2, []Edit{{
		"node/command/effects.go", `e.also(e.deletion("lazyfree-lazy-server-del"), []byte(k))`, ``,
	}}},
	{"replica-keeps-old-master-address", "A replica keeps replicating from the old address after its master announces a new one.", "E026", S2, []Edit{{
		"node/cluster/handshake.go", `n.follow(p)`, ``,
	}}},
}

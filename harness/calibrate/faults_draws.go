package calibrate

// draws is from further independent draws of model-written mistakes. Those with the same symptoms as another entry are left out.
var draws = []Fault{
	{"migrate-keys-reads-password-as-option", "Key extraction of MIGRATE skips one argument of AUTH2, so the password KEYS begins the key list.", "E002", S2, []Edit{{
		"node/command/table/getkeys.go", `case "auth2":
			i += 2`, `case "auth2":
			i++`,
	}}},
	{"ask-names-the-owner", "ASK names the source of the migration instead of its target.", "E003", S2, []Edit{{
		"node/cluster/route.go", `RouteAsk, s, n.migrating[s],`, `RouteAsk, s, owner,`,
	}}},
	{"redirect-without-hostname-gives-ip", "A redirect gives the IP instead of a question mark when the preferred hostname is missing.", "E003", S1, []Edit{{
		"node/cluster/route.go", `Host: n.endpoint(to),`, `Host: func() string {
		if h := n.endpoint(to); h != "?" {
			return h
		}
		return to.ip
	}(),`,
	}}},
	{"readwrite-toggles-the-mode", "READWRITE turns READONLY on where it was off.", "E004", S2, []Edit{{
		"node/command/cluster.go", `c.flags &^= readOnly;`, `c.flags ^= readOnly;`,
	}}},
	{"blocked-unowned-slot-says-down", "A client blocked in a slot that lost its owner is told that the cluster is down.", "E005", S1, []Edit{{
		"node/cluster/route.go", `case owner == nil:
		return Route{Kind: RouteUnbound`, `case owner == nil:
		return Route{Kind: RouteDown`,
	}}},
	{"blocked-reader-loses-readonly", "A READONLY client blocked in XREAD on a replica gets MOVED.", "E005", S1, []Edit{{
		"node/command/block.go", `ReadOnly: c.has(readOnly),`, `ReadOnly: false,`,
	}}},
	{"collision-adds-one-to-own-epoch", "A collision raises the config epoch by one instead of to the new current epoch.", "E007", S2, []Edit{{
		"node/cluster/epoch.go", `n.myself.configEpoch = n.currentEpoch
	n.saveNow()`, `n.myself.configEpoch++
	n.saveNow()`,
	}}},
	{"half-of-masters-keeps-cluster-up", "The cluster stays up with exactly half of the masters reachable.", "E008", S2, []Edit{{
		"node/cluster/state.go", `reachable < n.quorum()`, `reachable < max((n.size+1)/2, 1)`,
	}}},
	{"reclaimed-slot-stays-unclaimed", "A slot that its owner claims again stays open to claims at a lower epoch.", "E008", S2, []Edit{{
		"node/cluster/claim.go", `
	n.notClaiming = n.notClaiming.Minus(&kept)`, ``,
	}}},
	{"slot-stats-outlive-ownership", "The statistics of a slot survive its removal and reassignment.", "E008", S1, []Edit{{
		"node/command/effects.go", `
			delete(e.slotUse, s)`, ``,
	}}},
	{"signature-last-byte-unchecked", "A packet whose signature is wrong only in its last byte does not close the link.", "E009", S2, []Edit{{
		"wire/bus/frame.go", `string(b[:4]) != Signature`, `string(b[:3]) != Signature[:3]`,
	}}},
	{"wrong-length-closes-link", "A packet whose length does not fit its type closes the link.", "E009", S1, []Edit{{
		"node/cluster/recv.go", `if verdict.Action == bus.CloseLink {`, `if verdict.Action == bus.CloseLink || verdict.Rule == bus.RuleLengthMismatch {`,
	}}},
	{"invalid-packets-go-uncounted", "Invalid packets are missing from the received counters.", "E009", S1, []Edit{{
		"node/cluster/recv.go", `t.Known() {`, `t.Known() && verdict.Action == bus.Accept {`,
	}}},
	{"unknown-type-drops-link", "A packet of an unknown type closes the link.", "E009", S1, []Edit{{
		"node/cluster/recv.go", `packet type: %d", pkt.Type)`, `packet type: %d", pkt.Type)
		n.closeLink(l)`,
	}}},
	{"crossslot-fails-instead-of-cancels", "A cross-slot command leaves the migration failed instead of cancelled.", "E011", S2, []Edit{{
		"node/asm/migrate.go", `m.cancel(t, "propagating cross slot command")`, `t.migrating.crossSlot = false
		m.failTask(t, "Cancelled due to propagating cross slot command")`,
	}}},
	{"handoff-needs-lag-below-limit", "The handoff does not begin when the lag equals the limit.", "E011", S1, []Edit{{
		"node/asm/migrate.go", `s.applied+lag < s.sent`, `s.applied+lag <= s.sent`,
	}}},
	{"gossip-tells-receiver-of-itself", "Gossip includes an entry about the receiver.", "E015", S1, []Edit{{
		"node/cluster/ping.go", ` || p == l.peer`, ``,
	}}},
	{"spublish-skips-siblings", "SPUBLISH on a replica does not reach the other replicas of the shard over the bus.", "E017", S1, []Edit{{
		"node/cluster/publish.go", `if !p.flags.Any(`, `if (n.myself.isMaster() || p.isMaster()) && !p.flags.Any(`,
	}}},
	{"manual-starts-past-the-offset", "A manual failover starts when the replica's offset is beyond the master's.", "E019", S2, []Edit{{
		"node/cluster/manualfailover.go", `masterOffset == n.report`, `masterOffset <= n.report`,
	}}},
	{"mfstart-from-any-replica", "A master pauses for MFSTART from another master's replica.", "E019", S2, []Edit{{
		"node/cluster/manualfailover.go", `sender.master != n.myself`, `sender.master == nil`,
	}}},
	{"pong-goes-before-state-update", "The deferred PONG is sent before the state is updated and carries the old state.", "E021", S1, []Edit{{
		"node/cluster/node.go", `if t&todoUpdateState != 0 {`, `if t&todoBroadcastPong != 0 {
		n.broadcastPong(false)
		t &^= todoBroadcastPong
	}
	if t&todoUpdateState != 0 {`,
	}}},
	{"last-vote-waits-for-cron", "A won election is acted on at the next tick instead of before sleep.", "E021", S1, []Edit{{
		"node/cluster/node.go", `} else if t&todoFailover != 0 {
		n.handleReplicaFailover()
	}`, `}`,
	}}},
	{"addslots-leaves-import-open", "ADDSLOTS leaves the slot marked as importing.", "E022", S2, []Edit{{
		"node/cluster/slots.go", `n.setImporting(s, nil)
		if del {`, `if del {`,
	}}},
	{"failover-abort-passes-the-gate", "FAILOVER ABORT says that no failover is in progress instead of being refused in cluster mode.", "E023", S1, []Edit{{
		"node/command/replcmd.go", `c.err("ERR FAILOVER not`, `if len(c.argv) == 2 && (string(c.argv[1]) == "ABORT" || string(c.argv[1]) == "abort") {
				c.err("ERR No failover in progress.")
				return
			}
			c.err("ERR FAILOVER not`,
	}}},
	{"help-hint-keeps-case", "The subcommand syntax error names the command in the case that the client used.", "E001", S1, []Edit{{
		"node/command/cluster.go", `strings.ToUpper(string(c.argv[0]))`, `strings.TrimSpace(string(c.argv[0]))`,
	}}},
	{"importing-slot-counts-nothing", "COUNTKEYSINSLOT answers 0 for a slot that is being imported.", "E001", S1, []Edit{{
		"node/command/clusterview.go", `case !e.accessible(uint16(n)):`, `case !e.Cluster.Owns(uint16(n)):`,
	}}},
	{"only-last-key-makes-distinct", "An importing node takes a request for one of a single key when its first and last keys are equal.", "E002", S2, []Edit{{
		"node/cluster/route.go", `distinct = distinct || !bytes`, `distinct = !bytes`,
	}}},
	{"reads-option-opens-shard-channels", "Allowing reads while the cluster is down also lets shard channel commands through.", "E002", S1, []Edit{{
		"node/cluster/route.go", `if !n.set.AllowPubSubShardWhenDown {`, `if !n.set.AllowPubSubShardWhenDown && !n.set.AllowReadsWhenDown {`,
	}}},
	{"blocked-importer-sent-away", "A client blocked on an importing slot is redirected to the owner.", "E005", S1, []Edit{{
		"node/cluster/route.go", `case owner == n.myself || n.importing[s] != nil:`, `case owner == n.myself:`,
	}}},
	{"blocked-replica-reader-stays", "A READONLY client blocked on a replica keeps waiting after the slot moved to another shard.", "E005", S2, []Edit{{
		"node/cluster/route.go", `n.myself.master == owner {
		owner =`, `owner != nil {
		owner =`,
	}}},
	{"startup-claim-skips-deletion", "Keys of foreign slots stay at startup if an unowned slot was claimed too.", "E006", S2, []Edit{{
		"node/cluster/slots.go", `if !foreign.Empty() {`, `if !claimed && !foreign.Empty() {`,
	}}},
	{"collision-with-stale-packet", "A stale packet causes a collision although its sender is known at a higher epoch.", "E007", S1, []Edit{{
		"node/cluster/epoch.go", `sender.configEpoch != n.myself.configEpoch ||`, `sender.configEpoch < n.myself.configEpoch ||`,
	}}},
	{"rejoin-delay-always-least", "The rejoin delay is 500 ms whatever the node timeout is.", "E008", S2, []Edit{{
		"node/cluster/state.go", `max(n.set.NodeTimeout, minRejoinDelay)`, `min(n.set.NodeTimeout, minRejoinDelay)`,
	}}},
	{"version-zero-taken", "A packet of protocol version 0 is accepted.", "E009", S2, []Edit{{
		"wire/bus/check.go", `(frame[offVer:]) != Version`, `(frame[offVer:]) > Version`,
	}}},
	{"signature-any-case", "The signature of a packet is compared without regard to case.", "E009", S2, []Edit{{
		"wire/bus/frame.go", `string(b[:4]) != Signature`, `!bytes.EqualFold(b[:4], []byte(Signature))`,
	}}},
	{"wrong-length-drops-link", "A packet whose length does not fit its type closes the link.", "E009", S1, []Edit{{
		"node/cluster/recv.go", `if verdict.Action == bus.CloseLink {`, `if verdict.Action == bus.CloseLink || verdict.Rule == bus.RuleLengthMismatch {`,
	}}},
	{"cross-slot-reason-reworded", "A migration ended by a cross-slot command gives a changed slot table as its reason.", "E011", S1, []Edit{{
		"node/asm/migrate.go", `"propagating cross slot command"`, `"slots configuration updated"`,
	}}},
	{"highest-port-refused", "The node refuses to start on port 55535.", "E014", S1, []Edit{{
		"node/server/listen.go", `port > 65535-busOffset`, `port >= 65535-busOffset`,
	}}},
	{"high-port-refused-with-bus-port", "A port above 55535 is refused although cluster-port is set.", "E014", S1, []Edit{{
		"node/server/listen.go", `set.BusPort == 0 && port`, `port`,
	}}},
	{"gossip-swaps-ping-for-pong", "A gossip entry carries the time of the last pong in the field for the pending ping.", "E015", S1, []Edit{{
		"node/cluster/ping.go", `uint32(p.pingSent / 1000)`, `uint32(p.pongReceived / 1000)`,
	}}},
	{"gossip-names-receiver", "The node gossips to a peer about that peer itself.", "E015", S1, []Edit{{
		"node/cluster/ping.go", ` || p == l.peer`, ``,
	}}},
	{"empty-message-not-sent", "An empty message is not published to other nodes.", "E017", S1, []Edit{{
		"node/cluster/admin.go", `n.propagate(r)`, `if len(r.Message) > 0 {
			n.propagate(r)
		}`,
	}}},
	{"reconnect-restarts-ping-clock", "A reconnect restarts the wait for an unanswered ping.", "E020", S2, []Edit{{
		"node/cluster/link.go", `n.setPingSent(p, pending)`, `n.setPingSent(p, n.now)`,
	}}},
	{"lone-master-never-fails-peer", "The only master with slots does not turn its own suspicion into FAIL.", "E016", S1, []Edit{{
		"node/cluster/tick.go", `n.size == 1 {`, `n.size == 0 {`,
	}}},
	{"broadcast-displaces-save", "The deferred save is skipped when a PONG broadcast is due too.", "E021", S2, []Edit{{
		"node/cluster/node.go", `if t&todoSave != 0 {`, `if t&(todoSave|todoBroadcastPong) == todoSave {`,
	}}},
	{"slaveof-named-in-refusal", "The refusal of SLAVEOF names SLAVEOF instead of REPLICAOF.", "E023", S1, []Edit{{
		"node/command/servercmd.go", `"slaveof":     func(_ *Engine, c *Client) { c.err("ERR REPLICAOF`, `"slaveof":     func(_ *Engine, c *Client) { c.err("ERR SLAVEOF`,
	}}},
	{"migrate-reports-last-refusal", "MIGRATE reports the last error of the target instead of the first.", "E025", S1, []Edit{{
		"node/command/migrate.go", `if refusal == "" {
				refusal = r[1:]
			}`, `refusal = r[1:]`,
	}}},
	{"expired-restore-keeps-old-key", "RESTORE REPLACE with a time in the past leaves the old value.", "E025", S2, []Edit{{
		"node/command/dump.go", `			e.DB.Delete(key)
`, ``,
	}}},
	{"countkeys-shares-slot-error", "COUNTKEYSINSLOT refuses a slot out of range with the error text of ADDSLOTS.", "E001", S1, []Edit{{
		"node/command/clusterview.go", `c.err("ERR Invalid slot")`, `c.err(badSlot)`,
	}}},
	{"replicas-refuses-slaveless-master", "CLUSTER REPLICAS says that a master without replicas is no master.", "E001", S1, []Edit{{
		"node/command/clusterview.go", `case v.Nodes[i].Replica():`, `case len(v.Nodes[i].Replicas) == 0:`,
	}}},
	{"counted-keys-lose-the-last", "Routing overlooks the last of several keys behind a key count.", "E002", S2, []Edit{{
		"node/command/table/keyspec.go", `last = first + (int(n)-1)*step`, `last = first + max(int(n)-2, min(int(n)-1, 0))*step`,
	}}},
	{"shard-channel-counts-as-absent", "A shard channel of a migrating slot counts as an absent key and gets ASK.", "E002", S2, []Edit{{
		"node/cluster/route.go", `i < q.ShardFrom`, `i <= q.ShardFrom`,
	}}},
	{"waiter-moved-from-importing-slot", "A client blocked in an importing slot is redirected to the owner.", "E005", S1, []Edit{{
		"node/cluster/route.go", `owner == n.myself || n.importing[s] != nil:`, `owner == n.myself:`,
	}}},
	{"collision-on-outdated-packet", "A packet with an older config epoch triggers collision handling by the stored epoch.", "E007", S2, []Edit{{
		"node/cluster/recv.go", ` && pkt.ConfigEpoch == n.myself.configEpoch`, ``,
	}}},
	{"disowned-slot-stays-protected", "A slot that its owner stopped claiming still needs a higher epoch to be taken.", "E008", S2, []Edit{{
		"node/cluster/claim.go", `n.notClaiming = n.notClaiming.Union(&silent)`, `_ = silent`,
	}}},
	{"length-mismatch-drops-link", "A packet whose length does not fit its type closes the link.", "E009", S1, []Edit{{
		"node/cluster/recv.go", `verdict.Action == bus.CloseLink`, `verdict.Action == bus.CloseLink || verdict.Rule == bus.RuleLengthMismatch`,
	}}},
	{"crossslot-ignored-after-snapshot", "A cross-slot write cancels a migration only while the snapshot is being sent.", "E011", S2, []Edit{{
		"node/asm/migrate.go", `t.migrating.crossSlot = true`, `t.migrating.crossSlot = t.State == SendSnapshotAndStream`,
	}}},
	{"archive-lists-oldest-first", "MIGRATION STATUS ALL lists finished tasks oldest first.", "E011", S1, []Edit{{
		"node/asm/manager.go", `slices.Insert(m.archived, 0, t)`, `append(m.archived, t)`,
	}}},
	{"missing-bind-address-skipped", "A mandatory bind address that the machine lacks is skipped.", "E014", S1, []Edit{{
		"node/server/listen.go", `a.optional && `, ``,
	}}},
	{"gossip-names-its-receiver", "Gossip includes an entry about the receiver.", "E015", S1, []Edit{{
		"node/cluster/ping.go", ` || p == l.peer`, ``,
	}}},
	{"gossip-ping-time-in-ms", "Gossip gives the time of a pending ping in milliseconds.", "E015", S1, []Edit{{
		"node/cluster/ping.go", `uint32(p.pingSent / 1000)`, `uint32(p.pingSent)`,
	}}},
	{"deferred-save-needs-fsync-flag", "A deferred save happens only if an fsync was requested too.", "E021", S2, []Edit{{
		"node/cluster/node.go", `if t&todoSave != 0 {`, `if t&todoSave != 0 && t&todoSync != 0 {`,
	}}},
	{"deferred-pong-to-siblings-only", "The deferred PONG broadcast reaches only replicas of the node's shard.", "E021", S1, []Edit{{
		"node/cluster/node.go", `n.broadcastPong(false)`, `n.broadcastPong(true)`,
	}}},
	{"keyless-script-spans-slots", "A shebang script without declared keys may touch several slots.", "E024", S2, []Edit{{
		"node/command/scriptrun.go", `r.slot = route.Slot`, `return ""`,
	}}},
}

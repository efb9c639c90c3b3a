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
}

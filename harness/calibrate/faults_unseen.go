package calibrate

// unseen is a second set of mistakes that a model wrote from the contract and the node's source, without seeing the cases.
var unseen = []Fault{
	{"countkeys-zero-while-importing", "COUNTKEYSINSLOT and GETKEYSINSLOT show no keys in a slot that is being imported.", "E001", S1, []Edit{{
		"node/command/clusterview.go", "e.Cluster.Owns(s) || e.Cluster.Importing(s)", "e.Cluster.Owns(s)",
	}}},
	{"getkeys-refuses-count-zero", "GETKEYSINSLOT refuses a count of zero.", "E001", S1, []Edit{{
		"node/command/clusterview.go", "limit < 0", "limit <= 0",
	}}},
	{"slots-ok-includes-suspected", "CLUSTER INFO counts the slots of a suspected master as ok.", "E008", S1, []Edit{{
		"node/cluster/save.go", "assigned-pfail-fail", "assigned-fail",
	}}},
	{"tag-closer-sought-from-start", "The closing brace of a hash tag is searched from the start of the key.", "E002", S2, []Edit{{
		"slot/slot.go", "bytes.IndexByte(tag, '}')", "bytes.IndexByte(key, '}') - start - 1",
	}}},
	{"expired-key-counts-as-here", "An expired key that is still stored counts as present in a migrating slot.", "E002", S2, []Edit{{
		"node/command/route.go", "e.DB.Peek(key, e.now) != nil", "e.DB.Holds(string(key))",
	}}},
	{"migrate-local-only-on-source", "MIGRATE is redirected on a node that imports the slot.", "E002", S1, []Edit{{
		"node/cluster/route.go", "(migrating || importing) && q.Migrate", "migrating && q.Migrate",
	}}},
	{"ask-names-ip-always", "ASK names the target's IP address whatever endpoint type is preferred.", "E003", S1, []Edit{{
		"node/cluster/route.go", "return n.redirect(RouteAsk, s, n.migrating[s], q.TLS)", "r := n.redirect(RouteAsk, s, n.migrating[s], q.TLS)\nr.Host = n.migrating[s].ip\nreturn r",
	}}},
	{"importer-tryagain-needs-one-key", "An importing node serves a multi-key command when all of its keys are missing.", "E002", S2, []Edit{{
		"node/cluster/route.go", "distinct && absent > 0", "distinct && absent > 0 && present > 0",
	}}},
	{"asking-outlives-unknown-command", "ASKING stays in effect after an unknown command.", "E004", S1, []Edit{{
		"node/command/process.go", "c.cmd != cmdAsking &&", "c.cmd != nil && c.cmd != cmdAsking &&",
	}}},
	{"replica-shard-channel-needs-readonly", "A replica redirects SSUBSCRIBE unless the client sent READONLY.", "E017", S1, []Edit{{
		"node/cluster/route.go", "(q.ReadOnly || q.ShardPubSub)", "q.ReadOnly",
	}}},
	{"blocked-reader-on-any-replica", "A READONLY client stays blocked on a replica whose master lost the slot.", "E005", S2, []Edit{{
		"node/cluster/route.go", "!q.Write && n.myself.isReplica() && n.myself.master == owner", "!q.Write && n.myself.isReplica()",
	}}},
	{"blocked-stays-if-reads-allowed", "Blocked clients keep waiting in a cluster that is down if reads are allowed then.", "E005", S1, []Edit{{
		"node/cluster/route.go", "if n.state != bus.StateOK {\n\t\treturn", "if n.state != bus.StateOK && !n.set.AllowReadsWhenDown {\n\t\treturn",
	}}},
	{"demotion-keeps-blocked-connection", "A client that is unblocked because its node becomes a replica keeps its connection.", "E005", S1, []Edit{{
		"node/command/block.go", "c.flags |= closing", "",
	}}},
	{"startup-claim-only-in-memory", "Slots claimed at startup for their keys are not written to nodes.conf.", "E006", S1, []Edit{{
		"node/cluster/slots.go", "n.saveNow()", "n.later(todoUpdateState)",
	}}},
	{"loaded-epoch-raised-to-own-only", "At startup the current epoch is raised to the node's own config epoch but not to those of other nodes.", "E006", S2, []Edit{{
		"node/cluster/load.go", "n.maxEpoch()", "max(n.currentEpoch, n.myself.configEpoch)",
	}}},
	{"loaded-failure-has-no-time", "A master loaded with the fail flag loses it at its first PONG.", "E006", S1, []Edit{{
		"node/cluster/load.go", "p.failTime = n.now", "p.failTime = 0",
	}}},
	{"collision-skips-empty-sender", "An epoch collision with a master that has no slots is left unresolved.", "E007", S1, []Edit{{
		"node/cluster/epoch.go", "|| !sender.isMaster() ||", "|| !sender.isMaster() || sender.numSlots == 0 ||",
	}}},
	{"collision-increments-own-epoch", "After a collision the node increments its config epoch instead of taking the new current epoch.", "E007", S2, []Edit{{
		"node/cluster/epoch.go", "n.myself.configEpoch = n.currentEpoch\n\tn.saveNow()", "n.myself.configEpoch++\n\tn.saveNow()",
	}}},
	{"minority-ok-without-coverage", "A node in a minority stays up when full coverage is not required.", "E008", S2, []Edit{{
		"node/cluster/state.go", "if reachable < n.quorum() {", "if n.set.RequireFullCoverage && reachable < n.quorum() {",
	}}},
	{"replica-waits-to-rejoin", "A replica also waits for the rejoin delay before it reports the cluster as up.", "E008", S1, []Edit{{
		"node/cluster/state.go", "n.myself.isMaster() && n.now-n.minorityTime", "n.now-n.minorityTime",
	}}},
	{"update-epoch-not-stored", "An UPDATE moves the slots but leaves their new owner's config epoch as it was.", "E008", S2, []Edit{{
		"node/cluster/claim.go", "p.configEpoch = body.ConfigEpoch", "",
	}}},
	{"ext-aligned-to-four", "An extension whose length is a multiple of four but not of eight passes the padding check.", "E009", S2, []Edit{{
		"wire/bus/check.go", "size%ExtAlign != 0", "size%4 != 0",
	}, {
		"wire/bus/ext.go", "n%ExtAlign != 0", "n%4 != 0",
	}}},
	{"invalid-packet-not-counted", "A packet with a wrong length is left out of the received message counts.", "E009", S1, []Edit{{
		"node/cluster/recv.go", "t := frameType(frame); t.Known()", "t := frameType(frame); t.Known() && verdict.Rule != bus.RuleLengthMismatch",
	}}},
	{"stranger-update-believed", "An UPDATE from an unknown node is applied.", "E009", S2, []Edit{{
		"node/cluster/recv.go", "if sender != nil {\n\t\t\tn.handleUpdate(body)\n\t\t}", "n.handleUpdate(body)",
	}}},
	{"votes-carried-into-retry", "Votes from an expired election still count in the next one.", "E010", S2, []Edit{{
		"node/cluster/election.go", "v.count, v.sent, v.rank = 0, false, n.rank()", "v.sent, v.rank = false, n.rank()",
	}}},
	{"asm-streams-other-slots", "The source of an atomic migration also streams writes to slots outside the task.", "E011", S2, []Edit{{
		"node/asm/migrate.go", "case t.Slots.Has(uint16(of)):", "default:",
	}}},
	{"asm-cancel-any-id", "CLUSTER MIGRATION CANCEL ID cancels the running task whatever id is given.", "E011", S1, []Edit{{
		"node/asm/manager.go", "m.task.ID == id && ", "",
	}}},
	{"asm-forgotten-destination-kept", "An atomic migration goes on after the source forgets its destination.", "E011", S1, []Edit{{
		"node/asm/manager.go", " && (t.Dest.IsZero() || m.node.Knows(t.Dest))", "",
	}}},
	{"address-guard-refuses-colons", "The check for unsafe addresses also rejects the colons of a valid IPv6 address.", "E012", S1, []Edit{{
		"node/cluster/handshake.go", "return addressBytes[c]", "return c != ':' && addressBytes[c]",
	}}},
	{"slots-hides-suspected-replica", "CLUSTER SLOTS leaves out a replica that is only suspected.", "E013", S1, []Edit{{
		"node/command/clusterview.go", "return !n.Flags.Any(bus.FlagFail)", "return !n.Flags.Any(bus.FlagFail|bus.FlagPFail)",
	}}},
	{"shards-loading-before-fail", "CLUSTER SHARDS reports a failed replica with offset zero as loading.", "E013", S1, []Edit{{
		"node/command/clusterview.go", "if n.Flags.Any(bus.FlagFail) {", "if health == \"online\" && n.Flags.Any(bus.FlagFail) {",
	}}},
	{"bus-port-follows-announced-port", "The announced bus port is derived from cluster-announce-port instead of the listening port.", "E014", S2, []Edit{{
		"node/cluster/config.go", "tcp = s.AnnouncePort", "tcp, bus = s.AnnouncePort, s.AnnouncePort+busPortIncrement",
	}}},
	{"forgotten-ext-carries-deadline", "The forgotten-node extension carries the expiry time instead of the seconds left.", "E015", S1, []Edit{{
		"node/cluster/ext.go", "f.expire-now", "f.expire",
	}}},
	{"peer-nofailover-sticks", "A peer keeps the nofailover flag after it stops announcing it.", "E015", S1, []Edit{{
		"node/cluster/recv.go", "pkt.Flags&bus.FlagNoFailover, bus.FlagNoFailover)", "pkt.Flags&bus.FlagNoFailover, 0)",
	}}},
	{"repeated-report-keeps-old-time", "A repeated failure report does not renew the earlier one.", "E016", S1, []Edit{{
		"node/cluster/failure.go", "p.reports[i].time = n.now", "",
	}}},
	{"forgotten-master-still-reports", "The failure reports of a forgotten master still count.", "E016", S2, []Edit{{
		"node/cluster/peer.go", "n.delFailReport(q, p)", "n.delFailReport(p, q)",
	}}},
	{"publish-skips-suspected-nodes", "Broadcasts such as PUBLISH skip connected nodes that are suspected or marked as failed.", "E017", S1, []Edit{{
		"node/cluster/ping.go", "!p.flags.Any(bus.FlagMyself | bus.FlagHandshake)", "!p.flags.Any(bus.FlagMyself | bus.FlagHandshake | flagsFailing)",
	}}},
	{"new-master-keeps-shard-subscribers", "A replica that moves to another shard keeps the subscribers of its old shard channels.", "E017", S1, []Edit{{
		"node/cluster/replicate.go", "n.changed, n.anyChanged, n.lastChanged = others, true, slot.Count-1", "_ = others",
	}}},
	{"barrier-counts-suspected-replicas", "Suspected replicas count towards the migration barrier.", "E018", S1, []Edit{{
		"node/cluster/migration.go", "!r.flags.Any(flagsFailing)", "!r.failed()",
	}}},
	{"manual-offset-from-unpaused-packet", "A manual failover takes the master's offset from a packet without the PAUSED flag.", "E019", S2, []Edit{{
		"node/cluster/manualfailover.go", " || !pkt.MFlags.Has(bus.MFlagPaused)", "",
	}}},
	{"no-failover-setting-stops-manual", "The setting cluster-replica-no-failover also stops a manual failover.", "E019", S1, []Edit{{
		"node/cluster/election.go", "(n.set.ReplicaNoFailover && !manual)", "n.set.ReplicaNoFailover",
	}}},
	{"meet-repeated-on-reconnect", "A node that was met is greeted with MEET again on every reconnect.", "E020", S1, []Edit{{
		"node/cluster/link.go", "n.setFlags(p, 0, bus.FlagMeet)", "",
	}}},
	{"hostname-change-not-written", "A changed hostname is not saved to nodes.conf.", "E015", S1, []Edit{{
		"node/cluster/settings.go", "p.hostname = name\n\t\tn.later(todoSave)", "p.hostname = name",
	}}},
	{"hard-reset-keeps-last-vote", "A hard reset keeps the epoch of the last vote.", "E022", S1, []Edit{{
		"node/cluster/reset.go", "n.currentEpoch, n.lastVoteEpoch, n.myself.configEpoch = 0, 0, 0", "n.currentEpoch, n.myself.configEpoch = 0, 0",
	}}},
	{"publish-passes-failover-pause", "PUBLISH runs while writes are paused for a manual failover.", "E019", S1, []Edit{{
		"node/command/process.go", "mayReplicate := flags&(table.Write|table.MayReplicate) != 0", "mayReplicate := flags&table.Write != 0",
	}}},
	{"exec-flags-of-last-command", "EXEC counts as a write only if the last queued command is one.", "E024", S2, []Edit{{
		"node/command/multi.go", "c.queueFlags |= flags", "c.queueFlags = flags",
	}}},
	{"migrate-stops-deleting-at-error", "MIGRATE keeps the keys that the target accepted after it refused an earlier one.", "E025", S2, []Edit{{
		"node/command/migrate.go", "} else if !m.copy {", "} else if !m.copy && refusal == \"\" {",
	}}},
	{"replica-stays-at-old-address", "A replica keeps replicating from the old address after its master announces a new one.", "E026", S2, []Edit{{
		"node/cluster/handshake.go", "n.follow(p)", "",
	}}},
}

package calibrate

// blind holds mistakes that a model wrote from the contract and the node's source, without seeing the cases or the rest of the registry.
var blind = []Fault{
	{"addslots-keeps-import", "ADDSLOTS leaves the slot marked as importing.", "E022", S1, []Edit{{
		slotsFile, "n.setImporting(s, nil)\n\t\tif del {", "if del {\nn.setImporting(s, nil)",
	}}},
	{"ranges-applied-one-by-one", "ADDSLOTSRANGE keeps the earlier ranges when a later one runs backwards.", "E022", S2, []Edit{{
		slotsFile, `if r.Start > r.End {`, "if r.Start > r.End {\nn.assign(&chosen, del)",
	}}},
	{"flushslots-closes-slots", "FLUSHSLOTS also clears the importing and migrating marks.", "E022", S1, []Edit{{
		slotsFile, `n.delSlots(n.myself)`, "n.delSlots(n.myself)\nn.closeSlots()",
	}}},
	{"soft-reset-changes-shard", "A soft reset gives the node a new shard id.", "E022", S1, []Edit{{
		"node/cluster/reset.go", `n.blacklist = nil`, "n.blacklist = nil\nn.myself.shardID = n.randomID()",
	}}},
	{"replica-with-keys-cannot-move", "REPLICATE is refused on a replica that holds keys.", "E022", S1, []Edit{{
		"node/cluster/replicate.go", `n.myself.isMaster() && (n.myself.numSlots != 0 || r.Keys != 0)`,
		`n.myself.numSlots != 0 || r.Keys != 0`,
	}}},
	{"imported-keys-not-counted", "COUNTKEYSINSLOT and GETKEYSINSLOT ignore a slot that is being imported.", "E001", S1, []Edit{{
		viewFile, `e.Cluster.Owns(s) || e.Cluster.Importing(s)`, `e.Cluster.Owns(s)`,
	}}},
	{"only-last-key-compared", "The cross-slot check compares only the first key and the last.", "E002", S2, []Edit{{
		routeFile, `spansSlots(q.Keys[1:], s)`, `spansSlots(q.Keys[len(q.Keys)-1:], s)`,
	}}},
	{"migrate-local-on-source-only", "MIGRATE is redirected on the importing node.", "E025", S1, []Edit{{
		routeFile, `(migrating || importing) && q.Migrate`, `migrating && q.Migrate`,
	}}},
	{"channel-hides-earlier-keys", "A queued SPUBLISH exempts the keys queued before it from the migration check.", "E024", S2, []Edit{{
		queryFile, `true, len(refs)`, `true, 0`,
	}}},
	{"stale-migration-mark-asks", "A node that has lost a migrating slot keeps answering ASK.", "E002", S1, []Edit{{
		routeFile, `owner == n.myself && n.migrating[s] != nil`, `n.migrating[s] != nil`,
	}}},
	{"ask-always-names-ip", "ASK ignores cluster-preferred-endpoint-type.", "E003", S1, []Edit{{
		routeFile, `return n.redirect(RouteAsk, s, n.migrating[s], q.TLS)`,
		"r := n.redirect(RouteAsk, s, n.migrating[s], q.TLS)\nr.Host = n.migrating[s].ip\nreturn r",
	}}},
	{"failed-owner-is-unbound", "A slot whose owner has failed is reported as not served.", "E003", S1, []Edit{{
		routeFile, `if owner == nil {`, `if owner == nil || owner.failed() && n.state == bus.StateOK {`,
	}}},
	{"import-serves-all-absent", "The importing node serves a multi-key command when all of its keys are missing.", "E002", S2, []Edit{{
		routeFile, `if distinct && absent > 0 {`, `if distinct && absent > 0 && present > 0 {`,
	}}},
	{"redirect-brackets-address", "Redirects put an IPv6 address in brackets.", "E003", S1, []Edit{{
		routeFile, `b = append(b, r.Host...)`,
		"if bytes.ContainsRune([]byte(r.Host), ':') {\nr.Host = \"[\" + r.Host + \"]\"\n}\nb = append(b, r.Host...)",
	}}},
	{"asking-ignores-cluster-down", "ASKING lets a command through while the cluster is down.", "E004", S2, []Edit{{
		routeFile, "if n.state != bus.StateOK {\n\t\tswitch {",
		"if n.state != bus.StateOK && !(importing && q.Asking) {\nswitch {",
	}}},
	{"asking-clears-readonly", "ASKING replaces READONLY, as if a client had only one mode.", "E004", S1, []Edit{{
		commandsFile, `c.flags |= asking;`, `c.flags = c.flags&^readOnly | asking;`,
	}}},
	{"asking-survives-unknown-command", "An unknown command does not use up ASKING.", "E004", S1, []Edit{{
		processFile, `if c.cmd != cmdAsking && !c.has(inMulti) {`,
		`if c.cmd != nil && c.cmd != cmdAsking && !c.has(inMulti) {`,
	}}},
	{"asking-suppresses-ask", "After ASKING, the migrating node serves keys that it no longer has.", "E004", S2, []Edit{{
		routeFile, `if migrating && absent > 0 {`, `if migrating && absent > 0 && !q.Asking {`,
	}}},
	{"blocked-with-timeout-stays", "Only clients that block without a timeout are redirected.", "E005", S1, []Edit{{
		blockFile, `case len(b.keys) > 0:`, `case len(b.keys) > 0 && b.until == 0:`,
	}}},
	{"blocked-group-reader-stays", "A client blocked in XREADGROUP is not redirected.", "E005", S1, []Edit{{
		blockFile, `case len(b.keys) > 0:`, `case len(b.keys) > 0 && !b.orGone:`,
	}}},
	{"blocked-reader-outlasts-outage", "With cluster-allow-reads-when-down, a blocked reader keeps waiting while the cluster is down.", "E005", S1, []Edit{{
		routeFile, "bus.StateOK {\n\t\treturn",
		"bus.StateOK && (q.Write || !n.set.AllowReadsWhenDown) {\nreturn",
	}}},
	{"blocked-redirect-not-counted", "A redirect sent to a blocked client is missing from INFO errorstats.", "E005", S1, []Edit{{
		blockFile, `e.countError(c.Out[start:])`, `_ = start`,
	}}},
	{"startup-claim-bumps-epoch", "Claiming an unassigned slot at startup raises the config epoch.", "E006", S2, []Edit{{
		slotsFile, `if claimed {`, "if claimed {\nn.bumpEpoch()",
	}}},
	{"startup-claims-unowned-import", "At startup the node claims a slot that it is importing if the slot has no owner.", "E006", S2, []Edit{{
		slotsFile, `case n.importing[s] != nil:`, `case n.importing[s] != nil && n.slots[s] != nil:`,
	}}},
	{"startup-drops-migrating-keys", "At startup the node deletes the keys of a slot that it is migrating.", "E006", S2, []Edit{{
		slotsFile, `case n.slots[s] != n.myself:`, `case n.slots[s] != n.myself || n.migrating[s] != nil:`,
	}}},
	{"startup-forgets-nofailover", "The nofailover flag of other nodes is not restored from nodes.conf.", "E006", S1, []Edit{{
		loadFile, `n.setFlags(p, line.Flags, 0)`, `n.setFlags(p, line.Flags&^bus.FlagNoFailover, 0)`,
	}}},
	{"saved-address-cut-at-first-colon", "An address in nodes.conf is split at its first colon, which breaks IPv6.", "E006", S1, []Edit{{
		"node/nodesconf/address.go", `strings.LastIndexByte(`, `strings.IndexByte(`,
	}}},
	{"collision-needs-sender-slots", "An epoch collision with a master that has no slots is ignored.", "E007", S1, []Edit{{
		epochFile, `|| !sender.isMaster() ||`, `|| !sender.isMaster() || sender.numSlots == 0 ||`,
	}}},
	{"collision-ignored-in-pong", "An epoch collision is noticed in a PING but not in a PONG.", "E007", S1, []Edit{{
		recvFile, `n.handleEpochCollision(sender)`,
		"if pkt.Type != bus.TypePong {\nn.handleEpochCollision(sender)\n}",
	}}},
	{"collision-compares-id-prefix", "The tie-break compares only the first eight characters of the ids.", "E007", S2, []Edit{{
		epochFile, `sender.id[:], n.myself.id[:]`, `sender.id[:8], n.myself.id[:8]`,
	}}},
	{"epochs-compared-as-signed", "A current epoch of 2^63 or more is treated as negative.", "E007", S2, []Edit{{
		recvFile, `max(n.currentEpoch, pkt.CurrentEpoch)`,
		`uint64(max(int64(n.currentEpoch), int64(pkt.CurrentEpoch)))`,
	}}},
	{"partial-coverage-skips-quorum", "With cluster-require-full-coverage off, a node in the minority stays up.", "E008", S2, []Edit{{
		stateFile, `if reachable < n.quorum() {`,
		`if reachable < n.quorum() && (n.set.RequireFullCoverage || n.size == 0) {`,
	}}},
	{"forget-leaves-state", "FORGET of a slot owner does not recompute the cluster state.", "E008", S2, []Edit{{
		forgetFile, "n.later(todoUpdateState | todoSave)\n\treturn ok", "n.later(todoSave)\nreturn ok",
	}}},
	{"claims-of-failed-master-ignored", "Slots claimed by a master that is marked as failed are ignored.", "E008", S2, []Edit{{
		claimFile, "if sender.isMaster() {\n\t\tn.believeSlots",
		"if sender.isMaster() && !sender.failed() {\nn.believeSlots",
	}}},
	{"unknown-type-closes-link", "A packet of an unknown type closes the link.", "E009", S1, []Edit{{
		recvFile, `case *bus.Unknown:`, "case *bus.Unknown:\nn.closeLink(l)",
	}}},
	{"unknown-extension-ends-parsing", "Extensions that follow an unknown one are ignored.", "E009", S1, []Edit{{
		"node/cluster/ext.go", `for i := range body.Exts {`,
		"for i := range body.Exts {\nif i > 0 && body.Exts[i-1].Type > bus.ExtSecret {\nbreak\n}",
	}}},
	{"gossip-before-bad-id-applied", "Gossip entries that precede an invalid id are applied.", "E009", S2, []Edit{{
		gossipFile, "who, bad)\n\t\treturn",
		"who, bad)\ni := 0\nfor body.Gossip[i].ID.Valid() {\ni++\n}\nbody.Gossip = body.Gossip[:i]",
	}}},
	{"stranger-raises-epoch", "The current epoch is taken from the packet of an unknown node.", "E009", S2, []Edit{{
		recvFile, `switch body := pkt.Body.(type) {`,
		"if sender == nil && pkt.Type == bus.TypePing {\nn.currentEpoch = max(n.currentEpoch, pkt.CurrentEpoch)\n}\nswitch body := pkt.Body.(type) {",
	}}},
	{"forced-vote-skips-slot-epochs", "A forced vote request is granted even if its slots have a newer owner.", "E010", S2, []Edit{{
		voteFile, `if !n.unclaimed(s) &&`, `if !pkt.MFlags.Has(bus.MFlagForceAck) && !n.unclaimed(s) &&`,
	}}},
	{"denied-request-uses-vote", "A request denied for stale slots still uses up the vote of that epoch.", "E010", S1, []Edit{{
		voteFile, `for s := range pkt.Slots.All() {`,
		"n.lastVoteEpoch = n.currentEpoch\nfor s := range pkt.Slots.All() {",
	}}},
	{"vote-from-later-epoch-dropped", "A vote counts only if its epoch equals that of the election.", "E010", S1, []Edit{{
		voteFile, `pkt.CurrentEpoch >= n.vote.epoch`, `pkt.CurrentEpoch == n.vote.epoch`,
	}}},
	{"winner-takes-current-epoch", "The winner takes the current epoch instead of the epoch it was elected in.", "E010", S2, []Edit{{
		electionFile, `me.configEpoch = v.epoch`, `me.configEpoch = n.currentEpoch`,
	}}},
	{"no-vote-for-nofailover", "A replica with the nofailover flag gets no vote, even in a manual failover.", "E019", S1, []Edit{{
		voteFile, `case sender.isMaster():`, `case sender.isMaster() || sender.flags.Any(bus.FlagNoFailover):`,
	}}},
	{"snapshot-restores-without-ttl", "An atomic migration drops the expiry of keys that are not strings.", "E011", S2, []Edit{{
		"node/command/asmsend.go", `strconv.AppendInt(nil, o.Expire(), 10)`, `[]byte("0")`,
	}}},
	{"multi-key-write-cancels-migration", "A write to several keys of one slot cancels an atomic migration.", "E011", S1, []Edit{{
		"node/command/asmsend.go", `if i > 0 && s != of {`, `if i > 0 {`,
	}}},
	{"stream-gets-first-write-only", "Only the first write of a transaction reaches the importing node.", "E011", S2, []Edit{{
		"node/command/asmsend.go", `e.moves.Feed(of, append([]byte(nil), unit[:n]...))`,
		"e.moves.Feed(of, append([]byte(nil), unit[:n]...))\nbreak",
	}}},
}

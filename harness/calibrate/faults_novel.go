package calibrate

// novel has model-written mistakes that were new to the registry, most of them outside the cluster core. Their author had not seen the cases.
var novel = []Fault{
	{"meet-extra-words-pass", "CLUSTER MEET ignores arguments after the bus port.", "E022", S1, []Edit{{
		"node/command/cluster.go", `if len(c.argv) > 5 {`, `if false {`,
	}}},
	{"slot-range-odd-bound-dropped", "ADDSLOTSRANGE ignores a last bound that has no partner.", "E022", S1, []Edit{{
		"node/command/cluster.go", `if len(c.argv)%2 == 1 {`, `if false {`,
	}, {
		"node/command/cluster.go", `i := 2; i < len(c.argv); i += 2`, `i := 2; i+1 < len(c.argv); i += 2`,
	}}},
	{"failover-typo-is-default", "CLUSTER FAILOVER with an unknown option starts an ordinary manual failover.", "E019", S2, []Edit{{
		"node/command/cluster.go", `default:
		c.syntax()
		return`, `default:`,
	}}},
	{"replicas-omits-failed-ones", "CLUSTER REPLICAS leaves out replicas that have failed.", "E001", S1, []Edit{{
		"node/command/clusterview.go", `c.array(len(v.Nodes[i].Replicas))`, `v.Nodes[i].Replicas = slices.DeleteFunc(slices.Clone(v.Nodes[i].Replicas), func(r int) bool { return v.Nodes[r].Flags.Any(bus.FlagFail) }); c.array(len(v.Nodes[i].Replicas))`,
	}}},
	{"nodes-reply-not-verbatim", "CLUSTER NODES is a bulk string in RESP3 instead of a verbatim one.", "E001", S1, []Edit{{
		"node/command/clusterview.go", `c.verbatim(e.Cluster.AppendNodes`, `c.bulk(e.Cluster.AppendNodes`,
	}}},
	{"getkeys-negative-count-lists-all", "GETKEYSINSLOT takes a negative count for no limit.", "E001", S1, []Edit{{
		"node/command/clusterview.go", `|| limit < 0 {`, `{`,
	}, {
		"node/command/clusterview.go", `if limit <= int64(n) {`, `if limit >= 0 && limit <= int64(n) {`,
	}}},
	{"sort-routed-by-first-store", "SORT with two STORE options is routed by the first destination.", "E002", S2, []Edit{{
		"node/command/table/getkeys.go", `"store") && i+1 < len(argv)`, `"store") && i+1 < len(argv) && store == 0`,
	}}},
	{"migrate-password-read-as-keyword", "Key extraction takes a MIGRATE password that reads KEYS for the option.", "E002", S1, []Edit{{
		"node/command/table/getkeys.go", `case "auth":
			i++`, `case "auth":`,
	}}},
	{"spublish-message-is-routed", "The message of SPUBLISH is routed as a second channel.", "E002", S2, []Edit{{
		"node/command/table/keyspec.go", `c.channels.Start+c.channels.Count)
	}
	for i := c.channels.Start; i < stop; i++ {
		buf = append(buf, Key{Pos: i})`, `c.channels.Start+c.channels.Count+1)
	}
	for i := c.channels.Start; i < stop; i++ {
		buf = append(buf, Key{Pos: i})`,
	}}},
	{"presence-check-sees-strings-only", "In an open slot, only string keys count as present.", "E002", S2, []Edit{{
		"node/command/route.go", `return e.DB.Peek(key, e.now) != nil`, `o := e.DB.Peek(key, e.now); return o != nil && o.Str != nil`,
	}}},
	{"redirect-counted-as-failed-call", "A redirected command counts as failed instead of rejected in INFO commandstats.", "E024", S1, []Edit{{
		"node/command/process.go", `e.count(cmd).rejected++`, `e.count(cmd).failed++`,
	}}},
	{"replica-says-readonly-before-moved", "A replica answers a write with READONLY instead of MOVED.", "E003", S2, []Edit{{
		"node/command/process.go", `var keys []table.Key`, `if text := e.roleRefuses(c, cmd, flags); text != "" && e.following() != nil { e.reject(c, text); return }; var keys []table.Key`,
	}}},
	{"oom-hides-redirect", "A node that is out of memory answers OOM for keys of other nodes.", "E024", S1, []Edit{{
		"node/command/process.go", `var keys []table.Key`, `if e.oomRefuses(c, cmd, flags) { e.reject(c, oomText); return }; var keys []table.Key`,
	}}},
	{"redirect-precedes-noauth", "A client that has not authenticated gets redirects instead of NOAUTH.", "E024", S1, []Edit{{
		"node/command/process.go", `if e.Unauthenticated(c) && !cmd.Has(table.NoAuth)`, `if e.Unauthenticated(c) && !cmd.Has(table.NoAuth) && (!cmd.Routed() || e.route(c, cmd, cmd.Flags, cmd.RoutingKeys(argv, nil)).Kind == cluster.RouteServe)`,
	}}},
	{"asking-outlives-discard", "ASKING stays in effect for the command after DISCARD.", "E004", S2, []Edit{{
		"node/command/process.go", `c.cmd != cmdAsking &&`, `c.cmd != cmdAsking && c.cmd != cmdDiscard &&`,
	}}},
	{"redirect-ends-readonly-mode", "A redirect ends the client's READONLY mode.", "E004", S1, []Edit{{
		"node/command/process.go", `c.Out = append(c.Out, '-')`, `c.flags &^= readOnly; c.Out = append(c.Out, '-')`,
	}}},
	{"second-asking-cancels-first", "A second ASKING in a row cancels the first.", "E004", S1, []Edit{{
		"node/command/cluster.go", `c.flags |= asking`, `c.flags ^= asking`,
	}}},
	{"asking-spent-on-blocking", "A command loses ASKING when it blocks, so it is redirected when its key arrives.", "E005", S2, []Edit{{
		"node/command/block.go", `b.argv = cloneArgs(c.argv)`, `b.argv = cloneArgs(c.argv); c.flags &^= asking`,
	}}},
	{"woken-command-not-routed", "A blocked command that is woken runs without being routed again.", "E005", S2, []Edit{{
		"node/command/process.go", `r.Kind != cluster.RouteServe &&`, `r.Kind != cluster.RouteServe && !e.repeats &&`,
	}}},
	{"multi-key-waiter-not-redirected", "A client that waits for several keys is not redirected.", "E005", S2, []Edit{{
		"node/command/block.go", `case len(b.keys) > 0:`, `case len(b.keys) == 1:`,
	}}},
	{"wait-outlives-demotion", "A client in WAIT keeps waiting when its node becomes a replica.", "E005", S1, []Edit{{
		"node/command/block.go", `b != nil && b.postponed == 0 {`, `b != nil && len(b.keys) > 0 {`,
	}}},
	{"wait-ended-by-clusterdown", "A client in WAIT gets CLUSTERDOWN when the cluster goes down.", "E005", S1, []Edit{{
		"node/command/block.go", `case len(b.keys) > 0:`, `case b.acks != nil:
if r := e.Cluster.RouteBlocked(cluster.BlockedQuery{Slot: -1}); r.Kind != cluster.RouteServe { e.unblock(c, func(c *Client) { c.err(r.Error()) }) }
case len(b.keys) > 0:`,
	}}},
	{"group-reader-misses-stream-removal", "A client in XREADGROUP keeps waiting when its stream is migrated or deleted.", "E005", S1, []Edit{{
		"node/command/xread.go", `orGone: grouped`, `orGone: grouped && false`,
	}}},
	{"new-master-keeps-blocked-readers", "A replica that gets another master does not unblock its waiting clients.", "E005", S1, []Edit{{
		"node/command/follow.go", `e.disconnectBlocked()`, `if e.master == nil { e.disconnectBlocked() }`,
	}}},
	{"startup-repair-not-logged", "Keys of foreign slots that are deleted at startup stay in the append-only file.", "E006", S2, []Edit{{
		"node/server/load.go", `s.engine.SetJournal(true)`, `s.engine.SetJournal(false)`,
	}, {
		"node/server/load.go", `s.performReady()`, `s.performReady(); if s.data != nil { s.engine.SetJournal(true) }`,
	}}},
	{"startup-repair-skipped-after-aof", "Slots and keys are not reconciled after loading an append-only file.", "E006", S2, []Edit{{
		"node/server/load.go", `s.engine.Reconcile()`, `if s.data == nil { s.engine.Reconcile() }`,
	}}},
	{"damaged-conf-starts-fresh", "A node with a damaged nodes.conf starts with a new identity.", "E006", S2, []Edit{{
		"node/server/persist.go", `nodesconf.Parse(text); err != nil {
		return f, nil, err`, `nodesconf.Parse(text); err != nil {
return f, nil, nil`,
	}}},
	{"conf-bus-port-derived", "Loading nodes.conf replaces each bus port with the client port plus 10000.", "E006", S2, []Edit{{
		"node/nodesconf/address.go", `if !hasBus {`, `if !hasBus || n.Port > 0 {`,
	}}},
	{"conf-nodename-not-loaded", "Human node names are dropped when nodes.conf is loaded.", "E006", S1, []Edit{{
		"node/nodesconf/address.go", `n.Nodename = value`, `n.Nodename = ""`,
	}}},
	{"conf-shard-id-not-loaded", "A restart ignores the shard ids in nodes.conf.", "E006", S1, []Edit{{
		"node/nodesconf/address.go", `n.ShardID = id`, `_ = id`,
	}}},
	{"conf-single-slot-dropped", "A slot that stands alone in nodes.conf is not loaded.", "E006", S2, []Edit{{
		"node/nodesconf/parse.go", `if lo > hi {`, `if lo >= hi {`,
	}}},
	{"conf-epoch-cut-to-word", "Config epochs in nodes.conf are read as 32-bit numbers.", "E006", S2, []Edit{{
		"node/nodesconf/parse.go", `strtoull(words[fieldEpoch].text)`, `uint64(uint32(strtoull(words[fieldEpoch].text)))`,
	}}},
	{"conf-keeps-last-open-slot", "Only the last open slot in nodes.conf is loaded.", "E006", S2, []Edit{{
		"node/nodesconf/parse.go", `append(n.Open, `, `append(n.Open[:0], `,
	}}},
	{"collision-waits-for-cluster-ok", "An epoch collision is left unresolved until all slots are served.", "E007", S2, []Edit{{
		"node/cluster/epoch.go", `|| !sender.isMaster() ||`, `|| !sender.isMaster() || !n.covered() ||`,
	}}},
	{"collision-with-failed-master-ignored", "An epoch collision with a master that is still marked as failed is ignored.", "E007", S2, []Edit{{
		"node/cluster/epoch.go", `|| !sender.isMaster() ||`, `|| !sender.isMaster() || sender.failed() ||`,
	}}},
	{"empty-masters-count-as-reachable", "Masters without slots count towards the reachable majority.", "E008", S2, []Edit{{
		"node/cluster/state.go", `if p.isMaster() && p.numSlots > 0 {`, `if p.isMaster() && p.numSlots == 0 && !p.flags.Any(flagsFailing) { reachable++ }; if p.isMaster() && p.numSlots > 0 {`,
	}}},
	{"rejoin-delay-after-coverage-gap", "A master also waits for the rejoin delay after a gap in slot coverage.", "E008", S1, []Edit{{
		"node/cluster/state.go", `if reachable < n.quorum() {`, `if reachable < n.quorum() || state == bus.StateFail {`,
	}}},
	{"lost-keys-dropped-in-one-slot", "A master that loses several slots at once deletes the keys of only the first.", "E008", S2, []Edit{{
		"node/command/effects.go", `s >= 0; s = op.Slots.Next(s + 1)`, `s >= 0; s = -1`,
	}}},
	{"short-frame-keeps-link", "A frame shorter than a header is skipped instead of closing the link.", "E009", S1, []Edit{{
		"wire/bus/frame.go", `if n < HeaderLen {`, `if n < PrefixLen {`,
	}, {
		"wire/bus/check.go", `if n == PrefixLen {`, `if n > PrefixLen && n < HeaderLen { return RuleLengthMismatch }; if n == PrefixLen {`,
	}}},
	{"unknown-type-header-dropped", "A packet of an unknown type is dropped before its header updates the epochs.", "E009", S1, []Edit{{
		"wire/bus/check.go", `return RuleUnknownType`, `return RuleLengthMismatch`,
	}}},
	{"empty-channel-packet-dropped", "A PUBLISH packet with an empty channel name is dropped as malformed.", "E009", S1, []Edit{{
		"wire/bus/check.go", `case c+m != n:`, `case c == 0 || c+m != n:`,
	}}},
	{"vote-on-mere-suspicion", "A master votes for a replica whose master it only suspects.", "E010", S2, []Edit{{
		"node/cluster/vote.go", `case !master.failed() &&`, `case !master.flags.Any(flagsFailing) &&`,
	}}},
	{"forced-vote-skips-spacing", "A forced vote request bypasses the pause between votes about one master.", "E010", S2, []Edit{{
		"node/cluster/vote.go", `n.now-master.votedTime < spacing`, `n.now-master.votedTime < spacing && !pkt.MFlags.Has(bus.MFlagForceAck)`,
	}}},
	{"late-votes-still-win", "Votes that arrive after the election has expired still win it.", "E010", S2, []Edit{{
		"node/cluster/election.go", `case age > authTimeout:`, `case age > authTimeout && v.count < n.quorum():`,
	}}},
	{"unsynced-replica-counts-as-fresh", "A replica that has never reached its master counts its data as fresh.", "E010", S2, []Edit{{
		"node/command/follow.go", `if e.MasterLinkUp() {`, `if !e.MasterLinkUp() && e.follower.DownSince == 0 { return e.steady }; if e.MasterLinkUp() {`,
	}}},
	{"flush-leaves-migration-running", "FLUSHALL does not cancel an atomic migration.", "E011", S2, []Edit{{
		"node/command/keys.go", `e.cancelMoves(string(c.argv[0]))`, ``,
	}}},
	{"client-pause-leaves-migration", "CLIENT PAUSE does not cancel an atomic migration.", "E011", S1, []Edit{{
		"node/command/clientcmd.go", `e.cancelMoves("client pause requested")`, ``,
	}}},
	{"delslots-leaves-migration", "DELSLOTS does not cancel an atomic migration of the slot.", "E011", S2, []Edit{{
		"node/command/asmcmd.go", `e.moves.CancelSlots(e.steady, &changed, "slots configuration updated")`, ``,
	}}},
	{"failed-import-keeps-partial-keys", "The keys of a cancelled import stay on the destination.", "E011", S2, []Edit{{
		"node/asm/import.go", `m.Schedule(&t.Slots)`, ``,
	}}},
	{"slot-snapshot-without-functions", "An atomic migration does not carry the function libraries.", "E011", S2, []Edit{{
		"node/command/asmsend.go", `e.functions.sources()`, `nil`,
	}}},
	{"slot-snapshot-functions-collide", "An atomic migration restores functions without REPLACE.", "E011", S1, []Edit{{
		"node/command/asmsend.go", `, []byte("REPLACE"))`, `)`,
	}}},
	{"trim-not-sent-to-replicas", "Replicas of the source keep the keys of atomically migrated slots.", "E011", S2, []Edit{{
		"node/command/asm.go", `e.repeatTrim(&f.Slots)`, ``,
	}}},
	{"trimslots-deletes-served-slot", "TRIMSLOTS deletes the keys of a slot that the node serves.", "E011", S2, []Edit{{
		"node/command/asmtrim.go", `if e.accessible(s) {`, `if e.Cluster.Importing(s) {`,
	}}},
	{"promoted-replica-keeps-half-import", "A promoted replica keeps the keys of its old master's unfinished import.", "E011", S2, []Edit{{
		"node/asm/replica.go", `m.trimForeign(&t.Slots)`, ``,
	}}},
	{"syncslots-open-to-any-client", "CLUSTER SYNCSLOTS is accepted from ordinary clients.", "E011", S2, []Edit{{
		"node/command/asmcmd.go", `!c.obeyed() && !c.has(internal)`, `false`,
	}}},
	{"import-retries-not-counted", "A migration that succeeds on a retry is reported with zero retries.", "E011", S1, []Edit{{
		"node/asm/import.go", `t.Retries++`, ``,
	}}},
	{"shards-suspect-reported-failed", "CLUSTER SHARDS reports a suspected node as failed.", "E013", S1, []Edit{{
		"node/command/clusterview.go", `if n.Flags.Any(bus.FlagFail) {`, `if n.Flags.Any(bus.FlagFail | bus.FlagPFail) {`,
	}}},
	{"shards-endpoint-always-address", "The endpoint in CLUSTER SHARDS ignores the preferred endpoint type.", "E013", S1, []Edit{{
		"node/command/clusterview.go", `c.text("endpoint")
	c.text(n.Endpoint)`, `c.text("endpoint")
c.text(n.IP)`,
	}}},
	{"slots-unknown-endpoint-lacks-ip", "With unknown-endpoint, the metadata of CLUSTER SLOTS lacks the IP.", "E013", S1, []Edit{{
		"node/command/clusterview.go", `v.Endpoint != cluster.EndpointIP`, `v.Endpoint == cluster.EndpointHostname`,
	}}},
	{"slots-lists-one-replica", "CLUSTER SLOTS lists at most one replica for a range.", "E013", S1, []Edit{{
		"node/command/clusterview.go", `nodes = append(nodes, n)`, `nodes = append(nodes, n); break`,
	}}},
	{"highest-legal-port-refused", "The node refuses port 55535.", "E014", S1, []Edit{{
		"node/server/listen.go", `port > 65535-busOffset`, `port >= 65535-busOffset`,
	}}},
	{"bus-binds-first-address-only", "The bus listens only on the first bind address.", "E014", S2, []Edit{{
		"node/server/listen.go", `s.spawn(func() { s.accept(l, accept) })`, `s.spawn(func() { s.accept(l, accept) }); if ls != &s.clients { break }`,
	}}},
	{"bus-listens-on-announced-port", "The bus listens on cluster-announce-bus-port.", "E014", S2, []Edit{{
		"node/server/listen.go", `busPort := set.BusPort`, `busPort := set.BusPort; if set.AnnounceBusPort != 0 { busPort = set.AnnounceBusPort }`,
	}}},
	{"busy-bus-port-tolerated", "The node starts although its bus port is taken.", "E014", S2, []Edit{{
		"node/server/listen.go", `|| noProtocol(err)`, `|| noProtocol(err) || ls != &s.clients`,
	}}},
	{"gossip-derives-bus-port", "Gossip gives a node's client port plus 10000 as its bus port.", "E015", S2, []Edit{{
		"node/cluster/ping.go", `uint16(p.cport)`, `uint16(p.port + 10000)`,
	}}},
	{"gossip-repeats-a-node", "One packet can name the same node twice in its gossip.", "E015", S1, []Edit{{
		"node/cluster/ping.go", `p.gossiped = n.pings`, ``,
	}}},
	{"header-state-always-ok", "Packets report the cluster as up while it is down.", "E015", S1, []Edit{{
		"node/cluster/ping.go", `me.flags, n.state`, `me.flags, bus.StateOK`,
	}}},
	{"nodename-change-not-announced", "A human node name set at run time is not sent to peers.", "E015", S1, []Edit{{
		"node/command/configcmd.go", `strings.HasPrefix(n, "cluster-"):
			reconfigure = true`, `strings.HasPrefix(n, "cluster-"):
reconfigure = reconfigure || n != "cluster-announce-human-nodename"`,
	}}},
	{"replica-keeps-fail-to-itself", "A replica that finds a majority for a failure does not broadcast FAIL.", "E016", S2, []Edit{{
		"node/cluster/failure.go", `n.broadcast(bus.TypeFail, n.build(bus.TypeFail, &n.fail))`, `if n.myself.isMaster() { n.broadcast(bus.TypeFail, n.build(bus.TypeFail, &n.fail)) }`,
	}}},
	{"fail-sent-to-masters-only", "FAIL is not sent to replicas.", "E016", S2, []Edit{{
		"node/cluster/ping.go", `n.send(p.out, t, frame)`, `if t != bus.TypeFail || p.isMaster() { n.send(p.out, t, frame) }`,
	}}},
	{"repeated-fail-restarts-clock", "A repeated FAIL message restarts the time until the flag can be cleared.", "E016", S1, []Edit{{
		"node/cluster/failure.go", `bus.FlagFail|bus.FlagMyself`, `bus.FlagMyself`,
	}}},
	{"script-publish-stays-local", "A message published by a script is not sent over the bus.", "E017", S2, []Edit{{
		"node/command/pubsub.go", `if e.standalone {`, `if e.standalone || c.has(inScript) {`,
	}}},
	{"publish-also-in-repl-stream", "PUBLISH also goes into the replication stream in cluster mode.", "E017", S1, []Edit{{
		"node/command/pubsub.go", `c.int(int64(n))`, `if !e.standalone { e.replicateOnly(c.argv) }; c.int(int64(n))`,
	}}},
	{"lost-slot-drops-all-channels", "Losing one slot unsubscribes the shard channels of all slots.", "E017", S1, []Edit{{
		"node/command/pubsub.go", `return !slots.Has(slot.Of([]byte(name)))`, `return slots.Empty()`,
	}}},
	{"lost-slot-drops-one-subscriber", "Only the first subscriber of a shard channel is removed when its slot moves.", "E017", S1, []Edit{{
		"node/command/pubsub.go", `slices.Clone(e.shards[name].list)`, `slices.Clone(e.shards[name].list[:1])`,
	}}},
	{"replica-moves-to-never-replicated", "A replica migrates to a master that never had replicas.", "E018", S2, []Edit{{
		"node/cluster/migration.go", `|| !p.flags.Any(flagMigrateTo) ||`, `||`,
	}, {
		"node/cluster/tick.go", `&& p.flags.Any(flagMigrateTo) {`, `{`,
	}}},
	{"replica-moves-to-slotless-master", "A replica migrates to an orphaned master without slots.", "E018", S2, []Edit{{
		"node/cluster/migration.go", `target == nil && p.numSlots > 0`, `target == nil`,
	}, {
		"node/cluster/tick.go", `working == 0 && p.numSlots > 0`, `working == 0`,
	}}},
	{"paused-master-pings-stream", "A master paused for a manual failover keeps writing PING to the replication stream.", "E019", S2, []Edit{{
		"node/command/replicas.go", `&& e.steady >= e.pause.failover &&`, `&&`,
	}}},
	{"paused-master-sends-getack", "WAIT advances the offset of a master paused for a manual failover.", "E019", S2, []Edit{{
		"node/command/wait.go", `if e.steady < e.pause.failover {`, `if false {`,
	}}},
	{"failover-pause-holds-reads", "The pause of a manual failover also holds read commands.", "E019", S1, []Edit{{
		"node/command/process.go", `if e.paused(mayReplicate) &&`, `if e.paused(mayReplicate || flags&table.ReadOnly != 0 && e.steady < e.pause.failover) &&`,
	}}},
	{"failover-end-lifts-client-pause", "The end of a manual failover also ends CLIENT PAUSE.", "E019", S1, []Edit{{
		"node/command/effects.go", `e.pause.failover = 0`, `e.pause.failover, e.pause.until = 0, 0`,
	}}},
	{"manual-failover-needs-nonzero-offset", "A manual failover never starts when the master's offset is zero.", "E019", S1, []Edit{{
		"node/cluster/manualfailover.go", `n.manual.masterOffset == -1`, `n.manual.masterOffset <= 0`,
	}}},
	{"ping-interval-setting-ignored", "cluster-ping-interval has no effect.", "E020", S1, []Edit{{
		"node/command/configcmd.go", `c.Int("cluster-ping-interval")`, `0`,
	}}},
	{"node-timeout-change-not-applied", "CONFIG SET cluster-node-timeout does not change the running timers.", "E020", S2, []Edit{{
		"node/command/configcmd.go", `strings.HasPrefix(n, "cluster-"):
			reconfigure = true`, `strings.HasPrefix(n, "cluster-"):
reconfigure = reconfigure || n != "cluster-node-timeout"`,
	}}},
	{"bus-dial-ignores-source-address", "Outgoing bus links ignore bind-source-addr.", "E014", S1, []Edit{{
		"node/server/link.go", `dialer := s.dialer(timeout)`, `dialer := s.dialer(timeout); dialer.LocalAddr = nil`,
	}}},
	{"conf-save-failure-survived", "The node keeps running when it cannot write nodes.conf.", "E021", S2, []Edit{{
		"node/server/ready.go", `err != nil && s.mayFail`, `err != nil`,
	}}},
	{"cleared-failure-not-saved", "Clearing a FAIL flag does not save nodes.conf.", "E016", S1, []Edit{{
		"node/cluster/failure.go", `0, bus.FlagFail)
		n.later(todoUpdateState | todoSave)`, `0, bus.FlagFail)
n.later(todoUpdateState)`,
	}}},
	{"saveconfig-hides-write-error", "CLUSTER SAVECONFIG answers OK when the file cannot be written.", "E022", S1, []Edit{{
		"node/server/ready.go", `s.refusal = err`, `s.refusal = nil`,
	}}},
	{"reset-keeps-own-config-epoch", "CLUSTER RESET HARD keeps the config epoch.", "E022", S2, []Edit{{
		"node/cluster/reset.go", `, n.myself.configEpoch = 0, 0, 0`, ` = 0, 0`,
	}}},
	{"demotion-drops-paused-writers", "Writers held by a manual failover are disconnected instead of redirected.", "E019", S1, []Edit{{
		"node/command/block.go", `b != nil && b.postponed == 0 {`, `b != nil {`,
	}}},
	{"promotion-forgets-old-history", "A promoted replica forgets the old replication id, so its siblings need a full sync.", "E023", S1, []Edit{{
		"node/command/follow.go", `e.history.Lead(`, `e.history.Rename(`,
	}}},
	{"plain-eval-runs-in-pause", "A script without a shebang runs and writes during a write pause.", "E024", S2, []Edit{{
		"node/command/process.go", `if e.paused(mayReplicate) &&`, `if e.paused(mayReplicate && (cmd.Name != "eval" || flags&table.Write != 0)) &&`,
	}}},
	{"no-cluster-flag-ignored", "A script with the no-cluster flag runs in cluster mode.", "E024", S1, []Edit{{
		"node/command/script.go", `d.noCluster = true`, `d.noCluster = false`,
	}}},
	{"evalsha-routed-without-flags", "EVALSHA is routed without the flags of its script's shebang.", "E024", S2, []Edit{{
		"node/command/script.go", `s = e.scriptOf(argv[1])`, `s = nil`,
	}}},
	{"fcall-routed-without-flags", "FCALL is routed without the flags of its function.", "E024", S2, []Edit{{
		"node/command/script.go", `s = &cached{declared: declaredBy(f)}`, `s = nil`,
	}}},
	{"script-runs-on-migrated-key", "A script may use an undeclared key that has already left a migrating slot.", "E024", S2, []Edit{{
		"node/command/scriptrun.go", `case cluster.RouteServe:`, `case cluster.RouteServe, cluster.RouteAsk:`,
	}}},
	{"script-writes-while-read-only-down", "A script may write while the cluster is down and allows only reads.", "E024", S2, []Edit{{
		"node/command/scriptrun.go", `return "Script attempted to execute a write command while the cluster is down and readonly"`, ``,
	}}},
	{"migrate-ttl-leaks-to-next-key", "MIGRATE gives a key without an expiry the TTL of the key before it.", "E025", S2, []Edit{{
		"node/command/migrate.go", `for i, o := range there {
		ttl := int64(0)`, `ttl := int64(0)
for i, o := range there {`,
	}}},
	{"migrate-replicates-refused-deletes", "MIGRATE deletes keys that the target refused from the source's replicas.", "E025", S2, []Edit{{
		"node/command/migrate.go", `"DEL", gone...`, `"DEL", names...`,
	}}},
	{"migrate-auth-drops-user", "MIGRATE AUTH2 sends the password without the user name.", "E025", S1, []Edit{{
		"node/command/migrate.go", `argv[i-1], argv[i]`, `argv[i]`,
	}}},
	{"migrate-stale-socket-no-retry", "MIGRATE does not retry when its cached connection was closed.", "E025", S1, []Edit{{
		"node/server/transfer.go", `for range 2 {`, `for range 1 {`,
	}}},
	{"migrate-ignores-select-error", "MIGRATE ignores a refusal of AUTH or SELECT.", "E025", S2, []Edit{{
		"node/server/transfer.go", `refusal = line`, `refusal = ""`,
	}}},
	{"restore-expired-keeps-old-value", "RESTORE REPLACE with a past expiry leaves the old value.", "E025", S2, []Edit{{
		"node/command/dump.go", `if old != nil {`, `if false {`,
	}}},
	{"restore-takes-newer-version", "RESTORE accepts a payload of a newer RDB version.", "E025", S1, []Edit{{
		"node/rdb/encoder.go", ` && binary.LittleEndian.Uint16(b[len(b)-10:]) <= Version`, ``,
	}}},
	{"big-hash-dump-loses-field-ttl", "DUMP of a large hash drops the expiry of its fields.", "E025", S2, []Edit{{
		"node/rdb/encoder.go", `return typeHashTTL, nil`, `return typeHash, nil`,
	}}},
	{"stream-dump-resets-deliveries", "DUMP of a stream resets the delivery counts of pending entries.", "E025", S1, []Edit{{
		"node/rdb/stream.go", `uint64(p.Count)`, `1`,
	}}},
	{"restore-replicated-with-relative-ttl", "RESTORE is replicated and logged with its relative TTL.", "E026", S2, []Edit{{
		"node/command/dump.go", `ttl += e.now
		e.repeat(strings.ToUpper(c.cmd.Name), slices.Concat([][]byte{key, itob(ttl)}, c.argv[3:], [][]byte{[]byte("ABSTTL")})...)`, `ttl += e.now
e.repeat(strings.ToUpper(c.cmd.Name), slices.Clone(c.argv[1:])...)`,
	}}},
	{"expire-replicated-verbatim", "EXPIRE is replicated and logged with its relative time.", "E026", S2, []Edit{{
		"node/command/expire.go", `e.repeat("PEXPIREAT", append([][]byte{key, itob(when)}, c.argv[3:]...)...)`, ``,
	}}},
	{"eviction-stays-local", "Evicted keys stay on the replicas.", "E026", S2, []Edit{{
		"node/command/evict.go", `e.also(e.deletion("lazyfree-lazy-eviction"), key)`, ``,
	}}},
	{"field-expiry-stays-local", "The expiry of a hash field is not replicated.", "E026", S2, []Edit{{
		"node/command/fields.go", `e.also("HDEL", key, field)`, ``,
	}}},
	{"lmpop-replicated-without-count", "LMPOP is replicated without its count.", "E026", S2, []Edit{{
		"node/command/lists.go", `popName(head)), key, itob(n))`, `popName(head)), key)`,
	}}},
	{"psync-accepts-diverged-history", "A promoted master accepts a partial sync past the end of the old history.", "E026", S2, []Edit{{
		"node/repl/history.go", `(id != h.OldID || offset > h.OldUntil)`, `id != h.OldID`,
	}}},
	{"writes-during-snapshot-lost", "Writes buffered during a full sync are not sent to the replica.", "E026", S2, []Edit{{
		"node/command/replicas.go", `c.Out = append(c.Out, r.pending...)`, ``,
	}}},
	{"wait-counts-lagging-replicas", "WAIT counts replicas that have not acknowledged the write.", "E026", S2, []Edit{{
		"node/command/wait.go", `at >= a.offset`, `(!a.disk || at >= a.offset)`,
	}}},
	{"rdb-expiry-leaks-to-next-key", "A key without an expiry inherits that of the key before it in an RDB file.", "E026", S2, []Edit{{
		"node/rdb/file.go", `expire = 0`, ``,
	}}},
	{"rewrite-drops-collection-expiry", "A rewrite into commands drops the expiry of collections.", "E026", S2, []Edit{{
		"node/command/journal.go", `return appendExpire(b, o)`, `return b`,
	}}},
	{"replica-applies-before-exec", "A replica applies its master's transactions command by command, before EXEC arrives.", "E026", S2, []Edit{{
		"node/command/follow.go", `in.open = true`, `in.open = false`,
	}}},
	{"replica-drops-expired-at-load", "A replica drops expired keys when it loads its RDB file.", "E026", S2, []Edit{{
		"node/server/load.go", `master := !s.engine.IsReplica()`, `master := true`,
	}}},
	{"down-readonly-error-is-generic", "A write refused while only reads are allowed gets the general CLUSTERDOWN text.", "E003", S1, []Edit{{
		"node/cluster/route.go", `down and only accepts read commands"`, `down"`,
	}}},
}

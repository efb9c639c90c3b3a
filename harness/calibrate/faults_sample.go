package calibrate

// sample is from an independent draw of 100 model-written mistakes. The 79 that repeated other entries are left out.
var sample = []Fault{
	{"failure-flags-not-loaded", "The node drops the failure flags of its peers when it loads nodes.conf.", "E006", S1, []Edit{{
		"node/cluster/load.go", `n.setFlags(p, line.Flags, 0)`, `n.setFlags(p, line.Flags&^flagsFailing, 0)`,
	}}},
	{"set-config-epoch-leaves-current-behind", "CLUSTER SET-CONFIG-EPOCH does not raise the current epoch.", "E022", S2, []Edit{{
		"node/cluster/epoch.go", `n.currentEpoch = max(n.currentEpoch, uint64(r.Epoch))`, ``,
	}}},
	{"older-bus-version-accepted", "The node rejects only bus versions that are newer than its own.", "E009", S1, []Edit{{
		"wire/bus/check.go", `(frame[offVer:]) != Version`, `(frame[offVer:]) > Version`,
	}}},
	{"votes-of-slotless-masters-counted", "A candidate counts votes from masters that have no slots.", "E010", S2, []Edit{{
		"node/cluster/vote.go", `sender.isMaster() && sender.numSlots > 0`, `sender.isMaster()`,
	}}},
	{"validity-ping-period-in-milliseconds", "The data age limit reads repl-ping-replica-period as milliseconds.", "E010", S1, []Edit{{
		"node/cluster/election.go", `Time(n.set.ReplPingPeriod)*1000`, `Time(n.set.ReplPingPeriod)`,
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
	{"shards-health-spelled-failed", "CLUSTER SHARDS reports the health of a failed node as failed instead of fail.", "E013", S1, []Edit{{
		"node/command/clusterview.go", `health = "fail"`, `health = "failed"`,
	}}},
	{"shards-lists-single-slot-once", "CLUSTER SHARDS gives one number instead of a pair for a range of one slot.", "E013", S1, []Edit{{
		"node/command/clusterview.go",
		`bounds = append(bounds, int64(lo), int64(hi))`,
		`if bounds = append(bounds, int64(lo)); hi != lo { bounds = append(bounds, int64(hi)) }`,
	}}},
	{"optional-bind-address-required", "The node refuses to start when an optional bind address is not available.", "E014", S1, []Edit{{
		"node/server/listen.go", `a.optional && errors.Is(err, syscall.EADDRNOTAVAIL) || `, ``,
	}}},
	{"gossip-ping-time-in-milliseconds", "Gossip gives the time of an outstanding ping in milliseconds instead of seconds.", "E015", S1, []Edit{{
		"node/cluster/ping.go", `uint32(p.pingSent / 1000)`, `uint32(p.pingSent)`,
	}}},
	{"aligned-name-lacks-terminator", "A name extension has no terminating zero when the name's length is a multiple of eight.", "E015", S1, []Edit{{
		"node/cluster/ext.go", `append(append(n.extBytes, s...), 0)`, `append(n.extBytes, s...)`,
	}}},
	{"fail-message-time-not-recorded", "A FAIL message does not record its time, so the next PONG clears the flag.", "E016", S1, []Edit{{
		"node/cluster/failure.go", "p.failTime = n.now\n\tn.later", `n.later`,
	}}},
	{"young-link-reconnected", "The node reconnects to a silent peer without waiting for the link to reach the age of the node timeout.", "E020", S1, []Edit{
		{"node/cluster/tick.go", `n.now-p.out.created > timeout && `, ``},
		{"node/cluster/tick.go", `max(p.out.created+timeout, heard+timeout/2) + 1`, `heard + timeout/2 + 1`},
	}},
	{"demoted-master-keeps-open-slots", "A master that becomes a replica keeps its migrating and importing slots open.", "E022", S2, []Edit{{
		"node/cluster/replicate.go", `n.closeSlots()`, ``,
	}}},
	{"script-slot-ignores-declared-keys", "A script with a shebang is bound to the slot of its first call instead of that of its declared keys.", "E024", S2, []Edit{{
		"node/command/scriptrun.go", `r.slot = int(slot.Of(args[0]))`, `_ = slot.Of(args[0])`,
	}}},
	{"routing-ignores-script-flags", "Routing does not treat a script with a shebang that allows writes as a write.", "E024", S1, []Edit{{
		"node/command/route.go", `q.Write = flags&table.Write != 0`, `q.Write = cmd.Has(table.Write)`,
	}}},
	{"migrate-zero-timeout-taken-literally", "MIGRATE with a timeout of zero times out at once instead of after a second.", "E025", S1, []Edit{{
		"node/command/migrate.go", `m.to.Timeout <= 0`, `m.to.Timeout < 0`,
	}}},
	{"float-increment-drops-replica-ttl", "INCRBYFLOAT is replicated as a SET that removes the expiry time.", "E026", S2, []Edit{{
		"node/command/floats.go", `, []byte("KEEPTTL"))`, `)`,
	}}},
}

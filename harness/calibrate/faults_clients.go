package calibrate

// clients are a third set, of what clients of a cluster see beside the answer to the command that they sent: written without a look at the
// cases, too.
var clients = []Fault{
	{"no-count-is-any", "GETKEYSINSLOT with the count 0 lists all keys.", "E001", S1, []Edit{{
		viewFile, `if limit <= int64(n) {`, `if limit > 0 && limit <= int64(n) {`,
	}}},
	{"links-go-one-way", "CLUSTER LINKS lists the links that this node has made, not those of others.", "E001", S1, []Edit{{
		viewFile, `{{"to", node.Out}, {"from", node.In}} {`, `{{"to", node.Out}} {`,
	}}},
	{"own-mark-is-an-import", "CLUSTER NODES shows a migrating slot as one that is imported.", "E001", S1, []Edit{{
		"node/nodesconf/write.go", "\t\t\tb = append(b, \"->-\"...)\n", "\t\t\tb = append(b, \"-<-\"...)\n",
	}}},

	{"exec-is-asked-once", "ASKING before MULTI counts until the first command is queued.", "E004", S1, []Edit{{
		processFile, `if c.cmd != cmdAsking && !c.has(inMulti) {`, `if c.cmd != cmdAsking && c.cmd != cmdMulti {`,
	}}},
	{"hello-ends-readonly", "HELLO ends READONLY.", "E004", S1, []Edit{{
		"node/command/connection.go", "\tif ver != 0 {\n\t\tc.resp = int(ver)\n", "\tif ver != 0 {\n\t\tc.flags &^= readOnly\n\t\tc.resp = int(ver)\n",
	}}},
	{"scripts-ask-for-themselves", "ASKING before a script does not count for the commands in it.", "E024", S1, []Edit{{
		"node/command/scriptrun.go", `c.flags&(readOnly|asking)`, `c.flags&readOnly`,
	}}},

	{"timeout-is-a-null-text", "Inside a transaction, BLPOP on an empty list answers with a null string instead of a null array.", "E024", S1, []Edit{{
		"node/command/blocking.go", "kind: store.List, keys: c.argv[1:last], until: until, none: (*Client).nullArray,", "kind: store.List, keys: c.argv[1:last], until: until, none: (*Client).null,",
	}}},

	{"shard-channels-count-with-others", "The answer of SSUBSCRIBE counts plain channels, too.", "E017", S1, []Edit{{
		"node/command/pubsub.go", `return len(c.shards)`, `return len(c.shards) + len(c.channels)`,
	}}},
	{"spublish-reaches-patterns", "SPUBLISH reaches those who subscribe to a pattern.", "E017", S1, []Edit{{
		"node/command/pubsub.go", "\t\treturn n\n\t}\n\tif subs := e.channels", "\t}\n\tif subs := e.channels",
	}}},
	{"shard-channels-are-channels", "PUBSUB CHANNELS lists shard channels.", "E017", S1, []Edit{{
		"node/command/pubsub.go", `"pubsub|channels":      func(e *Engine, c *Client) { pubsubChannels(c, e.channels) },`,
		`"pubsub|channels":      func(e *Engine, c *Client) { pubsubChannels(c, e.shards) },`,
	}}},
	{"unsubscribed-without-a-word", "Subscribers of a shard channel whose slot has moved are taken off it and not told.", "E017", S1, []Edit{{
		"node/command/pubsub.go", `e.unsubscribe(c, shardSpace, name, true)`, `e.unsubscribe(c, shardSpace, name, false)`,
	}}},

	{"redirect-ends-the-transaction", "A command that is redirected while it is queued ends the transaction.", "E024", S2, []Edit{{
		processFile, "\t\t\t\tc.flagTransaction()\n\t\t\t}\n\t\t\te.count(cmd).rejected++", "\t\t\t\te.discardTransaction(c)\n\t\t\t}\n\t\t\te.count(cmd).rejected++",
	}}},
	{"watch-outlives-exec", "Keys are watched on after a transaction that was redirected.", "E024", S2, []Edit{{
		multiFile, "\tc.flags &^= inMulti | dirtyCAS | dirtyExec\n\te.unwatch(c)\n", "\tc.flags &^= inMulti | dirtyCAS | dirtyExec\n\tif c.cmd != cmdExec {\n\t\te.unwatch(c)\n\t}\n",
	}}},
	{"lost-slots-change-nothing", "EXEC runs although the slot of a watched key was lost, and won again.", "E024", S2, []Edit{{
		"node/command/effects.go", "\t\t\t\te.touched([]byte(k))\n\t\t\t\te.also(e.deletion(\"lazyfree-lazy-server-del\"), []byte(k))", "\t\t\t\te.dirtied(1)\n\t\t\t\te.also(e.deletion(\"lazyfree-lazy-server-del\"), []byte(k))",
	}}},
	{"errors-before-routing", "Which database there is is told before where a command must go.", "E024", S1, []Edit{{
		processFile, "\tvar keys []table.Key\n\tif cmd.Routed() || cmd == cmdExec {", "\tvar keys []table.Key\n\tif text := e.roleRefuses(c, cmd, flags); text != \"\" {\n\t\te.reject(c, text)\n\t\treturn\n\t}\n\tif cmd.Routed() || cmd == cmdExec {",
	}}},

	{"one-missing-key-is-enough", "MIGRATE of several keys answers NOKEY if one of them is missing.", "E025", S1, []Edit{{
		"node/command/migrate.go", `if len(there) == 0 {`, `if len(there) < len(m.keys) {`,
	}}},
	{"migrate-deletes-all-or-nothing", "A key that the target refuses is deleted here with the others.", "E025", S2, []Edit{{
		"node/command/migrate.go", "\t\t\t\trefusal = r[1:]\n\t\t\t}\n\t\t} else if !m.copy {", "\t\t\t\trefusal = r[1:]\n\t\t\t}\n\t\t}\n\t\tif !m.copy {",
	}}},
	{"restore-wakes-nobody", "A list that RESTORE brings wakes nobody.", "E005", S1, []Edit{{
		"node/command/change.go", "\t\te.overwritten(key, old, o)\n\t}\n\te.signal(key, o)\n", "\t\te.overwritten(key, old, o)\n\t}\n",
	}}},
}

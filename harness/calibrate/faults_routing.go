package calibrate

// Files that several faults change.
const (
	routeFile    = "node/cluster/route.go"
	slotsFile    = "node/cluster/slots.go"
	commandsFile = "node/command/cluster.go"
	processFile  = "node/command/process.go"
	queryFile    = "node/command/route.go"
	blockFile    = "node/command/block.go"
	multiFile    = "node/command/multi.go"
)

// routing are faults of what clients see: mostly rows B01 to B05.
var routing = []Fault{
	{"addslots-takes-a-slot-twice", "ADDSLOTS takes a slot that is named twice.", "E022", S1, []Edit{{
		slotsFile, `case chosen.Has(uint16(s)):`, `case false:`,
	}}},
	{"range-may-run-backwards", "ADDSLOTSRANGE answers OK to a range whose start is greater than its end.", "E022", S1, []Edit{{
		slotsFile, `if r.Start > r.End {`, `if false {`,
	}}},
	{"reset-takes-any-word", "CLUSTER RESET takes any option for SOFT.", "E022", S2, []Edit{{
		commandsFile, `case !table.IsOption(c.argv[2], "soft"):`, `case false:`,
	}}},
	{"setslot-on-a-replica", "A replica takes SETSLOT.", "E022", S2, []Edit{{
		slotsFile, "if n.myself.isReplica() {\n\t\treturn refuse(\"Please use", "if false {\n\t\treturn refuse(\"Please use",
	}}},
	{"config-epoch-set-again", "SET-CONFIG-EPOCH replaces a config epoch that is there already.", "E022", S2, []Edit{{
		"node/cluster/epoch.go", `case n.myself.configEpoch != 0:`, `case false:`,
	}}},
	{"replica-of-a-replica", "CLUSTER REPLICATE takes a replica for a master.", "E022", S2, []Edit{{
		"node/cluster/replicate.go", `case p.isReplica():`, `case false:`,
	}}},
	{"forget-my-master", "A replica forgets its master.", "E022", S2, []Edit{{
		"node/cluster/forget.go", "case n.myself.isReplica() && n.myself.master == p:\n\t\treturn refuse", "case false:\n\t\treturn refuse",
	}}},
	{"meet-any-port", "CLUSTER MEET takes a bus port above 65535.", "E022", S1, []Edit{{
		"node/cluster/handshake.go", `cport <= 0 || cport > 65535`, `cport <= 0`,
	}}},

	{"own-epoch-of-a-replica", "CLUSTER NODES gives a replica the config epoch that it once had itself, not its master's.", "E001", S1, []Edit{{
		"node/cluster/save.go", "\t\t\tline.ConfigEpoch = p.master.configEpoch\n", "",
	}}},

	{"last-brace-ends-the-tag", "A hash tag ends at the last brace of the key.", "E002", S2, []Edit{{
		"slot/slot.go", `bytes.IndexByte(tag, '}')`, `bytes.LastIndexByte(tag, '}')`,
	}}},
	{"empty-hash-tag", "The empty tag of {}key is hashed instead of the whole key.", "E002", S2, []Edit{{
		"slot/slot.go", `if end <= 0 {`, `if end < 0 {`,
	}}},
	{"third-key-not-compared", "Only the first two keys of a command must be in one slot.", "E002", S2, []Edit{{
		routeFile, `spansSlots(q.Keys[1:], s)`, `spansSlots(q.Keys[1:min(2, len(q.Keys))], s)`,
	}}},
	{"unowned-before-crossslot", "Keys of several slots are told apart only where the first slot has an owner.", "E002", S1, []Edit{{
		routeFile, `if !q.Nested && spansSlots`, `if !q.Nested && n.slots[s] != nil && spansSlots`,
	}}},
	{"exec-looks-at-first-keys", "EXEC looks at the first key of each queued command alone.", "E024", S2, []Edit{{
		queryFile, `range qc.keys {`, `range qc.keys[:min(1, len(qc.keys))] {`,
	}}},
	{"exec-is-not-routed", "EXEC runs what was queued wherever the slot is by then.", "E024", S2, []Edit{{
		processFile, `if cmd.Routed() || cmd == cmdExec {`, `if cmd.Routed() {`,
	}}},

	{"script-spans-slots", "A script runs commands whose keys are in several slots.", "E024", S2, []Edit{{
		routeFile, `if q.Nested && slot.Of(key) != s {`, `if false {`,
	}}},
	{"keyslot-without-tag", "CLUSTER KEYSLOT hashes the whole key, tag or not.", "E001", S1, []Edit{{
		viewFile, `slot.Of(c.argv[2])`, `slot.CRC16(c.argv[2]) % slot.Count`,
	}}},

	{"moved-names-the-bus-port", "MOVED and ASK name the bus port.", "E003", S2, []Edit{{
		routeFile, `Port: to.clientPort(tls)}`, `Port: to.cport}`,
	}}},
	{"moved-for-ask", "A key that has migrated already is answered by MOVED before the slot has moved.", "E003", S2, []Edit{{
		routeFile, `n.redirect(RouteAsk, s`, `n.redirect(RouteMoved, s`,
	}}},
	{"ask-for-tryagain", "A command of which some keys have migrated is sent away by ASK.", "E002", S2, []Edit{{
		routeFile, `if present > 0 {`, `if false {`,
	}}},
	{"importing-slot-answers-ask", "A multi-key command with ASKING runs although some of its keys have not come yet.", "E002", S2, []Edit{{
		routeFile, `if distinct && absent > 0 {`, `if false {`,
	}}},
	{"one-text-for-down", "A slot without owner is told like a cluster that is down.", "E003", S1, []Edit{{
		routeFile, `"CLUSTERDOWN Hash slot not served"`, `"CLUSTERDOWN The cluster is down"`,
	}}},
	{"writes-when-down", "Where reads are allowed while the cluster is down writes are too.", "E002", S2, []Edit{{
		routeFile, `case q.Write:`, `case false:`,
	}}},
	{"exec-of-writes-when-down", "EXEC with queued writes is refused while the cluster is down and reads are allowed.", "E003", S1, []Edit{{
		routeFile, `case q.Write:`, `case q.Write || q.ExecWrite:`,
	}}},
	{"no-host-name-is-empty", "A node without host name is called by an empty one, not by a question mark.", "E003", S1, []Edit{{
		routeFile, `return "?"`, `return ""`,
	}}},

	{"each-moved-counts-apart", "INFO errorstats counts each text of MOVED for itself.", "E003", S1, []Edit{{
		processFile, `code = reply[1:end]`, `code = reply[1:min(len(reply), 16)]`,
	}}},

	{"asking-stays", "ASKING counts until the connection ends.", "E004", S2, []Edit{{
		processFile, `if c.cmd != cmdAsking && !c.has(inMulti) {`, `if false {`,
	}}},
	{"asking-lost-in-multi", "ASKING before MULTI does not count for the transaction.", "E004", S1, []Edit{{
		processFile, `if c.cmd != cmdAsking && !c.has(inMulti) {`, `if c.cmd != cmdAsking {`,
	}}},
	{"readonly-exec-writes", "After READONLY a replica takes a transaction that writes.", "E004", S2, []Edit{{
		routeFile, `!q.Write && !q.ExecWrite &&`, `!q.Write &&`,
	}}},
	{"readonly-for-all-slots", "After READONLY a replica serves reads of slots that are not its master's.", "E004", S2, []Edit{{
		routeFile, "!q.ExecWrite &&\n\t\tn.myself.isReplica() && n.myself.master == owner", "!q.ExecWrite &&\n\t\tn.myself.isReplica()",
	}}},
	{"readonly-for-all-clients", "READONLY counts for every client of the node.", "E004", S2, []Edit{{
		queryFile, `ReadOnly: c.has(readOnly)`,
		"ReadOnly: func() (any bool) {\n\t\t\tfor _, c := range e.clients {\n\t\t\t\tany = any || c.has(readOnly)\n\t\t\t}\n\t\t\treturn any\n\t\t}()",
	}}},
	{"readonly-without-exec", "After READONLY a replica sends a transaction that only reads to its master.", "E004", S1, []Edit{{
		routeFile, `!q.Write && !q.ExecWrite &&`, `!q.Write && !q.Nested &&`,
	}}},
	{"readwrite-does-nothing", "READWRITE answers OK and the client goes on reading from the replica.", "E004", S1, []Edit{{
		commandsFile, `c.flags &^= readOnly; c.ok()`, `c.ok()`,
	}}},
	{"reset-keeps-readonly", "RESET does not end READONLY.", "E004", S1, []Edit{{
		"node/command/connection.go", `c.flags &^= readOnly | asking |`, `c.flags &^= asking |`,
	}}},

	{"blocked-for-ever", "A client that waits for a key stays when its slot moves.", "E005", S2, []Edit{{
		blockFile, `case len(b.keys) > 0:`, `case false:`,
	}}},
	{"blocked-when-down", "A client that waits for a key stays when the cluster goes down.", "E005", S2, []Edit{{
		routeFile, "if n.state != bus.StateOK {\n\t\treturn Route{Kind: RouteDown, Slot: -1}\n\t}\n\tif q.Slot < 0", "if q.Slot < 0",
	}}},
	{"import-ends-the-wait", "A client that waits in a slot that is imported is sent away.", "E005", S1, []Edit{{
		routeFile, `case owner == n.myself || n.importing[s] != nil:`, `case owner == n.myself:`,
	}}},
	{"blocked-in-slot-of-nobody", "A client goes on waiting in a slot that has no owner any more.", "E005", S2, []Edit{{
		routeFile, "case owner == nil:\n\t\treturn Route{Kind: RouteUnbound, Slot: -1}", "case owner == nil:\n\t\treturn Route{Slot: -1}",
	}}},
	{"any-type-wakes", "A client that waits for a list is woken by a key of any type.", "E005", S1, []Edit{{
		blockFile, `return o != nil && o.Kind == kind`, `return o != nil`,
	}}},
	{"last-waiter-is-served", "Of several clients that wait for a key the last one is served first.", "E005", S1, []Edit{{
		blockFile, `for _, c := range slices.Clone(e.waiting[k]) {`, `for _, c := range slices.Backward(slices.Clone(e.waiting[k])) {`,
	}}},
}

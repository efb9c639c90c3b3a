package calibrate

// Files that several faults change.
const (
	checkFile   = "wire/bus/check.go"
	recvFile    = "node/cluster/recv.go"
	gossipFile  = "node/cluster/gossip.go"
	failureFile = "node/cluster/failure.go"
	manualFile  = "node/cluster/manualfailover.go"
	forgetFile  = "node/cluster/forget.go"
	tickFile    = "node/cluster/tick.go"
)

// messages are faults of what goes over the bus: row B09, and the anchors that no row covers.
var messages = []Fault{
	{"any-version", "Packets of another protocol version are read.", "E009", S2, []Edit{{
		checkFile, `binary.BigEndian.Uint16(frame[offVer:]) != Version`, `false`,
	}}},
	{"any-signature", "A packet without the signature is read.", "E009", S2, []Edit{{
		"wire/bus/frame.go", `if string(b[:4]) != Signature {`, `if false {`,
	}}},
	{"long-update-is-read", "An UPDATE with bytes behind its end is read.", "E009", S2, []Edit{{
		checkFile, `return checkLen(body, updateLen)`, `return checkLen(body[:min(len(body), updateLen)], updateLen)`,
	}, {
		"wire/bus/update.go", `if len(b) > updateLen {`, `if false {`,
	}}},
	{"long-fail-is-read", "A FAIL with bytes behind its end is read.", "E009", S2, []Edit{{
		checkFile, `return checkLen(body, failLen)`, `return checkLen(body[:min(len(body), failLen)], failLen)`,
	}, {
		"wire/bus/fail.go", `if len(b) > failLen {`, `if false {`,
	}}},
	{"long-request-is-read", "A request for a vote with bytes behind its end is read.", "E009", S1, []Edit{{
		checkFile, `return checkLen(body, 0)`, `return RuleNone`,
	}, {
		"wire/bus/empty.go", `if len(b) > 0 {`, `if false {`,
	}}},
	{"unpadded-extension", "An extension whose length is no multiple of eight is read.", "E009", S1, []Edit{{
		checkFile, `case size%ExtAlign != 0:`, `case false:`,
	}, {
		"wire/bus/ext.go", `case n%ExtAlign != 0:`, `case false:`,
	}}},
	{"long-ping-is-read", "A PING with bytes behind its last gossip entry is read.", "E009", S2, []Edit{{
		checkFile, `case len(frame) != want:`, `case len(frame) < want:`,
	}, {
		checkFile, `if at != len(frame) {`, `if at > len(frame) {`,
	}, {
		checkFile, `checkExtPayloads(frame[want:])`, `checkExtPayloads(frame[want:at])`,
	}, {
		"wire/bus/ping.go", "\tif len(b) > 0 {\n\t\tp.reset()", "\tif false {\n\t\tp.reset()",
	}}},
	{"id-of-the-packet-counts", "A packet counts as from whom it names, whomever the link belongs to.", "E009", S2, []Edit{{
		recvFile, "if l.peer != nil && !l.peer.inHandshake() {\n\t\treturn l.peer\n\t}\n", "",
	}}},
	{"update-of-a-stranger", "An UPDATE of an unknown sender moves slots.", "E009", S2, []Edit{{
		recvFile, "if sender != nil {\n\t\t\tn.handleUpdate(body)\n\t\t}", "n.handleUpdate(body)",
	}}},
	{"message-of-a-stranger", "A PUBLISH of an unknown sender reaches subscribers.", "E017", S2, []Edit{{
		recvFile, "if sender != nil {\n\t\t\tn.deliver(body, pkt.Type == bus.TypePublishShard)\n\t\t}", "n.deliver(body, pkt.Type == bus.TypePublishShard)",
	}}},

	{"gossip-in-milliseconds", "Gossip gives the time of the last PONG in milliseconds.", "E015", S1, []Edit{{
		"node/cluster/ping.go", `uint32(p.pongReceived / 1000)`, `uint32(p.pongReceived)`,
	}}},
	{"suspects-are-not-told", "Gossip leaves out suspected nodes.", "E015", S2, []Edit{{
		"node/cluster/ping.go", `if suspects == 0 {`, `if suspects >= 0 {`,
	}}},

	{"reports-expire-early", "A failure report counts for one node timeout.", "E016", S1, []Edit{{
		constFile, `failReportValidityMult = 2`, `failReportValidityMult = 1`,
	}}},
	{"reports-never-expire", "A failure report counts until it is taken back.", "E016", S2, []Edit{{
		failureFile, `return n.now-r.time > validity`, `return validity < 0`,
	}}},
	{"own-view-is-enough", "A master that does not answer has failed without a majority.", "E016", S2, []Edit{{
		failureFile, `if failures < n.quorum() {`, `if failures < 1 {`,
	}}},

	{"master-does-not-pause", "A master that is to give way goes on writing.", "E019", S2, []Edit{{
		manualFile, `now + manualFailoverTimeout*manualFailoverPause`, `now`,
	}}},
	{"manual-failover-lasts", "A manual failover that gets nowhere goes on for a minute.", "E019", S1, []Edit{{
		constFile, `manualFailoverTimeout = 5000`, `manualFailoverTimeout = 60000`,
	}}},
	{"manual-failover-is-short", "A manual failover is given up after two seconds.", "E019", S1, []Edit{{
		constFile, `manualFailoverTimeout = 5000`, `manualFailoverTimeout = 2000`,
	}}},

	{"short-handshakes", "With a short node timeout a handshake ends in less than a second.", "E020", S1, []Edit{{
		tickFile, `max(n.set.NodeTimeout, minHandshakeTime)`, `n.set.NodeTimeout`,
	}}},
	{"suspected-early", "A node is suspected after half the node timeout.", "E020", S1, []Edit{{
		tickFile, `min(pingDelay, dataDelay) <= timeout ||`, `min(pingDelay, dataDelay) <= timeout/2 ||`,
	}, {
		tickFile, `next = min(next, heard+timeout+1)`, `next = min(next, heard+timeout/2+1)`,
	}}},

	{"forgotten-for-good", "A forgotten node is not learned again after its time.", "E022", S1, []Edit{{
		forgetFile, `return int64(f.expire) < now })`, `return int64(f.expire)+3600 < now })`,
	}, {
		forgetFile, `&& int64(f.expire) >= now })`, `&& int64(f.expire)+3600 >= now })`,
	}}},
	{"forgotten-for-a-moment", "CLUSTER FORGET keeps a node out for ten seconds.", "E022", S1, []Edit{{
		constFile, `blacklistTTL = 60`, `blacklistTTL = 10`,
	}}},
	{"hard-reset-keeps-the-vote", "CLUSTER RESET HARD keeps the epoch of the last vote.", "E022", S1, []Edit{{
		"node/cluster/reset.go", `n.currentEpoch, n.lastVoteEpoch, n.myself.configEpoch = 0, 0, 0`, `n.currentEpoch, n.myself.configEpoch = 0, 0`,
	}}},
}

package calibrate

// Files that several faults change.
const (
	constFile    = "node/cluster/const.go"
	stateFile    = "node/cluster/state.go"
	loadFile     = "node/cluster/load.go"
	epochFile    = "node/cluster/epoch.go"
	claimFile    = "node/cluster/claim.go"
	voteFile     = "node/cluster/vote.go"
	electionFile = "node/cluster/election.go"
)

// cluster are faults of what a node decides by itself: mostly rows B06 to B08 and B10.
var cluster = []Fault{
	{"orphaned-keys-stay-orphaned", "A master that starts with keys in a slot of nobody does not take the slot.", "E006", S1, []Edit{{
		slotsFile, "n.addSlot(n.myself, s)\n\t\t\tclaimed = true", "claimed = true",
	}}},
	{"foreign-keys-stay", "A master that starts with keys in a slot of another one keeps them.", "E006", S2, []Edit{{
		slotsFile, "\t\t\tforeign.Add(s)\n", "",
	}}},
	{"imported-keys-are-dropped", "A master that starts during an import deletes the keys that have come.", "E006", S2, []Edit{{
		slotsFile, "case n.importing[s] != nil:\n\t\tcase n.slots[s] == nil:", "case n.slots[s] == nil:",
	}}},
	{"vote-is-forgotten", "The epoch of the last vote is not read at start, so a master can vote twice.", "E006", S2, []Edit{{
		loadFile, `= f.CurrentEpoch, f.VoteEpoch`, `= f.CurrentEpoch, 0`,
	}}},
	{"epoch-of-the-file-counts", "A current epoch that is lower than a config epoch of the file is not raised at start.", "E006", S1, []Edit{{
		loadFile, "\tn.currentEpoch = n.maxEpoch()\n", "",
	}}},
	{"old-ping-counts-on", "A ping that was outstanding before a restart keeps its old time.", "E006", S2, []Edit{{
		loadFile, `n.setPingSent(p, n.now)`, `n.setPingSent(p, Time(line.PingSent))`,
	}}},
	{"marks-are-not-loaded", "Slots that were migrating are closed by a restart.", "E006", S2, []Edit{{
		loadFile, `n.setMigrating(o.Slot, with)`, `_ = with`,
	}}},

	{"replica-takes-orphaned-slots", "A replica that starts with keys in a slot of nobody takes the slot.", "E006", S2, []Edit{{
		slotsFile, "if n.myself.isReplica() {\n\t\treturn\n\t}\n\tclaimed", "claimed",
	}}},

	{"larger-id-moves", "Of two masters with one config epoch the one with the larger id takes another.", "E007", S2, []Edit{{
		epochFile, `bytes.Compare(sender.id[:], n.myself.id[:]) <= 0`, `bytes.Compare(sender.id[:], n.myself.id[:]) >= 0`,
	}}},
	{"both-move", "Both of two masters with one config epoch take another.", "E007", S1, []Edit{{
		epochFile, `bytes.Compare(sender.id[:], n.myself.id[:]) <= 0`, `bytes.Equal(sender.id[:], n.myself.id[:])`,
	}}},
	{"collision-keeps-cluster-epoch", "A master that evades a collision adds one to its own epoch, whoever has that already.", "E007", S2, []Edit{{
		epochFile, "|| !n.nextEpoch() {\n\t\treturn\n\t}\n\tn.myself.configEpoch = n.currentEpoch", "{\n\t\treturn\n\t}\n\tn.myself.configEpoch++",
	}}},
	{"collision-is-not-saved", "The config epoch that ends a collision is not on disk when it is told.", "E007", S2, []Edit{{
		epochFile, "\tn.saveNow()\n", "",
	}}},
	{"collision-is-not-told", "The config epoch that ends a collision is told with the next ping only.", "E007", S1, []Edit{{
		epochFile, "n.saveNow()\n\tn.later(todoBroadcastPong)", "n.saveNow()",
	}}},
	{"replica-evades", "A replica evades the config epoch of another master.", "E007", S2, []Edit{
		{epochFile, `!sender.isMaster() || !n.myself.isMaster() ||`, `!sender.isMaster() ||`},
		{"node/cluster/recv.go", `if n.myself.isMaster() && sender.isMaster() && pkt.ConfigEpoch`, `if sender.isMaster() && pkt.ConfigEpoch`},
	}},
	{"bump-always", "BUMPEPOCH takes a new epoch although this node has the greatest.", "E022", S1, []Edit{{
		epochFile, `(n.myself.configEpoch != 0 && n.myself.configEpoch == n.maxEpoch()) || `, ``,
	}}},

	{"half-is-a-majority", "Half of the masters are a majority.", "E008", S2, []Edit{{
		stateFile, `n.size/2 + 1`, `(n.size + 1) / 2`,
	}}},
	{"slotless-masters-count", "Masters without slots count for the size of the cluster.", "E008", S2, []Edit{{
		stateFile, "if p.isMaster() && p.numSlots > 0 {\n\t\t\tn.size++", "if p.isMaster() {\n\t\t\tn.size++",
	}}},
	{"suspects-uncover", "The slots of a master that is only suspected count as not served.", "E008", S1, []Edit{{
		stateFile, `if !p.failed() {`, `if !p.flags.Any(flagsFailing) {`,
	}}},
	{"always-full-coverage", "cluster-require-full-coverage no has no effect.", "E008", S1, []Edit{{
		stateFile, `n.set.RequireFullCoverage && !n.covered()`, `!n.covered()`,
	}}},
	{"rejoin-delay-without-limit", "A master that comes back from a minority waits for the whole node timeout, however long.", "E008", S1, []Edit{{
		stateFile, `min(max(n.set.NodeTimeout, minRejoinDelay), maxRejoinDelay)`, `max(n.set.NodeTimeout, minRejoinDelay)`,
	}}},
	{"no-rejoin-delay", "A master that comes back from a minority takes writes at once.", "E008", S2, []Edit{{
		stateFile, `if n.myself.isMaster() && n.now-n.minorityTime < delay {`, `if delay < 0 {`,
	}}},
	{"writable-at-once", "A master takes writes as soon as it has started.", "E008", S2, []Edit{{
		constFile, `writableDelay  = 2000`, `writableDelay  = 200`,
	}}},
	{"fail-is-undone-early", "A failed master that answers is good again after one node timeout.", "E016", S2, []Edit{{
		constFile, `failUndoTimeMult       = 2`, `failUndoTimeMult       = 1`,
	}}},
	{"update-names-unclaimed-slots", "An UPDATE names slots that their owner no longer claims.", "E008", S2, []Edit{{
		claimFile, `Slots: p.owned().Minus(&n.notClaiming)}`, `Slots: *p.owned()}`,
	}}},
	{"slots-go-where-claimed", "A claim of the same config epoch takes slots from their owner.", "E008", S2, []Edit{{
		claimFile, `n.slots[s].configEpoch >= epoch)`, `n.slots[s].configEpoch > epoch)`,
	}, {
		claimFile, `p.configEpoch >= epoch {`, `p.configEpoch > epoch {`,
	}}},
	{"forget-keeps-marks", "A slot that was migrating to a node stays so when the node is forgotten.", "E022", S2, []Edit{{
		"node/cluster/peer.go", "\t\t\tn.setMigrating(s, nil)\n", "\t\t\tcontinue\n",
	}}},

	{"votes-twice-an-epoch", "A master votes for every replica that asks in an epoch.", "E010", S2, []Edit{{
		voteFile, `case n.lastVoteEpoch == n.currentEpoch:`, `case false:`,
	}}},
	{"votes-while-master-is-up", "A master votes although the replica's master works.", "E010", S2, []Edit{{
		voteFile, `case !master.failed() && !pkt.MFlags.Has(bus.MFlagForceAck):`, `case false:`,
	}}},
	{"votes-again-early", "A master votes again about the same master after one node timeout.", "E010", S1, []Edit{{
		voteFile, `spacing := n.set.NodeTimeout * 2`, `spacing := n.set.NodeTimeout`,
	}}},
	{"votes-for-old-slots", "A master votes for a replica whose slots have gone to a newer epoch.", "E010", S2, []Edit{{
		voteFile, `n.slots[s].configEpoch > pkt.ConfigEpoch {`, `false {`,
	}}},
	{"vote-is-not-saved", "A vote is sent before it is on disk.", "E010", S2, []Edit{{
		voteFile, "\tn.later(todoSave | todoSync)\n", "",
	}}},
	{"replicas-have-votes", "The vote of a replica counts.", "E010", S2, []Edit{{
		voteFile, `if sender.isMaster() && sender.numSlots > 0 && pkt.CurrentEpoch`, `if pkt.CurrentEpoch`,
	}}},
	{"old-votes-count", "A vote of an earlier epoch counts.", "E010", S2, []Edit{{
		voteFile, ` && pkt.CurrentEpoch >= n.vote.epoch`, ``,
	}}},
	{"one-vote-too-few", "A replica takes over with one vote less than a majority.", "E010", S2, []Edit{{
		electionFile, `case v.count >= n.quorum():`, `case v.count >= n.quorum()-1:`,
	}}},
	{"votes-add-up", "Votes of an election that expired count for the next one.", "E010", S2, []Edit{{
		electionFile, `v.count, v.sent, v.rank = 0, false, n.rank()`, `v.sent, v.rank = false, n.rank()`,
	}}},
	{"election-is-not-saved", "A replica asks for votes in an epoch that is not on disk.", "E010", S2, []Edit{{
		electionFile, `n.later(todoSave | todoUpdateState | todoSync)`, `n.later(todoUpdateState)`,
	}}},
	{"forbidden-election", "A replica with cluster-replica-no-failover stands for election.", "E010", S2, []Edit{{
		electionFile, `(n.set.ReplicaNoFailover && !manual) || `, ``,
	}}},
	{"heir-of-nothing", "A replica stands for election after a master without slots.", "E010", S1, []Edit{{
		electionFile, ` || me.master.numSlots == 0`, ``,
	}}},
	{"old-data-takes-over", "A replica takes over however old its data are.", "E010", S2, []Edit{{
		electionFile, `if !manual && n.dataTooOld() {`, `if false {`,
	}}},
	{"equal-siblings-go-first", "Siblings with exactly as much data rank before this replica.", "E010", S1, []Edit{{
		electionFile, `p.replOffset > n.report.ReplOffset`, `p.replOffset >= n.report.ReplOffset`,
	}}},
	{"rank-is-ignored", "A replica does not wait for siblings that have more data.", "E010", S1, []Edit{{
		electionFile, `electionRankTime = 1000`, `electionRankTime = 0`,
	}}},
	{"elects-again-early", "The next election begins when the votes of the last one expire.", "E010", S1, []Edit{{
		electionFile, `if age > authTimeout*2 {`, `if age > authTimeout {`,
	}}},
	{"short-elections", "With a short node timeout an election is over in less than two seconds.", "E010", S1, []Edit{{
		electionFile, `max(n.set.NodeTimeout*2, minAuthTimeout)`, `n.set.NodeTimeout * 2`,
	}}},
}

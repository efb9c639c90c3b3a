package mask

import (
	"slices"
	"strings"
)

// These are the kinds of a full snapshot: that of a case with one real node, and with several.
const (
	NodeSnapshot    = "snapshot of one node"
	ClusterSnapshot = "snapshot of several nodes"
)

// SnapshotVaries names the facts of a final snapshot that were measured to vary on the reference.
const SnapshotVaries = "snapshot-varies"

// SnapshotTwoMasters names a mask that a stored snapshot may predate.
const SnapshotTwoMasters = "snapshot-two-masters"

var snapshotMasks = []Mask{
	{
		Name: "snapshot-transfer", Field: "every fact, while one real node of the reference copies data from another",
		Reason: "A full synchronization or a slot migration takes as long as the server's timers and its fork do, and changes both nodes.",
		Kinds:  []string{ClusterSnapshot},
		Before: "a keys: 2\nb transfer: in progress", After: "b transfer: in progress", Leaves: "a keys: 2\nb master-link: up",
		apply: func(lines []string) []string {
			if at := slices.IndexFunc(lines, func(l string) bool { return strings.HasSuffix(l, " transfer: in progress") }); at >= 0 {
				return lines[at : at+1]
			}
			return lines
		},
	},
	{
		Name: "snapshot-split-shard", Field: "the slots of the shards, on a node that has a replica and its master in different shards",
		Reason: "CLUSTER SHARDS then lists the master's slots under whichever shard comes first in a hash table.",
		Kinds:  []string{NodeSnapshot, ClusterSnapshot},
		Before: "a master $r.id: $p.id\na shard $r.id: $r.id\na shard-slots $r.id: 0 99",
		After:  "a master $r.id: $p.id\na shard $r.id: $r.id\na shard-slots $r.id: <varies>",
		Leaves: "a master $r.id: $p.id\na shard $r.id: $p.id $r.id\na shard-slots $r.id: 0 99",
		apply:  hideSplitShards,
	},
	{
		Name: SnapshotTwoMasters, Field: "the slots of a shard that has two masters, as after a failover",
		Reason: "A server may list the slots of the one that it learned of first, and among real nodes timers decide which that is.",
		Kinds:  []string{ClusterSnapshot},
		Before: "c master $a.id: -\nc master $b.id: -\nc shard $a.id: $a.id $b.id\nc shard-slots $a.id: 0 99",
		After:  "c master $a.id: -\nc master $b.id: -\nc shard $a.id: $a.id $b.id\nc shard-slots $a.id: <varies>",
		Leaves: "c master $a.id: -\nc master $b.id: $a.id\nc shard $a.id: $a.id $b.id\nc shard-slots $a.id: 0 99",
		apply:  hideTwoMasters,
	},
	clusterFacts("replication", "how replicas were synchronized, the offset of a master, and which replicas count as online",
		"A master pings its replicas every ten seconds. That decides whether one can continue after a failover, and when its offset is above 0.",
		"a full-syncs: 1", "full-syncs", "partial-syncs", "previous-replication-id", "master-offset", "health", "listed-replicas"),
	clusterFacts("epochs", "epochs", "Random node ids decide which node leaves a collision of epochs, and an election may be repeated.",
		"a config-epoch $b.id: 2", "config-epoch", "current-epoch", "my-epoch"),
	clusterFacts("failure-detection", "failure reports, and the count of FAIL packets",
		"Timers decide which node suspects another first, and which one completes the majority.",
		"a packets fail_received: 3", "failure-reports", "packets fail_received"),
	clusterFacts("votes", "the counts of votes, of requests for them and of UPDATE packets",
		"An election ends at the majority, and every stale packet that is in flight gets an UPDATE.", "a packets auth-ack_received: 2",
		"packets auth-req_sent", "packets auth-req_received", "packets auth-ack_sent", "packets auth-ack_received",
		"packets update_received"),
	clusterFacts("links", "links", "An inbound link is listed only from its first packet after the handshake, which a timer sends.",
		"a links $b.id: from to", "links"),
	clusterFacts("order", "the order of the nodes of a shard", "It is the order in which a node learned of them, by ping or by gossip.",
		"a shard-order $p.id: $p.id $q.id", "shard-order", "replica-order"),
}

func factsOf(lines []string) map[string]string {
	facts := map[string]string{}
	for _, line := range lines {
		key, value, _ := strings.Cut(line, ": ")
		facts[key] = value
	}
	return facts
}

func hideTwoMasters(lines []string) []string {
	facts := factsOf(lines)
	for i, line := range lines {
		key, _, _ := strings.Cut(line, ": ")
		node, about, is := strings.Cut(key, " shard-slots ")
		if !is {
			continue
		}
		isReplica := func(id string) bool { return facts[node+" master "+id] != "-" }
		if masters := slices.DeleteFunc(strings.Fields(facts[node+" shard "+about]), isReplica); len(masters) > 1 {
			lines[i] = key + ": <varies>"
		}
	}
	return lines
}

func hideSplitShards(lines []string) []string {
	facts := factsOf(lines)
	split := map[string]bool{} // by the node that was asked
	for key, master := range facts {
		node, replica, isMaster := strings.Cut(key, " master ")
		if shard, known := facts[node+" shard "+replica]; isMaster && known && master != "-" && !slices.Contains(strings.Fields(shard), master) {
			split[node] = true
		}
	}
	for i, line := range lines {
		key, _, _ := strings.Cut(line, ": ")
		if node, _, is := strings.Cut(key, " shard-slots "); is && split[node] {
			lines[i] = key + ": <varies>"
		}
	}
	return lines
}

// clusterFacts hides the values of some kinds of fact in the snapshot of several real nodes. With one, the case scripts every event, and
// they are compared.
func clusterFacts(name, field, reason, example string, kinds ...string) Mask {
	key, _, _ := strings.Cut(example, ": ")
	return Mask{
		Name: "snapshot-" + name, Field: field, Reason: reason, Kinds: []string{ClusterSnapshot},
		Before: example, After: key + ": <varies>", Leaves: "a slots $b.id: 2",
		apply: eachLine(func(line string) string {
			key, _, _ := strings.Cut(line, ": ")
			_, fact, _ := strings.Cut(key, " ")
			if slices.ContainsFunc(kinds, func(kind string) bool { return fact == kind || strings.HasPrefix(fact, kind+" ") }) {
				return key + ": <varies>"
			}
			return line
		}),
	}
}

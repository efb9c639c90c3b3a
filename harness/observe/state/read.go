package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Conn sends commands to one node.
type Conn interface {
	Pipeline(cmds ...[]string) ([]resp.Value, error)
}

// Node is a real node of a side.
type Node struct {
	Name string
	Conn Conn
	// Origin is what the node showed when it started.
	Origin Origin
	// NodesConf reads its nodes.conf. It is nil if that is not to be compared.
	NodesConf func() ([]byte, error)
}

// Side is what the facts of a side have in common.
type Side struct {
	Nodes []Node
	// Fold replaces ids and ports with the names that both sides use.
	Fold func(string) string
	// Real reports whether an id is that of a real node, running or not. Other ids are equal on both sides.
	Real func(id string) bool
	// ShardsBug is set if the nodes may have the bug shards-without-shard-ids, as Valkey and Redis 8.0 do.
	ShardsBug bool
	// Several is set if the side has more than one real node, running or not.
	Several bool
	// Polled is set if a command on keys was repeated until it gave an answer, so that the traffic of a slot depends on timing.
	Polled bool
	// Restarted is set if a node has loaded a nodes.conf that it wrote, whose lines are in the order of a hash table.
	Restarted bool
	// Unsampled is a slot whose traffic comes from the harness's own checks.
	Unsampled int

	keyless bool // see [Lone]
}

// busiest is how many slots a snapshot lists for each statistic.
const busiest = "8"

// These are the queries of a snapshot that any node can be asked.
const (
	nodesQuery = iota
	slotsQuery
	linksQuery
	clusterInfoQuery
	shardIDQuery
	replicationQuery
	clientsQuery
	statsQuery
	sizeQuery
)

var queries = [][]string{
	nodesQuery:       {"CLUSTER", "NODES"},
	slotsQuery:       {"CLUSTER", "SLOTS"},
	linksQuery:       {"CLUSTER", "LINKS"},
	clusterInfoQuery: {"CLUSTER", "INFO"},
	shardIDQuery:     {"CLUSTER", "MYSHARDID"},
	replicationQuery: {"INFO", "replication"},
	clientsQuery:     {"INFO", "clients"},
	statsQuery:       {"INFO", "stats"},
	sizeQuery:        {"DBSIZE"},
}

// reading is one node's answers.
type reading struct {
	Node
	Topology
	side    *Side
	replies []resp.Value      // to the queries
	shards  []resp.Value      // nil if they are not known
	known   []client.NodeLine // without the nodes in handshake
	myself  client.NodeLine
	facts   []Fact
}

// Read returns the facts of every node, in order. It calls failed for a node that does not answer, and leaves that node out.
func (s *Side) Read(failed func(n Node, err error)) (lines []string) {
	var readings []*reading
	for _, n := range s.Nodes {
		v := &reading{Node: n, side: s}
		if err := v.read(); err != nil {
			failed(n, err)
			continue
		}
		readings = append(readings, v)
	}
	for _, v := range readings {
		v.history(readings)
		for _, f := range v.facts {
			lines = append(lines, f.String())
		}
	}
	slices.Sort(lines)
	return lines
}

func (v *reading) read() (err error) {
	if v.replies, err = v.Conn.Pipeline(queries...); err != nil {
		return err
	}
	r := v.replies
	v.Topology = ParseTopology(r[nodesQuery], r[clusterInfoQuery], r[replicationQuery], r[clientsQuery], r[statsQuery])
	v.members()
	v.replicaOrder()
	v.links()
	v.fields()
	v.saved()
	if err := v.slotStats(); err != nil {
		return err
	}
	if err := v.failureReports(); err != nil {
		return err
	}
	return v.readShards()
}

func (v *reading) add(kind, about, value string) {
	v.facts = append(v.facts, Fact{v.Name, kind, v.side.Fold(about), cmp.Or(v.side.Fold(value), "-")})
}

// set returns values as a text that does not depend on their order.
func (v *reading) set(values []string) string {
	folded := make([]string, len(values))
	for i, value := range values {
		folded[i] = v.side.Fold(value)
	}
	slices.Sort(folded)
	return strings.Join(folded, " ")
}

// scripted returns the ids that are equal on both sides, in their order. Where a real node stands among them depends on its random id,
// or on when it was discovered.
func (v *reading) scripted(ids []string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(ids), v.side.Real), " ")
}

func (v *reading) members() {
	if v.replies[nodesQuery].IsError() {
		return
	}
	var ids, handshakes []string
	for _, l := range v.Lines {
		switch {
		case l.Has("handshake"):
			handshakes = append(handshakes, l.Address)
			continue
		case l.Has("myself"):
			v.myself = l
		}
		ids, v.known = append(ids, l.ID), append(v.known, l)
		v.add("address", l.ID, l.Address)
		v.add("flags", l.ID, strings.Join(l.Flags, ","))
		v.add("master", l.ID, l.Master)
		v.add("config-epoch", l.ID, strconv.FormatUint(l.Epoch, 10))
		v.add("slots", l.ID, l.Slots.String())
	}
	var open []string
	for n, id := range v.myself.Migrating {
		open = append(open, fmt.Sprintf("%d->-%s", n, id))
	}
	for n, id := range v.myself.Importing {
		open = append(open, fmt.Sprintf("%d-<-%s", n, id))
	}
	v.add("nodes", "", v.set(ids))
	v.add("handshakes", "", v.set(handshakes))
	v.add("open-slots", "", v.set(open))
}

// knows reports whether an id is that of a node which has completed its handshake.
func (v *reading) knows(id string) bool {
	return slices.ContainsFunc(v.known, func(l client.NodeLine) bool { return l.ID == id })
}

// scattered reports whether most slots of a node are ranges of their own.
func scattered(l client.NodeLine) bool {
	return 2*(1+strings.Count(l.Slots.String(), ",")) > l.Slots.Len() && l.Slots.Len() > 0
}

// ofShards are the kinds of fact that come from CLUSTER SHARDS.
var ofShards = []string{"health", "endpoint", "announced-offset", "shard", "shard-order", "shard-slots"}

// readShards works around the bug shards-without-shard-ids. After CLUSTER SHARDS, the next CLUSTER NODES lists the ranges of a node in no shard
// twice, and fails an assertion if there is no room for that. So it asks only if there is, and sends that CLUSTER NODES itself.
func (v *reading) readShards() error {
	if v.side.ShardsBug && slices.ContainsFunc(v.known, scattered) {
		for _, kind := range ofShards {
			v.add(kind, "", notAsked)
		}
		return nil
	}
	replies, err := v.Conn.Pipeline(shardsCommand, queries[nodesQuery])
	if err != nil || replies[1].IsError() {
		return err
	}
	v.shards = replies[0].Elems
	for _, shard := range v.shards {
		nodes, _ := shard.Lookup("nodes")
		slots, _ := shard.Lookup("slots")
		var ids, bounds []string
		for _, n := range nodes.Elems {
			if id := field(n, "id"); v.knows(id) {
				ids = append(ids, id)
				v.add("health", id, field(n, "role")+" "+field(n, "health"))
				v.add("endpoint", id, field(n, "endpoint"))
				if !v.side.Real(id) {
					v.add("announced-offset", id, field(n, "replication-offset"))
				}
			}
		}
		for _, bound := range slots.Elems {
			bounds = append(bounds, text(bound))
		}
		for _, id := range ids {
			v.add("shard", id, v.set(ids))
			if !v.side.Restarted {
				v.add("shard-order", id, v.scripted(ids))
			}
			v.add("shard-slots", id, strings.Join(bounds, " "))
		}
	}
	return nil
}

// replicaOrder lists the replicas of each master as CLUSTER SLOTS does for the last of its ranges.
func (v *reading) replicaOrder() {
	const firstNode, idField = 2, 2
	replicas := map[string][]string{}
	for _, r := range v.replies[slotsQuery].Elems {
		var ids []string
		for _, n := range r.Elems[min(firstNode, len(r.Elems)):] {
			if len(n.Elems) > idField {
				ids = append(ids, text(n.Elems[idField]))
			}
		}
		if len(ids) > 0 {
			replicas[ids[0]] = ids[1:]
		}
	}
	for master, ids := range replicas {
		v.add("listed-replicas", master, v.set(ids))
		if !v.side.Restarted {
			v.add("replica-order", master, v.scripted(ids))
		}
	}
}

func (v *reading) links() {
	reply := v.replies[linksQuery]
	if reply.IsError() {
		return
	}
	directions := map[string][]string{}
	for _, link := range reply.Elems {
		id := field(link, "node")
		directions[id] = append(directions[id], field(link, "direction"))
	}
	for _, l := range v.known {
		if l.ID != v.myself.ID || len(v.known) == 1 { // a lone node has answered too
			v.add("links", l.ID, v.set(directions[l.ID]))
		}
	}
}

func (v *reading) failureReports() error {
	var asks [][]string
	for _, l := range v.known {
		asks = append(asks, []string{"CLUSTER", "COUNT-FAILURE-REPORTS", l.ID})
	}
	if asks == nil {
		return nil
	}
	replies, err := v.Conn.Pipeline(asks...)
	for i, reply := range replies {
		if !reply.IsError() {
			v.add("failure-reports", v.known[i].ID, text(reply))
		}
	}
	return err
}

// infoKinds names the fields of INFO and CLUSTER INFO that are facts as they stand.
var infoKinds = map[string]string{
	"cluster_state": "state", "cluster_current_epoch": "current-epoch", "cluster_my_epoch": "my-epoch",
	"cluster_slots_ok": "slots-ok", "cluster_slots_pfail": "slots-pfail", "cluster_slots_fail": "slots-fail",
	"role": "role", "master_host": "master-host", "master_port": "master-port",
	"master_link_status": "master-link", "connected_slaves": "connected-replicas",
	"blocked_clients": "blocked-clients", "pubsub_channels": "channels", "pubsubshard_channels": "shard-channels",
	"sync_full": "full-syncs", "sync_partial_ok": "partial-syncs",
}

// countedPackets are the counters that timing does not decide. A FAIL goes to the links that are up at that moment, every stale PONG
// gets an UPDATE, and fences are received as MFSTART.
var countedPackets = []string{
	"fail_received", "publish_sent", "publish_received", "publishshard_sent", "publishshard_received",
	"auth-req_sent", "auth-req_received", "auth-ack_sent", "auth-ack_received", "update_received", "mfstart_sent",
}

func (v *reading) fields() {
	for name, kind := range infoKinds {
		if value, ok := v.Info[name]; ok {
			v.add(kind, "", value)
		}
	}
	if _, counts := v.Info["cluster_stats_messages_sent"]; counts {
		for _, name := range countedPackets {
			v.add("packets", name, v.counted("cluster_stats_messages_"+name))
		}
	}
	if size := v.replies[sizeQuery]; !size.IsError() {
		v.add("keys", "", text(size))
	}
}

// slotStats lists the busiest slots. It does not ask a replica of a replica, where Redis has the bug slot-stats-of-a-sub-replica.
func (v *reading) slotStats() error {
	if v.side.keyless || slices.ContainsFunc(v.known, func(l client.NodeLine) bool { return l.ID == v.myself.Master && l.Master != "" }) {
		return nil
	}
	by := func(metric string) []string {
		return []string{"CLUSTER", "SLOT-STATS", "ORDERBY", metric, "LIMIT", busiest}
	}
	asks := [][]string{by("key-count")}
	if !v.side.Polled {
		asks = append(asks, by("network-bytes-in"))
	}
	replies, err := v.Conn.Pipeline(asks...)
	if err != nil {
		return err
	}
	v.statistic("slot-keys", replies[0], "key-count")
	if !v.side.Polled {
		v.statistic("slot-bytes-in", replies[1], "network-bytes-in")
		v.statistic("slot-bytes-out", replies[1], "network-bytes-out")
	}
	return nil
}

// statistic lists the slots in a reply of CLUSTER SLOT-STATS whose value of a metric is not zero.
func (v *reading) statistic(kind string, reply resp.Value, metric string) {
	if reply.IsError() {
		return
	}
	values := map[int64]string{}
	for _, row := range reply.Elems {
		if len(row.Elems) == 2 && row.Elems[0].Int != int64(v.side.Unsampled) && field(row.Elems[1], metric) != "0" {
			values[row.Elems[0].Int] = field(row.Elems[1], metric)
		}
	}
	var words []string
	for _, n := range slices.Sorted(maps.Keys(values)) {
		words = append(words, fmt.Sprintf("%d=%s", n, values[n]))
	}
	v.add(kind, "", strings.Join(words, " "))
}

// field returns the value under a key of a map or of a flat array of pairs.
func field(v resp.Value, key string) string {
	value, _ := v.Lookup(key)
	return text(value)
}

func text(v resp.Value) string {
	if v.Kind == resp.Integer {
		return strconv.FormatInt(v.Int, 10)
	}
	return string(v.Str)
}

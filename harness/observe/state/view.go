package state

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// View is one source of the facts, word for word. Two sides have equal views only while every event comes from the harness.
type View struct {
	// Name is the one that baselines use in omit lines.
	Name  string
	Lines []string
	// masks is the kind of the masks that have not been applied yet, or empty. Views that are equal without masks never need them.
	masks string
}

// Text returns the view under its masks.
func (v View) Text() string { return strings.Join(masked(v.masks, v.Lines), "\n") }

// FirstDifferent returns the index of the first view in which two sides differ, or -1.
func FirstDifferent(want, got []View) int {
	for i := range min(len(want), len(got)) {
		if !slices.Equal(want[i].Lines, got[i].Lines) && want[i].Text() != got[i].Text() {
			return i
		}
	}
	return -1
}

var (
	shardsCommand = []string{"CLUSTER", "SHARDS"}
	roleCommand   = []string{"ROLE"}
)

// ClientQueries are the commands behind the views that clients use.
var ClientQueries = [][]string{queries[nodesQuery], queries[clusterInfoQuery], queries[slotsQuery], shardsCommand, roleCommand}

// viewReplies are the replies that the views are made from.
type viewReplies struct{ nodes, info, slots, links, role, shards resp.Value }

// askViews sends the queries in one pipeline. With all, it also asks for the shards and has the node save its nodes.conf.
func (n Lone) askViews(all bool) (r viewReplies, err error) {
	var commands [][]string
	var into []*resp.Value
	ask := func(reply *resp.Value, command []string) {
		commands, into = append(commands, command), append(into, reply)
	}
	ask(&r.nodes, queries[nodesQuery])
	ask(&r.info, queries[clusterInfoQuery])
	ask(&r.slots, queries[slotsQuery])
	ask(&r.links, queries[linksQuery])
	ask(&r.role, roleCommand)
	if all {
		ask(&r.shards, shardsCommand)
		ask(new(resp.Value), []string{"CLUSTER", "SAVECONFIG"}) // the file is compared, not the reply
	}
	replies, err := n.Conn.Pipeline(commands...)
	for i, reply := range replies {
		*into[i] = reply
	}
	return r, err
}

// Views returns the views of a node, and its reply to CLUSTER NODES. Only with all do they include nodes.conf, which costs an fsync, and
// CLUSTER SHARDS, which cannot be judged without it.
func (n Lone) Views(all bool) (views []View, nodes string, err error) {
	r, err := n.askViews(all)
	if err != nil {
		return nil, "", fmt.Errorf("CLUSTER NODES: %w", err)
	}
	nodes = client.Listing(r.nodes)
	views = []View{
		{Name: "nodes", Lines: hideLinkState(n.Canonical("CLUSTER NODES", string(r.nodes.Str)))},
		{Name: "info", Lines: infoLines(string(r.info.Str))},
		{Name: "slots", Lines: n.lines(resp.Text(r.slots)), masks: "CLUSTER SLOTS"},
		{Name: "links", Lines: n.linkLines(r.links, nodes)},
		{Name: "role", Lines: n.roleLines(r.role)},
	}
	if !all {
		return views, nodes, nil
	}
	shards := View{Name: "shards", Lines: n.lines(hideHandshakes(resp.Text(r.shards), nodes)), masks: "CLUSTER SHARDS"}
	if n.NodesConf == nil {
		return append(views, shards), nodes, nil
	}
	conf, err := n.NodesConf()
	if err != nil {
		return nil, "", fmt.Errorf("nodes.conf: %w", err)
	}
	if splitShard(string(conf)) || replicaInHandshake(nodes) {
		shards.Lines = withoutSlots(shards.Lines)
	}
	return append(views, shards, View{Name: "conf", Lines: hideLinkState(n.Canonical("nodes.conf", string(conf)))}), nodes, nil
}

// Canonical returns the lines of a text, folded and under the masks of a kind.
func (n Lone) Canonical(kind, text string) []string { return masked(kind, n.lines(text)) }

func (n Lone) lines(text string) []string {
	return strings.Split(strings.TrimRight(n.Fold(strings.ReplaceAll(text, "\r\n", "\n")), "\n"), "\n")
}

func masked(kind string, lines []string) []string {
	lines, _ = mask.Apply(mask.Context{Kind: kind}, lines)
	return lines
}

// splitShard reports whether a replica is in another shard than its master, or has a master that is not saved because it is in handshake.
// CLUSTER SHARDS then lists the slots under whichever shard comes first in a hash table.
func splitShard(conf string) bool {
	shard, master := map[string]string{}, map[string]string{}
	for _, l := range client.NodeLines(conf) {
		shard[l.ID], master[l.ID] = l.Aux("shard-id"), l.Master
	}
	for id, m := range master {
		if s, saved := shard[m]; m != "" && (!saved || s != shard[id]) {
			return true
		}
	}
	return false
}

// replicaInHandshake reports whether CLUSTER NODES has a replica in handshake. Such a node is not saved, so its shard is unknown.
func replicaInHandshake(nodes string) bool {
	return slices.ContainsFunc(client.NodeLines(nodes), func(l client.NodeLine) bool { return l.Has("handshake") && l.Master != "" })
}

// hideHandshakes replaces the IDs that CLUSTER NODES shows for nodes in handshake, which are random. Valkey 8.1 lists such a node in
// CLUSTER SHARDS once its MEET has named a shard.
func hideHandshakes(shards, nodes string) string {
	for _, l := range client.NodeLines(nodes) {
		if l.Has("handshake") && len(l.ID) == bus.IDLen {
			shards = strings.ReplaceAll(shards, l.ID, "<handshake>")
		}
	}
	return shards
}

// withoutSlots removes the slots from the lines of CLUSTER SHARDS.
func withoutSlots(lines []string) []string {
	var out []string
	skip := false
	for _, l := range lines {
		switch strings.TrimSpace(l) {
		case `"slots"`:
			skip = true
		case `"nodes"`:
			skip = false
		}
		if !skip {
			out = append(out, l)
		}
	}
	return out
}

// hideLinkState removes the link state, because an unreachable node is redialed on every tick.
func hideLinkState(lines []string) []string {
	for i, l := range lines {
		l = strings.Replace(l, " connected", " -", 1)
		lines[i] = strings.Replace(l, " disconnected", " -", 1)
	}
	return lines
}

// viewedFields are those of CLUSTER INFO in the view info. cluster_state is not among them, because it depends on timing.
var viewedFields = []string{
	"cluster_slots_assigned", "cluster_slots_ok", "cluster_slots_pfail", "cluster_slots_fail",
	"cluster_known_nodes", "cluster_size", "cluster_current_epoch", "cluster_my_epoch",
}

func infoLines(text string) (out []string) {
	for line := range strings.Lines(text) {
		if key, _, ok := strings.Cut(line, ":"); ok && slices.Contains(viewedFields, key) {
			out = append(out, strings.TrimRight(line, "\r\n"))
		}
	}
	return out
}

// linkLines lists the inbound links that belong to a node. Outbound links come and go with the ticks. Valkey gives the link of a
// MEET to the node in handshake, whose ID is random.
func (n Lone) linkLines(reply resp.Value, nodes string) (out []string) {
	for _, link := range reply.Elems {
		if field(link, "direction") == "from" {
			name := n.Fold(field(link, "node"))
			if inHandshake(nodes, name) {
				name = "a node in handshake"
			}
			out = append(out, "from "+name)
		}
	}
	slices.Sort(out)
	return out
}

// inHandshake reports whether CLUSTER NODES shows the node with that id in handshake.
func inHandshake(nodes, id string) bool {
	for line := range strings.Lines(nodes) {
		if strings.HasPrefix(line, id+" ") {
			c, _ := client.SplitNodeLine(line)
			return c.Has("handshake")
		}
	}
	return false
}

// roleLines returns the node's role and, for a replica, the address of its master. The state of that link and the offsets depend on timing.
func (n Lone) roleLines(reply resp.Value) []string {
	if len(reply.Elems) == 0 {
		return []string{resp.Text(reply)}
	}
	role := string(reply.Elems[0].Str)
	if role == "master" || len(reply.Elems) < 3 {
		return []string{role}
	}
	host, port := reply.Elems[1].Str, reply.Elems[2].Int
	return n.lines(fmt.Sprintf("%s of %s:%d\n", role, host, port))
}

package execute

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"sort"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
)

// memberView is the part of CLUSTER NODES on which all nodes must converge: the view has no times, link states, open slots or "myself". Config epochs
// are shown by rank, because a repeated election uses up an extra epoch. The epochs themselves and the current epoch go into Output.exact.
func memberView(ctx context.Context, n *node) (Output, error) {
	text, err := n.ask(ctx, "CLUSTER", "NODES")
	if err != nil {
		return Output{}, err
	}
	info, err := n.ask(ctx, "CLUSTER", "INFO")
	if err != nil {
		return Output{}, err
	}
	rows, epochs := memberRows(text)
	out := Output{Kind: "members", exact: "epochs"}
	byID := func(i, j int) bool { return n.names.Fold(rows[i][0]) < n.names.Fold(rows[j][0]) }
	sort.SliceStable(rows, byID)
	for _, r := range rows {
		out.exact += " " + r[4]
		r[4] = fmt.Sprintf("epoch#%d", epochs[r[4]])
		out.Lines = append(out.Lines, n.names.Fold(strings.Join(r, " ")))
	}
	for _, l := range splitLines(info) {
		if epoch, ok := strings.CutPrefix(l, "cluster_current_epoch:"); ok {
			out.exact += " of " + epoch
		}
	}
	return out, nil
}

// memberRows reduces CLUSTER NODES to the id, address, flags, master, config epoch and slots of each node, and ranks the epochs from 1.
func memberRows(text string) (rows [][]string, rank map[string]int) {
	var seen []string
	for _, l := range client.NodeRows(text) {
		flags := slices.DeleteFunc(l.Flags, func(s string) bool { return s == "myself" })
		row := []string{l.ID, l.Address, strings.Join(flags, ","), l.ReplicaOf, l.ConfigEpoch}
		for _, s := range l.Ranges {
			if s[0] != '[' { // only the two nodes involved know of an open slot
				row = append(row, s)
			}
		}
		rows = append(rows, row)
		seen = append(seen, l.ConfigEpoch)
	}
	slices.SortFunc(seen, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
	rank = map[string]int{}
	for _, e := range slices.Compact(seen) {
		rank[e] = len(rank) + 1
	}
	return rows, rank
}

// ownersView summarizes the slot maps of CLUSTER NODES, SLOTS and SHARDS as a count and a checksum for each owner, because the full maps may be too
// long for a case.
func ownersView(ctx context.Context, n *node) (Output, error) {
	c, err := n.conn(ctx, "")
	if err != nil {
		return Output{}, err
	}
	out := Output{Kind: "owners"}
	for _, sub := range []string{"NODES", "SLOTS", "SHARDS"} {
		reply, err := c.Do("CLUSTER", sub)
		if err != nil {
			return n.noReply(ctx, out, err)
		}
		var lines []string
		for id, slots := range client.Owners(sub, reply) {
			lines = append(lines, n.names.Fold(fmt.Sprintf("%s %s: %d slots, crc %08x", sub, id, slots.Len(), crc32.ChecksumIEEE(slots.AppendWire(nil)))))
		}
		if slices.Sort(lines); reply.IsError() {
			lines = []string{sub + " -" + string(reply.Str)}
		}
		out.Lines = append(out.Lines, lines...)
	}
	return out, nil
}

// shardView lists each node in nodes.conf with the first node of its shard, by name. The shard ids themselves go into Output.exact.
func shardView(ctx context.Context, n *node) (Output, error) {
	if err := n.save(ctx, false); err != nil {
		return Output{}, err
	}
	conf, err := confView(n)
	if err != nil {
		return Output{}, err
	}
	var rows [][2]string // name, shard
	for _, l := range client.NodeRows(strings.Join(conf.Lines, "\n")) {
		if id := l.Aux("shard-id"); id != "" {
			rows = append(rows, [2]string{n.names.Fold(l.ID), id})
		}
	}
	sort.Slice(rows, func(i, j int) bool { return rows[i][0] < rows[j][0] })
	out := Output{Kind: "shardids", exact: "shards"}
	for _, r := range rows {
		head := slices.IndexFunc(rows, func(o [2]string) bool { return o[1] == r[1] })
		out.Lines = append(out.Lines, r[0]+" is of the shard of "+rows[head][0])
		out.exact += " " + r[1]
	}
	return out, nil
}

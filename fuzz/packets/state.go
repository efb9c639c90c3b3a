package packets

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// view is one part of a side's state.
type view struct {
	name  string
	lines []string
	// masks is the kind of the masks that have not been applied yet, or empty. Views that are equal without masks never need them.
	masks string
}

func (v *view) masked() []string {
	lines, _ := mask.Apply(mask.Context{Kind: v.masks}, v.lines)
	return lines
}

// infoFields are the compared fields of CLUSTER INFO. cluster_state is not among them, because it depends on timing.
var infoFields = []string{
	"cluster_slots_assigned", "cluster_slots_ok", "cluster_slots_pfail", "cluster_slots_fail",
	"cluster_known_nodes", "cluster_size", "cluster_current_epoch", "cluster_my_epoch",
}

// views fetches the state to compare. Only the last call of an episode includes nodes.conf, which costs an fsync, and CLUSTER SHARDS, which
// cannot be judged without it.
func (s *side) views(last bool) ([]view, error) {
	cmds := [][]string{{"CLUSTER", "NODES"}, {"CLUSTER", "INFO"}, {"CLUSTER", "SLOTS"}, {"CLUSTER", "LINKS"}, {"ROLE"}}
	if last {
		cmds = append(cmds, []string{"CLUSTER", "SHARDS"}, []string{"CLUSTER", "SAVECONFIG"})
	}
	r, err := s.pipeline(cmds...)
	if err != nil {
		return nil, err
	}
	_, s.broken = client.ReadNodes(string(r[0].Str))
	if broken, ok := errors.AsType[*client.Broken](s.broken); ok && broken.Announced {
		s.broken = nil // Redis shows it too, so it is only compared
	}
	if err := s.sub.read(); err != nil {
		return nil, fmt.Errorf("%s: %w", s.name, err)
	}
	out := []view{
		{name: "nodes", lines: hideLinkState(s.canonical("CLUSTER NODES", textLines(string(r[0].Str))))},
		{name: "info", lines: infoLines(string(r[1].Str))},
		{name: "slots", lines: textLines(s.fold(resp.Text(r[2]))), masks: "CLUSTER SLOTS"},
		{name: "links", lines: s.linkLines(r[3], string(r[0].Str))},
		{name: "role", lines: s.roleLines(r[4])},
		{name: "messages", lines: s.sub.messages},
	}
	if !last {
		return out, nil
	}
	shards := textLines(hideHandshakes(resp.Text(r[5]), string(r[0].Str)))
	if !s.driver.Capabilities().Has(oracle.CapFiles) || !s.gaps.savesConf() {
		return append(out, view{name: "shards", lines: s.canonical("CLUSTER SHARDS", shards)}), nil
	}
	conf, err := s.node.ReadFile("nodes.conf")
	if err != nil {
		return nil, fmt.Errorf("%s: nodes.conf: %w", s.name, err)
	}
	if splitShard(string(conf)) || replicaInHandshake(string(r[0].Str)) {
		shards = withoutSlots(shards)
	}
	return append(out,
		view{name: "shards", lines: s.canonical("CLUSTER SHARDS", shards)},
		view{name: "conf", lines: hideLinkState(s.canonical("nodes.conf", textLines(string(conf))))},
	), nil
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

func textLines(s string) []string {
	return strings.Split(strings.TrimRight(strings.ReplaceAll(s, "\r\n", "\n"), "\n"), "\n")
}

// canonical folds the node's id and ports and masks what varies.
func (s *side) canonical(kind string, lines []string) []string {
	text := s.fold(strings.Join(lines, "\n"))
	out, _ := mask.Apply(mask.Context{Kind: kind}, strings.Split(text, "\n"))
	return out
}

func (s *side) fold(text string) string {
	if s.names == nil || s.named != s.ID {
		s.named = s.ID
		s.names = strings.NewReplacer(
			string(s.ID[:]), "$a.id",
			fmt.Sprintf(":%d@%d", s.port, s.cport), ":$a.port@$a.cport",
			fmt.Sprintf(":%d\n", s.port), ":$a.port\n",
			// With TLS, nodes.conf has the port apart from the bus port.
			fmt.Sprintf("@%d,", s.cport), "@$a.cport,",
			fmt.Sprintf(",tls-port=%d,", s.port), ",tls-port=$a.port,",
		)
	}
	return s.names.Replace(text)
}

// hideLinkState removes the link state, because an unreachable node is redialed on every tick.
func hideLinkState(lines []string) []string {
	for i, l := range lines {
		l = strings.Replace(l, " connected", " -", 1)
		lines[i] = strings.Replace(l, " disconnected", " -", 1)
	}
	return lines
}

func infoLines(text string) []string {
	var out []string
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		if key, _, ok := strings.Cut(line, ":"); ok && slices.Contains(infoFields, key) {
			out = append(out, line)
		}
	}
	return out
}

// linkLines lists the inbound links that belong to a node. Outbound links come and go with the ticks. Valkey gives the link of a
// MEET to the node in handshake, whose ID is random.
func (s *side) linkLines(v resp.Value, nodes string) []string {
	var out []string
	for _, l := range v.Elems {
		if dir, _ := l.Lookup("direction"); string(dir.Str) == "from" {
			node, _ := l.Lookup("node")
			name := s.fold(string(node.Str))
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
func (s *side) roleLines(v resp.Value) []string {
	if len(v.Elems) == 0 {
		return []string{resp.Text(v)}
	}
	role := string(v.Elems[0].Str)
	if role == "master" || len(v.Elems) < 3 {
		return []string{role}
	}
	return textLines(s.fold(fmt.Sprintf("%s of %s:%d\n", role, v.Elems[1].Str, v.Elems[2].Int)))
}

// firstView names the first view that differs and its first line.
func firstView(o, t []view) difference {
	for i := range min(len(o), len(t)) {
		if slices.Equal(o[i].lines, t[i].lines) {
			continue
		}
		if want, got := o[i].masked(), t[i].masked(); !slices.Equal(want, got) {
			name, what := o[i].name, firstDifference(strings.Join(want, "\n"), strings.Join(got, "\n"))
			return difference{view: name, about: name, lines: what, text: name + " shows " + what.String()}
		}
	}
	return difference{}
}

package runner

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/oracle"
)

// Snapshot is the op of snapshot.
type Snapshot struct {
	Node string
	view view
}

var verbSnapshot = &Verb{
	Name: "snapshot", Where: OnLine,
	Usage: "snapshot [NODE VIEW]",
	Doc: "Prints one masked view of a node's state:\n\n" +
		"- `nodes`, `info`, `slots`, `shards`, `links`: the CLUSTER subcommand of that name\n" +
		"- `keys`: every key with its type, by slot\n- `conf`: nodes.conf on disk\n" +
		"- `state`: the nodes, the cluster state and epochs, and the number of keys\n" +
		"- `members`: what all members must converge on: each node's id, address, flags, master, config epoch rank and slots\n" +
		"- `shardids`: which nodes share a shard, according to nodes.conf\n\n" +
		"For the last two, `agree` also requires the underlying values to match.\n\n" +
		"Without arguments it takes a [full snapshot](snapshots.md) of every running node.",
	read: func(r *reader) Op {
		if len(r.words) == 0 {
			return &FullSnapshot{}
		}
		if len(r.words) != 2 {
			r.fail("want a node and one view of %s", viewNames())
			return nil
		}
		return &Snapshot{r.words[0].String(), r.view(r.words[1])}
	},
	fixed: -1,
}

func (op *Snapshot) names() []string            { return []string{op.Node} }
func (op *Snapshot) needs() oracle.Capabilities { return op.view.needs() }
func (op *Snapshot) describe() string           { return "snapshot " + op.view.name }

func (op *Snapshot) run(ctx context.Context, c *call) (output, error) {
	return op.view.take(ctx, c.node)
}

// view is one way of looking at a node's state.
type view struct {
	name   string
	take   func(ctx context.Context, n *node) (output, error)
	ofFile bool // it reads one of the node's files
}

func views() []view {
	return []view{
		{"nodes", textView("CLUSTER", "NODES"), false},
		{"info", textView("CLUSTER", "INFO"), false},
		{"slots", replyView("CLUSTER", "SLOTS"), false},
		{"shards", replyView("CLUSTER", "SHARDS"), false},
		{"links", replyView("CLUSTER", "LINKS"), false},
		{"keys", keysView, false},
		{"conf", confView, true},
		{"state", stateView, false},
		{"members", memberView, false},
		{"shardids", shardView, true},
	}
}

// needs returns the capabilities that a view requires.
func (v *view) needs() oracle.Capabilities {
	if v.ofFile {
		return oracle.CapFiles
	}
	return 0
}

// view looks up a view by name.
func (r *reader) view(w word) view {
	name := w.String()
	for _, v := range views() {
		if v.name == name {
			return v
		}
	}
	r.fail("unknown view %q%s; want one of: %s", name, hint(name, viewNames()), viewNames())
	return view{}
}

func viewNames() string {
	var names []string
	for _, v := range views() {
		names = append(names, v.name)
	}
	return strings.Join(names, " ")
}

// textView prints the lines of a text reply without quotes.
func textView(args ...string) func(context.Context, *node) (output, error) {
	return func(ctx context.Context, n *node) (output, error) {
		text, err := n.ask(ctx, args...)
		if err != nil {
			return output{}, err
		}
		return output{kind: commandKind(args), lines: splitLines(text)}, nil
	}
}

// replyView prints a reply in its text form.
func replyView(args ...string) func(context.Context, *node) (output, error) {
	return func(ctx context.Context, n *node) (output, error) { return n.command(ctx, "", args, nil) }
}

func confView(_ context.Context, n *node) (output, error) {
	b, err := n.live.ReadFile("nodes.conf")
	if err != nil {
		return output{}, fmt.Errorf("node %s: read nodes.conf: %w", n.name, err)
	}
	return output{kind: "nodes.conf", lines: splitLines(string(b))}, nil
}

// keysView sorts keys by slot and name, because the order of KEYS is unspecified.
func keysView(ctx context.Context, n *node) (output, error) {
	c, err := n.prober(ctx)
	if err != nil {
		return output{}, err
	}
	keys, err := c.Keys()
	if err != nil {
		return output{}, n.explain(ctx, err)
	}
	out := output{kind: "keys"}
	for _, k := range keys {
		typ, err := n.ask(ctx, "TYPE", k.Name)
		if err != nil {
			return output{}, err
		}
		out.lines = append(out.lines, fmt.Sprintf("slot %d %s %q", k.Slot, typ, k.Name))
	}
	if len(out.lines) == 0 {
		out.lines = []string{"no keys"}
	}
	return out, nil
}

// stateFields are the lines of CLUSTER INFO that the state view prints.
var stateFields = []string{
	"cluster_state", "cluster_slots_assigned", "cluster_slots_ok", "cluster_slots_pfail", "cluster_slots_fail",
	"cluster_known_nodes", "cluster_size", "cluster_current_epoch", "cluster_my_epoch",
}

func stateView(ctx context.Context, n *node) (output, error) {
	out, err := textView("CLUSTER", "NODES")(ctx, n)
	if err != nil {
		return out, err
	}
	info, err := n.command(ctx, "", []string{"CLUSTER", "INFO"}, stateFields)
	if err != nil {
		return out, err
	}
	size, err := n.command(ctx, "", []string{"DBSIZE"}, nil)
	if err != nil {
		return out, err
	}
	out.lines = append(out.lines, info.lines...)
	out.lines = append(out.lines, "keys"+strings.Join(size.lines, ""))
	return out, nil
}

// ask returns the text of a reply on the node's default connection.
func (n *node) ask(ctx context.Context, args ...string) (string, error) {
	c, err := n.conn(ctx, "")
	if err != nil {
		return "", err
	}
	text, err := c.Text(args...)
	if re, isReply := errors.AsType[*client.ReplyError](err); isReply {
		return "-" + re.Text, nil // an answer like any other
	}
	if err != nil {
		return "", n.explain(ctx, fmt.Errorf("node %s: %s: %w", n.name, strings.Join(args, " "), err))
	}
	return text, nil
}

func splitLines(text string) []string {
	text = strings.TrimRight(text, "\r\n")
	if text == "" {
		return nil
	}
	lines := strings.Split(text, "\n")
	for i, l := range lines {
		lines[i] = strings.TrimRight(l, "\r")
	}
	return lines
}

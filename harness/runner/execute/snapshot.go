package execute

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

func (c *call) snapshot(ctx context.Context, op *verb.Snapshot) (Output, error) {
	return c.node.view(ctx, op.View)
}

// view returns one view of a node's state, such as its CLUSTER NODES or its keys, as the step "snapshot NODE VIEW"
// prints it.
func (n *node) view(ctx context.Context, v verb.View) (Output, error) {
	switch v {
	case verb.ViewNodes:
		return textView(ctx, n, "CLUSTER", "NODES")
	case verb.ViewInfo:
		return textView(ctx, n, "CLUSTER", "INFO")
	case verb.ViewSlots:
		return replyView(ctx, n, "CLUSTER", "SLOTS")
	case verb.ViewShards:
		return replyView(ctx, n, "CLUSTER", "SHARDS")
	case verb.ViewLinks:
		return replyView(ctx, n, "CLUSTER", "LINKS")
	case verb.ViewKeys:
		return keysView(ctx, n)
	case verb.ViewScan:
		return scanView(ctx, n)
	case verb.ViewMatches:
		return scanView(ctx, n, "MATCH", "*")
	case verb.ViewOwners:
		return ownersView(ctx, n)
	case verb.ViewConf:
		return confView(n)
	case verb.ViewState:
		return stateView(ctx, n)
	case verb.ViewMembers:
		return memberView(ctx, n)
	case verb.ViewShardIDs:
		return shardView(ctx, n)
	}
	panic("execute: no code takes the view " + v)
}

// textView prints the lines of a text reply without quotes.
func textView(ctx context.Context, n *node, args ...string) (Output, error) {
	text, err := n.ask(ctx, args...)
	if err != nil {
		return Output{}, err
	}
	return Output{Kind: verb.CommandKind(args), Lines: splitLines(text)}, nil
}

// replyView prints a reply in its text form.
func replyView(ctx context.Context, n *node, args ...string) (Output, error) {
	return n.command(ctx, "", args, nil)
}

func confView(n *node) (Output, error) {
	b, err := n.live.ReadFile("nodes.conf")
	if err != nil {
		return Output{}, fmt.Errorf("node %s: read nodes.conf: %w", n.name, err)
	}
	return Output{Kind: "nodes.conf", Lines: splitLines(string(b))}, nil
}

// keysView sorts keys by slot and name, because the order of KEYS is unspecified.
func keysView(ctx context.Context, n *node) (Output, error) {
	c, err := n.checkConn(ctx)
	if err != nil {
		return Output{}, err
	}
	keys, err := c.Keys()
	if err != nil {
		return Output{}, n.explain(ctx, err)
	}
	out := Output{Kind: "keys"}
	for _, k := range keys {
		typ, err := n.ask(ctx, "TYPE", k.Name)
		if err != nil {
			return Output{}, err
		}
		out.Lines = append(out.Lines, fmt.Sprintf("slot %d %s %q", k.Slot, typ, k.Name))
	}
	if len(out.Lines) == 0 {
		out.Lines = []string{"no keys"}
	}
	return out, nil
}

// stateFields are the lines of CLUSTER INFO that the state view prints.
var stateFields = []string{
	"cluster_state", "cluster_slots_assigned", "cluster_slots_ok", "cluster_slots_pfail", "cluster_slots_fail",
	"cluster_known_nodes", "cluster_size", "cluster_current_epoch", "cluster_my_epoch",
}

func stateView(ctx context.Context, n *node) (Output, error) {
	out, err := textView(ctx, n, "CLUSTER", "NODES")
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
	out.Lines = append(out.Lines, info.Lines...)
	out.Lines = append(out.Lines, "keys"+strings.Join(size.Lines, ""))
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
		return "-" + re.Text, nil // an error reply is compared like any other answer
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

package verb

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// FullSnapshot is a parsed "snapshot" step without arguments, which reads the facts of every running node.
type FullSnapshot struct{}

func (*FullSnapshot) isOp() {}

// Snapshot is a parsed "snapshot NODE VIEW" step, which prints one view of a node's state.
type Snapshot struct {
	Node string
	View View
}

func (*Snapshot) isOp() {}

var verbSnapshot = &Verb{
	Name: SnapshotName, Where: OnLine,
	Usage: "snapshot [NODE VIEW]",
	Doc: "Prints one masked view of a node's state:\n\n" +
		"- `nodes`, `info`, `slots`, `shards`, `links`: the CLUSTER subcommand of that name\n" +
		"- `keys`: every key with its type, by slot\n- `scan`: the keys that SCAN returns when its cursor is followed to the end, sorted\n" +
		"- `matches`: the same with `MATCH *`\n" +
		"- `owners`: how many slots each master has according to CLUSTER NODES, SLOTS and SHARDS, with a checksum of them\n" +
		"- `conf`: nodes.conf on disk\n" +
		"- `state`: the nodes, the cluster state and epochs, and the number of keys\n" +
		"- `members`: what all members must converge on: each node's id, address, flags, master, config epoch rank and slots\n" +
		"- `shardids`: which nodes share a shard, according to nodes.conf\n\n" +
		"For the last two, `agree` also requires the underlying values to match.\n\n" +
		"Without arguments it takes a [snapshot](../reference/runs.md#snapshots) of every running node.",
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

func (op *Snapshot) names() []string { return []string{op.Node} }

func (op *Snapshot) describe() string { return "snapshot " + string(op.View) }

// view looks up a view by name.
func (r *reader) view(w scenario.Word) View {
	name := w.String()
	if !slices.Contains(views, View(name)) {
		r.fail("unknown view %q%s; want one of: %s", name, hint(name, viewNames()), viewNames())
	}
	return View(name)
}

// View is one way of looking at a node's state.
type View string

// These are the views. The documentation of snapshot describes them.
const (
	ViewNodes    View = "nodes"
	ViewInfo     View = "info"
	ViewSlots    View = "slots"
	ViewShards   View = "shards"
	ViewLinks    View = "links"
	ViewKeys     View = "keys"
	ViewScan     View = "scan"
	ViewMatches  View = "matches"
	ViewOwners   View = "owners"
	ViewConf     View = "conf"
	ViewState    View = "state"
	ViewMembers  View = "members"
	ViewShardIDs View = "shardids"
)

var views = []View{
	ViewNodes, ViewInfo, ViewSlots, ViewShards, ViewLinks, ViewKeys, ViewScan, ViewMatches, ViewOwners, ViewConf, ViewState, ViewMembers,
	ViewShardIDs,
}

// OfFile reports whether the view reads one of the node's files.
func (v View) OfFile() bool { return v == ViewConf || v == ViewShardIDs }

func viewNames() string {
	var names []string
	for _, v := range views {
		names = append(names, string(v))
	}
	return strings.Join(names, " ")
}

// SnapshotName is the keyword of a [Snapshot] step, and the whole text of a [FullSnapshot] step.
const SnapshotName = "snapshot"

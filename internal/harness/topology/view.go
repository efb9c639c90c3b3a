package topology

import "github.com/slotdiff/slotdiff/harness/client"

// NodeOf returns the member that a line of CLUSTER NODES or nodes.conf describes. Its names are ids, as they are printed.
func NodeOf(l *client.NodeLine) Node {
	return Node{
		Name: l.ID, Master: l.Master, Slots: l.Slots, Epoch: l.Epoch, Hostname: l.Hostname(), Migrating: l.Migrating, Importing: l.Importing,
	}
}

// view is what one node says in CLUSTER NODES, without the nodes that it is still shaking hands with. Its names are ids.
type view = Topology

func viewOf(text string) (v view) {
	for _, l := range client.NodeLines(text) {
		if !l.Has("handshake") {
			v = append(v, NodeOf(&l))
		}
	}
	return v
}

package topology

import "github.com/slotdiff/slotdiff/harness/peer/client"

// NodeOf returns the member that a line of CLUSTER NODES or nodes.conf describes. Its names are ids, as they are printed.
func NodeOf(l *client.NodeLine) Node {
	return Node{
		Name: l.ID, Master: l.Master, Slots: l.Slots, Epoch: l.Epoch, Hostname: l.Hostname(), Migrating: l.Migrating, Importing: l.Importing,
	}
}

func viewOf(text string) (v Topology) {
	for _, l := range client.NodeLines(text) {
		if !l.Has("handshake") {
			v = append(v, NodeOf(&l))
		}
	}
	return v
}

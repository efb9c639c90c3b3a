package contracttest

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/app/lever/inprocess"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// slotOf computes the slot of a key bit by bit, as the cluster specification describes it.
func slotOf(key string) uint16 {
	if _, rest, ok := strings.Cut(key, "{"); ok {
		if tag, _, ok := strings.Cut(rest, "}"); ok && tag != "" {
			key = tag
		}
	}
	crc := uint16(0)
	for i := range len(key) {
		crc ^= uint16(key[i]) << 8
		for range 8 {
			carry := crc&0x8000 != 0
			if crc <<= 1; carry {
				crc ^= 0x1021
			}
		}
	}
	return crc % 16384
}

// question is the part of a command that decides its routing.
type question struct {
	Keys     []string
	Writes   bool
	Script   bool // the keys are not compared with each other before the slot is checked
	Asking   bool
	ReadOnly bool
	TLS      bool
	Migrate  bool
}

// answer returns the error that the contract requires for a question, or "" if the command runs here. It uses only the node's public view
// and which keys exist.
func answer(v *cluster.View, p *inprocess.Plan, q *question, present func(key string) bool) string {
	slots := map[uint16]bool{}
	missing, different := 0, map[string]bool{}
	for _, k := range q.Keys {
		slots[slotOf(k)] = true
		different[k] = true
		if !present(k) {
			missing++
		}
	}
	first := slotOf(q.Keys[0])
	owner := inprocess.Nobody
	for _, r := range v.Ranges {
		if r.Start <= first && first <= r.End {
			owner = r.Owner
		}
	}
	var migrating, importing bool
	var with bus.ID
	for _, o := range v.Open {
		if o.Slot == first {
			migrating, importing, with = !o.Importing, o.Importing, o.Node
		}
	}
	to := func(word string, is func(i int) bool) string {
		for i := range v.Nodes {
			n := &v.Nodes[i]
			if !is(i) {
				continue
			}
			host, port := n.IP, n.Port
			switch p.Endpoint % 3 {
			case 1:
				if host = n.Hostname; host == "" {
					host = "?"
				}
			case 2:
				host = ""
			}
			if q.TLS {
				port = n.TLSPort
			}
			return fmt.Sprintf("%s %d %s:%d", word, first, host, port)
		}
		return "no such node"
	}
	me := &v.Nodes[v.Self]
	const cross = "CROSSSLOT Keys in request don't hash to the same slot"
	switch {
	case len(slots) > 1 && !q.Script:
		return cross
	case owner == inprocess.Nobody:
		return "CLUSTERDOWN Hash slot not served"
	case len(slots) > 1:
		return cross
	case v.State != bus.StateOK && !p.Reads:
		return "CLUSTERDOWN The cluster is down"
	case v.State != bus.StateOK && q.Writes:
		return "CLUSTERDOWN The cluster is down and only accepts read commands"
	case q.Migrate && (migrating || importing):
		return ""
	case migrating && missing == len(q.Keys):
		return to("ASK", func(i int) bool { return v.Nodes[i].ID == with })
	case migrating && missing > 0, importing && q.Asking && missing > 0 && len(different) > 1:
		return "TRYAGAIN Multiple keys request during rehashing of slot"
	case owner == v.Self, importing && q.Asking, me.Replica() && me.Master == owner && q.ReadOnly && !q.Writes:
		return ""
	default:
		return to("MOVED", func(i int) bool { return i == owner })
	}
}

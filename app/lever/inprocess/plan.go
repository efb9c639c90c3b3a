package inprocess

import (
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/slot"
)

// Others is the number of other nodes in a [Plan]. All are masters.
const Others = 3

// Nobody is the owner of an unassigned slot.
const Nobody = -1

// Plan is a random cluster. gofuzz fills in the fields, and any values are valid.
type Plan struct {
	Replica      bool          // the node replicates the first of the others
	Cuts         [6]uint16     // the slots at which the owner changes
	Owners       [7]uint8      // the owners of the ranges between the cuts
	Open         [3]Open       // migrating and importing slots
	FullCoverage bool          // cluster-require-full-coverage
	Reads        bool          // cluster-allow-reads-when-down
	Shards       bool          // cluster-allow-pubsubshard-when-down
	Endpoint     uint8         // cluster-preferred-endpoint-type
	Hostname     [Others]bool  // which nodes announce a host name
	TLS          [Others]uint8 // TLS ports
	Epochs       [Others]uint8 // config epochs
}

// Open is a slot that is being migrated or imported. Slot selects a group of the [Palette], and With selects the other node.
type Open struct{ Slot, With uint8 }

// owner returns the owner of range i: 0 is the node itself, then the others. One range in eight is unassigned.
func (p *Plan) owner(i int) int {
	switch o := int(p.Owners[i] % 16); {
	case o < 2:
		return Nobody
	case o < 8 && !p.Replica:
		return 0
	default:
		return 1 + o%Others
	}
}

// SlotOwners are the owners of all slots: 0 is the node itself, then the others.
func (p *Plan) SlotOwners() *[slot.Count]int {
	out := new([slot.Count]int)
	for s := range out {
		piece := 0
		for _, cut := range p.Cuts {
			if s > int(cut)%slot.Count {
				piece++
			}
		}
		out[s] = p.owner(piece)
	}
	return out
}

// NodeID returns the ID of node i: 0 is the node itself, and 1 to [Others] are the other nodes.
func NodeID(i int) string { return strings.Repeat(string("a123"[i]), 40) }

// Directives returns the plan's lines of redis.conf. The node timeout is so long that no node is suspected.
func (p *Plan) Directives() string {
	yes := map[bool]string{true: "yes", false: "no"}
	return fmt.Sprintf("cluster-require-full-coverage %s\ncluster-allow-reads-when-down %s\ncluster-allow-pubsubshard-when-down %s\n"+
		"cluster-preferred-endpoint-type %s\ncluster-node-timeout 60000\n",
		yes[p.FullCoverage], yes[p.Reads], yes[p.Shards], [...]string{"ip", "hostname", "unknown-endpoint"}[p.Endpoint%3])
}

// Conf is the nodes.conf of the node.
func (p *Plan) Conf() string {
	owners := p.SlotOwners()
	var b strings.Builder
	for i := range 1 + Others {
		host, tls := "", 0
		if i > 0 && p.Hostname[i-1] {
			host = fmt.Sprintf("host-%d.example", i)
		}
		if i > 0 && p.TLS[i-1]%4 != 0 {
			tls = 7400 + int(p.TLS[i-1])
		}
		fmt.Fprintf(&b, "%s 127.0.0.%d:%d@%d,%s,tls-port=%d,shard-id=%s ", NodeID(i), 1+i, 7000+i, 17000+i, host, tls, NodeID(p.shard(i)))
		switch {
		case i > 0:
			fmt.Fprintf(&b, "master - 0 0 %d connected", 1+p.Epochs[i-1]%8)
		case p.Replica:
			fmt.Fprintf(&b, "myself,slave %s 0 0 0 connected", NodeID(1))
		default:
			b.WriteString("myself,master - 0 0 9 connected")
		}
		var owned slot.Set
		for s, owner := range owners {
			if owner == i {
				owned.Add(uint16(s))
			}
		}
		if !owned.Empty() {
			b.WriteByte(' ')
			b.Write(owned.AppendRanges(nil, ' '))
		}
		if i == 0 && !p.Replica {
			p.writeOpen(&b, owners)
		}
		b.WriteByte('\n')
	}
	b.WriteString("vars currentEpoch 9 lastVoteEpoch 0\n")
	return b.String()
}

// shard returns the index of the node whose ID is used as the shard ID of node i: a replica's master, or else the node itself.
func (p *Plan) shard(i int) int {
	if i == 0 && p.Replica {
		return 1
	}
	return i
}

func (p *Plan) writeOpen(b *strings.Builder, owners *[slot.Count]int) {
	for _, o := range p.Open {
		s := Palette()[o.Slot%Groups].Slot
		sign := "-<-"
		if owners[s] == 0 {
			sign = "->-"
		}
		fmt.Fprintf(b, " [%d%s%s]", s, sign, NodeID(1+int(o.With)%Others))
	}
}

// Groups is how many slots the keys of a plan are in.
const Groups = 12

// Group is a set of keys that share the hash tag Tag, and so are all in Slot.
type Group struct {
	Tag  string
	Slot uint16
}

// Palette returns the groups, spread over the whole slot range.
var Palette = sync.OnceValue(func() (out [Groups]Group) {
	for i, found := 0, 0; found < Groups; i++ {
		tag := "k" + strconv.Itoa(i)
		if s := slot.Of([]byte(tag)); int(s)*Groups/slot.Count == found {
			out[found] = Group{tag, s}
			found++
		}
	}
	return out
})

// Key is the nth key of a group.
func Key(group, n int) string { return fmt.Sprintf("{%s}%d", Palette()[group].Tag, n) }

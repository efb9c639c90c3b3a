package tape

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"reflect"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// digest hashes everything that a core does and shows, except its log.
type digest struct {
	*cluster.Node
	plain maphash.Hash // without timestamps and gossip
	times maphash.Hash
}

// effects are digests of what one op did.
type effects struct{ plain, times uint64 }

// effects replays one op.
func (h *digest) effects(o *op) effects {
	h.plain.SetSeed(seed)
	h.times.SetSeed(seed)
	h.op(o)
	return effects{h.plain.Sum64(), h.times.Sum64()}
}

func (h *digest) op(o *op) {
	switch {
	case o.event != nil:
		h.fail(h.Step(o.At, o.event))
	case o.request != nil:
		a, err := h.Do(o.At, o.request)
		h.fail(err)
		h.answer(a)
	case o.Turn:
		h.turn()
	case o.Route != nil:
		q := o.Route.Query
		if o.Route.There != nil {
			q.Present = func(key []byte) bool { return o.Route.There[string(key)] }
		}
		r := h.Node.Route(q)
		h.put(r.Error())
		h.number(r.Slot)
	case o.Blocked != nil:
		h.put(h.RouteBlocked(*o.Blocked).Error())
	case o.Remember != nil:
		h.SetRemember(*o.Remember)
	case o.Look == "nodes":
		h.nodes(h.AppendNodes(nil, false))
	case o.Look == "info":
		h.info()
	default:
		h.view()
	}
}

func (h *digest) put(s string) {
	h.number(len(s))
	_, _ = h.plain.WriteString(s)
}

func (h *digest) bytes(b []byte) { _, _ = h.plain.Write(b) }

// nodes hashes lines of nodes, as CLUSTER NODES and nodes.conf have them: id, address, flags, master, last ping, last pong and more.
func (h *digest) nodes(text []byte) {
	for line := range bytes.Lines(text) {
		for i := 0; len(line) > 0; i++ {
			end := bytes.IndexByte(line, ' ') + 1
			if end == 0 {
				end = len(line)
			}
			if i == 4 || i == 5 {
				_, _ = h.times.Write(line[:end])
			} else {
				h.bytes(line[:end])
			}
			line = line[end:]
		}
	}
}

// frame hashes a frame. Its gossip is random and full of timestamps.
func (h *digest) frame(f []byte) {
	if t := bus.Type(f[12])<<8 | bus.Type(f[13]); t.Gossips() && len(f) > bus.HeaderLen {
		_, _ = h.times.Write(f[bus.HeaderLen:])
		f = f[:bus.HeaderLen]
	}
	h.bytes(f)
}

func (h *digest) number(n int) {
	var b [8]byte
	binary.LittleEndian.PutUint64(b[:], uint64(n))
	h.bytes(b[:])
}

func (h *digest) fail(err error) {
	if err != nil {
		h.put(err.Error())
	}
}

func (h *digest) answer(a cluster.Answer) {
	h.number(int(a.Kind))
	h.number(int(a.Value))
	h.put(a.Text)
}

// turn performs what is ready, which is what other nodes and the data see.
func (h *digest) turn() {
	for range 100 { // more rounds would be a livelock
		if !h.HasReady() {
			break
		}
		rd := h.Ready()
		h.nodes(rd.Persist)
		for _, op := range rd.Data {
			h.data(op)
		}
		for _, id := range rd.Close {
			h.number(int(id))
		}
		for _, d := range rd.Dial {
			h.number(int(d.Link))
			h.put(d.Host)
			h.number(d.Port)
		}
		for _, s := range rd.Send {
			h.number(int(s.Link))
			h.frame(s.Frame)
		}
		for _, a := range rd.Answers {
			h.answer(a)
		}
	}
	maphash.WriteComparable(&h.plain, h.Owned())
	maphash.WriteComparable(&h.plain, [...]bus.ID{h.ID(), h.ShardID(), h.Secret()})
	h.number(int(h.State()))
	h.number(int(h.NextTick()))
	maphash.WriteComparable(&h.plain, [...]bool{h.Replica(), h.FailoverDue(), h.HasReady()}) // still ready: the server would spin
}

// data hashes an effect on the data plane. Formatting a set of slots would dominate the replay.
func (h *digest) data(op cluster.DataOp) {
	t := reflect.TypeOf(op)
	h.put(t.Name())
	if t.Comparable() {
		maphash.WriteComparable(&h.plain, op)
	} else {
		h.put(fmt.Sprint(op))
	}
}

// info hashes CLUSTER INFO. The values of masked message counters count as times.
func (h *digest) info() {
	for line := range bytes.Lines(h.AppendInfo(nil)) {
		if bytes.HasPrefix(line, []byte("cluster_stats_messages_")) && !bytes.Contains(line, []byte("publish")) {
			_, _ = h.times.Write(line)
			line, _, _ = bytes.Cut(line, []byte(":"))
		}
		h.bytes(line)
	}
}

// view hashes what CLUSTER SLOTS, SHARDS and LINKS are built from.
func (h *digest) view() {
	v := h.View()
	h.put(fmt.Sprint(v.Self, v.State, v.VoteEpoch, v.Endpoint, v.TLSCluster, v.Ranges, v.Open))
	for i := range v.Nodes {
		n := &v.Nodes[i]
		h.bytes(n.ShardID[:])
		h.put(n.Hostname)
		h.put(n.Nodename)
		h.put(n.Endpoint)
		h.put(n.IP)
		h.number(int(n.Flags))
		h.put(fmt.Sprint(n.Port, n.TLSPort, n.Master, n.Replicas, n.ReplOffset))
		for _, l := range []*cluster.LinkView{n.Out, n.In} {
			if l != nil {
				h.number(int(l.ID))
				h.put(fmt.Sprint(l.Up, l.Queued))
				_, _ = fmt.Fprint(&h.times, l.Created)
			}
		}
	}
	for i := range v.Shards {
		s := &v.Shards[i]
		h.bytes(s.ID[:])
		h.put(fmt.Sprint(s.Nodes, s.Master))
	}
}

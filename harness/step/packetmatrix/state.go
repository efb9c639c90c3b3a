package packetmatrix

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// View is a part of the receiver's state that a step reads in addition to CLUSTER NODES and CLUSTER INFO.
type View string

// The values of [View].
const (
	// Conf is nodes.conf, the only view that shows node names, shard ids and TLS ports.
	Conf View = "conf"
	// Shards is CLUSTER SHARDS, the only view that shows replication offsets.
	Shards View = "shards"
	// Pong is the receiver's next PONG, the only view that shows the receiver's secret and the nodes that it has forgotten.
	Pong View = "pong"
	// Messages is what the connection [Subscriber] has received.
	Messages View = "messages"
)

var views = []View{Conf, Shards, Pong, Messages}

// Subscriber is the name of the client connection on which a step with show=messages reads the published messages.
const Subscriber = "subscriber"

// State is what a receiver shows before or after a packet. The fields of the views that a step does not read are zero.
type State struct {
	// Nodes is CLUSTER NODES, or nodes.conf for the view [Conf]. Info is CLUSTER INFO.
	Nodes, Info string
	Shards      resp.Value
	Pong        []byte
	Messages    []resp.Value
}

// nodeLine matches a node in CLUSTER NODES or nodes.conf, even if its address has blanks or line ends. It leaves out the times of the last
// ping and pong, and the state of the link, because timers change them.
var nodeLine = lazyre.New(`(?ms)^(\S{40}) (.*?) (\S+) (\S+) \d+ \d+ (\d+) (?:dis)?connected ?([^\r\n]*)\r?$`)

// nodes returns the fields of each node, by its id.
func (st *State) nodes() map[string]map[string]string {
	all := map[string]map[string]string{}
	for _, m := range nodeLine.FindAllStringSubmatch(st.Nodes, -1) {
		address, names, _ := strings.Cut(m[2], ",")
		node := map[string]string{"address": address, "flags": m[3], "master": m[4], "epoch": m[5], "slots": m[6]}
		for i, part := range strings.Split(names, ",") {
			if name, value, isPair := strings.Cut(part, "="); i > 0 && isPair {
				node[name] = value
			} else if i > 0 {
				node["hostname"] += "," + part
			} else {
				node["hostname"] = part
			}
		}
		all[m[1]] = node
	}
	addOffsets(all, st.Shards)
	return all
}

// addOffsets finds the nodes in a reply to CLUSTER SHARDS, and adds their replication offsets to the fields in nodes.
func addOffsets(nodes map[string]map[string]string, v resp.Value) {
	var node map[string]string
	for i, e := range v.Elems {
		switch name := string(v.Elems[max(0, i-1)].Str); {
		case i%2 == 1 && name == "id":
			node = nodes[string(e.Str)]
		case i%2 == 1 && name == "replication-offset" && node != nil:
			node["offset"] = strconv.FormatInt(e.Int, 10)
		default:
			addOffsets(nodes, e)
		}
	}
}

// Strangers returns the nodes that the receiver must forget after a step, so that the next step starts from the same state: all but the receiver
// itself and s.Peer.
func (s Scene) Strangers(after *State) (ids []string) {
	for id, node := range after.nodes() {
		if id != s.Peer && !strings.Contains(node["flags"], "myself") {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Changes returns the answer of a step, as lines of the form "| NAME:VALUE". The first line says whether the link was kept, and each other line has a
// value that the packet has changed.
func (s Scene) Changes(p *Packet, before, after *State) (lines []string) {
	add := func(name, value string) { lines = append(lines, "| "+name+":"+brief(s.fold(value))) }
	addCounts(add, p.fence(), p.hasType(s), infoFields(before.Info), infoFields(after.Info))
	s.addNodes(add, before.nodes(), after.nodes())
	s.addExtensions(add, before.Pong, after.Pong)
	for _, run := range messageRuns(after.Messages) {
		add("message", run)
	}
	slices.SortStableFunc(lines[1:], func(a, b string) int { return strings.Compare(nameIn(a), nameIn(b)) }) // some lines come in hash table order
	return lines
}

func nameIn(line string) string {
	name, _, _ := strings.Cut(line, ":")
	return name
}

func infoFields(info string) map[string]string {
	values := map[string]string{}
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		values[name] = value
	}
	return values
}

// addCounts adds the changes in CLUSTER INFO. Of the packets that the receiver sends, only PONGs are counted, because timers send the other types. If
// a packet is too short to have a type (hasType is false), Redis counts it under whatever type its buffer holds, so that count is left out.
func addCounts(add func(name, value string), f fence, hasType bool, before, after map[string]string) {
	const prefix = "cluster_stats_messages_"
	rise := func(counter string) int {
		old, _ := strconv.Atoi(before[prefix+counter]) // a type is listed only from its first packet on
		now, _ := strconv.Atoi(after[prefix+counter])
		return now - old
	}
	add("link", map[bool]string{true: "kept", false: "lost"}[rise(f.counter+"_received") > 0])
	for _, name := range slices.Sorted(maps.Keys(after)) {
		counter, isCounter := strings.CutPrefix(name, prefix)
		typ, isReceived := strings.CutSuffix(counter, "_received")
		isOfPacket := hasType && isCounter && isReceived && typ != f.counter
		if isOfPacket && rise(counter) != 0 {
			add(typ+"_received", strconv.Itoa(rise(counter)))
		}
	}
	if n := rise("pong_sent"); n != 0 {
		add("pong_sent", strconv.Itoa(n))
	}
	if epoch := after["cluster_current_epoch"]; epoch != before["cluster_current_epoch"] {
		add("current_epoch", epoch)
	}
}

// addNodes adds the nodes that have come or gone, and the fields that have changed in the others.
func (s Scene) addNodes(add func(name, value string), before, after map[string]map[string]string) {
	var changes [][2]string
	for id := range before {
		if after[id] == nil {
			changes = append(changes, [2]string{s.nameOf(id, before[id]), "forgotten"})
		}
	}
	for id, node := range after {
		name, old := s.nameOf(id, node), before[id]
		if old == nil {
			old = map[string]string{"master": "-", "epoch": "0", "offset": "0", "tls-port": "0", "shard-id": node["shard-id"]} // a new shard id is random
		}
		for field, value := range node {
			if value != old[field] {
				changes = append(changes, [2]string{name + "_" + field, value})
			}
		}
	}
	slices.SortFunc(changes, func(a, b [2]string) int { return slices.Compare(a[:], b[:]) })
	for _, c := range changes {
		add(c[0], c[1])
	}
}

// nameOf returns the name by which an answer refers to a node, such as "sender" or "peer". Any other node is "new", because a node in a handshake has
// a random id.
func (s Scene) nameOf(id string, node map[string]string) string {
	switch folded := s.fold(id); {
	case folded != id:
		return strings.Trim(folded, "{}")
	case id == s.Peer:
		return "peer"
	case strings.Contains(node["flags"], "myself"):
		return "myself"
	}
	return "new"
}

// addExtensions adds the effects of the packet that only the extensions of a PONG show: a changed secret, and for how long the step's made-up
// nodes, such as {other}, stay forgotten.
func (s Scene) addExtensions(add func(name, value string), before, after []byte) {
	var oldSecret string
	for typ, payload := range extensions(before) {
		if typ == extSecret {
			oldSecret = string(payload)
		}
	}
	for typ, payload := range extensions(after) {
		switch {
		case typ == extSecret && oldSecret != "" && string(payload) != oldSecret:
			add("secret", string(payload))
		case typ == extForgotten && len(payload) >= IDLen+8:
			if id := string(payload[:IDLen]); s.fold(id) != id {
				add(s.nameOf(id, nil)+"_ttl", roughly(payload[IDLen:IDLen+8]))
			}
		}
	}
}

// extensions yields the type and the payload of each extension in a PONG, which may be nil.
func extensions(pong []byte) iter.Seq2[uint64, []byte] {
	return func(yield func(uint64, []byte) bool) {
		if pong == nil {
			return
		}
		rest := pong[min(len(pong), HeaderLen+GossipLen*int(readNumber(pong, "count"))):]
		for len(rest) >= ExtHeaderLen {
			length := min(max(int(readNumber(rest, "ext.length")), ExtHeaderLen), len(rest))
			if !yield(readNumber(rest, "ext.type"), rest[ExtHeaderLen:length]) {
				return
			}
			rest = rest[length:]
		}
	}
}

// roughly rounds a time to live to the nearest thousand seconds, because the exact value counts down.
func roughly(ttl []byte) string {
	var seconds uint64
	for _, b := range ttl {
		seconds = seconds<<8 | uint64(b)
	}
	return fmt.Sprintf("about %d", (seconds+500)/1000*1000)
}

// messageRuns returns a line for each published message. Equal messages in a row share one line, with their count.
func messageRuns(messages []resp.Value) (lines []string) {
	for len(messages) > 0 {
		n := 1
		for n < len(messages) && messages[n].Equal(messages[0]) {
			n++
		}
		var words []string
		for _, e := range messages[0].Elems {
			words = append(words, brief(string(e.Str)))
		}
		if n > 1 {
			words = append(words, fmt.Sprintf("(%d times)", n))
		}
		lines, messages = append(lines, strings.Join(words, " ")), messages[n:]
	}
	return lines
}

// maxShown is the length above which a value is shown by its length and its checksum.
const maxShown = 120

// brief returns a value in a form that fits on one line of an answer: quoted if it has awkward bytes, and as a length and a checksum if it is long.
func brief(value string) string {
	switch {
	case len(value) > maxShown:
		return fmt.Sprintf("%d bytes with CRC %08x", len(value), crc32.ChecksumIEEE([]byte(value)))
	case value == "" || value != strings.TrimSpace(value) || strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r > '~' }):
		return resp.Quote([]byte(value))
	}
	return value
}

// ReadPong reads packets from a link up to the first PONG, and returns that PONG.
func ReadPong(link io.Reader) ([]byte, error) {
	for {
		packet := make([]byte, HeaderLen)
		if _, err := io.ReadFull(link, packet); err != nil {
			return nil, err
		}
		length := int(readNumber(packet, "totlen"))
		if length < HeaderLen || length > maxSize {
			return nil, fmt.Errorf("%w: it announces %d bytes", ErrMalformed, length)
		}
		packet = slices.Grow(packet, length-HeaderLen)[:length]
		if _, err := io.ReadFull(link, packet[HeaderLen:]); err != nil {
			return nil, err
		}
		if readNumber(packet, "type") == typePong {
			return packet, nil
		}
	}
}

// ErrMalformed is the error of [ReadPong] for bytes that are no packet.
var ErrMalformed = errors.New("malformed packet")

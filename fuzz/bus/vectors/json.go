package vectors

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// vectorFile is vectors.json or vectors-valkey.json. docs/reference/fuzzing.md describes its fields. Numbers of 64 bits are strings,
// because many JSON readers round them.
type vectorFile struct {
	SchemaVersion int               `json:"schema_version"`
	Redis         string            `json:"redis_version,omitempty"`
	Valkey        string            `json:"valkey_version,omitempty"`
	Receiver      string            `json:"receiver"`
	Rules         map[string]string `json:"rules"`
	Vectors       []vector          `json:"vectors"`
}

type vector struct {
	Name           string  `json:"name"`
	Class          string  `json:"class"`
	Action         string  `json:"action"`
	Rule           string  `json:"rule"`
	Reaction       string  `json:"redis_reaction,omitempty"`
	Reply          string  `json:"redis_reply,omitempty"`
	ValkeyReaction string  `json:"valkey_reaction,omitempty"`
	ValkeyReply    string  `json:"valkey_reply,omitempty"`
	Fields         *fields `json:"fields"`
	Hex            string  `json:"hex"`
}

type fields struct {
	Length       uint32      `json:"length"`
	Version      uint16      `json:"version"`
	Type         uint16      `json:"type"`
	TypeName     string      `json:"type_name"`
	Light        bool        `json:"light,omitempty"`
	Sender       string      `json:"sender"`
	ReplicaOf    string      `json:"replica_of"`
	IP           string      `json:"ip"`
	Port         uint16      `json:"port"`
	PPort        uint16      `json:"pport"`
	CPort        uint16      `json:"cport"`
	CurrentEpoch uint64      `json:"current_epoch,string"`
	ConfigEpoch  uint64      `json:"config_epoch,string"`
	Offset       uint64      `json:"offset,string"`
	Slots        [][2]int    `json:"slots"`
	Flags        uint16      `json:"flags"`
	State        uint8       `json:"state"`
	MFlags       [3]int      `json:"mflags"`
	Count        uint16      `json:"count"`
	ExtCount     uint16      `json:"extension_count"`
	Gossip       []gossip    `json:"gossip,omitempty"`
	Extensions   []extension `json:"extensions,omitempty"`
	// Body has the fields of a FAIL, UPDATE, PUBLISH, PUBLISHSHARD or MODULE.
	Body map[string]any `json:"body,omitempty"`
}

type gossip struct {
	ID           string `json:"id"`
	PingSent     uint32 `json:"ping_sent"`
	PongReceived uint32 `json:"pong_received"`
	IP           string `json:"ip"`
	Port         uint16 `json:"port"`
	PPort        uint16 `json:"pport"`
	CPort        uint16 `json:"cport"`
	Flags        uint16 `json:"flags"`
}

type extension struct {
	Type    uint16 `json:"type"`
	Length  uint32 `json:"length"`
	Payload string `json:"payload_hex"`
}

func vectorsJSON(d bus.Dialect, all []seed) []byte {
	file := vectorFile{
		SchemaVersion: 1, Redis: redisVersion, Rules: map[string]string{},
		Receiver: "Each packet is the first on a new link to a new node " + receiverID + " in epoch 1, which knows the master " + senderID + ".",
	}
	if d == bus.Valkey {
		file.Redis, file.Valkey = "", valkeyVersion
		file.Receiver = "Each packet follows a PING in epoch 1 from the master " + senderID + " on a new link to a new node " + receiverID +
			", which knows that master."
	}
	for _, s := range all {
		action, rule := s.verdict()
		file.Rules[rule.String()] = rule.Doc()
		v := vector{
			Name: s.name, Class: s.class, Action: action, Rule: rule.String(), Reaction: s.reaction, Reply: s.reply, Hex: hex.EncodeToString(s.data),
		}
		if d == bus.Valkey {
			v.Reaction, v.Reply, v.ValkeyReaction, v.ValkeyReply = "", "", s.reaction, s.reply
		}
		if p, err := guard.Parse(d, s.data); err == nil && action == accept {
			v.Fields = fieldsOf(p)
		}
		file.Vectors = append(file.Vectors, v)
	}
	text, err := json.MarshalIndent(file, "", "  ")
	if err != nil {
		panic(err) // these types always marshal
	}
	return append(text, '\n')
}

func fieldsOf(p *bus.Packet) *fields {
	f := &fields{
		Length: p.TotLen, Version: p.Ver, Type: uint16(p.Type), TypeName: p.Type.String(), Light: p.Light,
		Sender: cString(p.Sender[:]), ReplicaOf: cString(p.ReplicaOf[:]), IP: cString(p.IP[:]), Port: p.Port, PPort: p.PPort, CPort: p.CPort,
		CurrentEpoch: p.CurrentEpoch, ConfigEpoch: p.ConfigEpoch, Offset: p.Offset, Slots: ranges(&p.Slots),
		Flags: uint16(p.Flags), State: uint8(p.State), MFlags: [3]int{int(p.MFlags[0]), int(p.MFlags[1]), int(p.MFlags[2])},
		Count: p.Count, ExtCount: p.Extensions,
	}
	switch body := p.Body.(type) {
	case *bus.Ping:
		for _, g := range body.Gossip {
			f.Gossip = append(f.Gossip, gossip{cString(g.ID[:]), g.PingSent, g.PongReceived, cString(g.IP[:]), g.Port, g.PPort, g.CPort, uint16(g.Flags)})
		}
		for _, e := range body.Exts {
			f.Extensions = append(f.Extensions, extension{uint16(e.Type), e.Length, hex.EncodeToString(e.Payload)})
		}
	case *bus.Fail:
		f.Body = map[string]any{"node": cString(body.About[:])}
	case *bus.Update:
		epoch := strconv.FormatUint(body.ConfigEpoch, 10)
		f.Body = map[string]any{"node": cString(body.Node[:]), "config_epoch": epoch, "slots": ranges(&body.Slots)}
	case *bus.Publish:
		f.Body = map[string]any{"channel_hex": hex.EncodeToString(body.Channel), "message_hex": hex.EncodeToString(body.Message)}
	case *bus.Module:
		f.Body = map[string]any{"id_hex": hex.EncodeToString(body.ModuleID[:]), "type": body.Type, "payload_hex": hex.EncodeToString(body.Payload)}
	}
	return f
}

// cString returns a fixed-size field up to its first NUL.
func cString(field []byte) string {
	text, _, _ := bytes.Cut(field, []byte{0})
	return string(text)
}

// ranges returns the first and last slot of each run of slots.
func ranges(set *slot.Set) [][2]int {
	out := [][2]int{}
	for first, last := range set.Ranges() {
		out = append(out, [2]int{int(first), int(last)})
	}
	return out
}

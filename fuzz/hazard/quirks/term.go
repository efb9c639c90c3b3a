package quirks

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// subject is a decoded input.
type subject struct {
	*Input
	rule   bus.Rule
	header *bus.Header // nil where the frame has none
	body   bus.Body    // nil where it does not parse
}

func decode(in *Input) *subject {
	if guard.Try(bus.Redis, in.Frame) != nil { // the terms read its extensions
		return &subject{Input: in}
	}
	s := &subject{Input: in, rule: bus.Check(in.Frame).Rule}
	if p, err := bus.Parse(in.Frame); err == nil {
		s.body, s.header = p.Body, &p.Header
		return s
	}
	if len(in.Frame) < bus.HeaderLen {
		return s
	}
	if p, err := guard.Parse(bus.Redis, truncateCounts(in.Frame)); err == nil && s.rule == bus.RuleExtOutOfBounds {
		s.body, s.header = p.Body, &p.Header
		s.header.Count, s.header.Extensions = uint16(bus.View(in.Frame).Count()), uint16(bus.View(in.Frame).Extensions())
		return s
	}
	// Any header parses once it has the length and type of a packet without a body.
	own := bus.View(bytes.Clone(in.Frame[:bus.HeaderLen]))
	own.SetTotLen(bus.HeaderLen)
	own.SetType(bus.TypeMFStart)
	if p, err := guard.Parse(bus.Redis, own); err == nil {
		s.header = &p.Header
		s.header.Type = bus.View(in.Frame).Type()
	}
	return s
}

// truncateCounts returns a copy of a packet whose counts are lowered to the gossip entries and extensions that it contains.
func truncateCounts(frame []byte) []byte {
	own := bus.View(bytes.Clone(frame))
	count := own.Entries()
	at, exts := bus.HeaderLen+count*bus.GossipLen, 0
	for exts < own.Extensions() && at+bus.ExtHeaderLen <= len(own) {
		n := int(binary.BigEndian.Uint32(own[at:]))
		if n < bus.ExtHeaderLen || n > len(own)-at {
			break
		}
		at, exts = at+n, exts+1
	}
	own.SetTotLen(at)
	own.SetCount(count)
	own.SetExtensions(exts)
	return own[:at]
}

// term is one condition.
type term func(*subject) bool

// numbers are the header fields that a term compares with a number.
var numbers = map[string]func(*bus.Header) uint64{
	"count":        func(h *bus.Header) uint64 { return uint64(h.Count) },
	"extcount":     func(h *bus.Header) uint64 { return uint64(h.Extensions) },
	"currentEpoch": func(h *bus.Header) uint64 { return h.CurrentEpoch },
	"configEpoch":  func(h *bus.Header) uint64 { return h.ConfigEpoch },
	"offset":       func(h *bus.Header) uint64 { return h.Offset },
	"port":         func(h *bus.Header) uint64 { return uint64(h.Port) },
	"cport":        func(h *bus.Header) uint64 { return uint64(h.CPort) },
}

// plainTerms are the terms without a value.
var plainTerms = map[string]term{
	"stale":      ofSender(func(s *subject, p Peer) bool { return s.header.ConfigEpoch < p.ConfigEpoch }),
	"newer":      ofSender(func(s *subject, p Peer) bool { return s.header.ConfigEpoch > p.ConfigEpoch }),
	"replica":    ofSender(func(_ *subject, p Peer) bool { return p.Replica }),
	"roleless":   ofSender(func(_ *subject, p Peer) bool { return p.Roleless }),
	"failing":    ofSender(func(_ *subject, p Peer) bool { return p.Failing }),
	"handshake":  func(s *subject) bool { return s.Handshake },
	"subscribed": func(s *subject) bool { return s.Subscribed },
	"followed":   func(s *subject) bool { return s.header != nil && !s.Master.IsZero() && s.header.Sender == s.Master },
	"follows":    func(s *subject) bool { return !s.Master.IsZero() },
	"masterless": func(s *subject) bool { return s.header != nil && s.header.ReplicaOf.IsZero() },
	"slotted":    func(s *subject) bool { return s.Slotted },
	"orphaned":   func(s *subject) bool { return s.Orphaned },
	"dialled":    func(s *subject) bool { return s.Dialled },
	"claims":     (*subject).claims,
	"unmet": func(s *subject) bool {
		_, known := s.Peers[s.Master]
		return !s.Master.IsZero() && !known
	},
}

// ofSender returns a term about what the receiver knows of the sender. It does not hold for an unknown sender.
func ofSender(holds func(*subject, Peer) bool) term {
	return func(s *subject) bool {
		if s.header == nil {
			return false
		}
		p, known := s.Peers[s.header.Sender]
		return known && holds(s, p)
	}
}

// parseTerm reads one term, of a form that [Docs] lists.
func parseTerm(text string) (term, error) {
	text = strings.TrimSpace(text)
	if t := plainTerms[text]; t != nil {
		return t, nil
	}
	if name, rest, ok := strings.Cut(text, "("); ok && strings.HasSuffix(rest, ")") {
		words := strings.Fields(strings.TrimSuffix(rest, ")"))
		switch name {
		case "gossip":
			return parseGossip(words)
		case "ext":
			return parseExt(words)
		case "ip":
			return parseIP(words)
		}
		return nil, fmt.Errorf("want gossip(...), ext(...) or ip(...)")
	}
	for _, op := range []string{">=", "<=", "="} {
		key, value, ok := strings.Cut(text, op)
		if !ok {
			continue
		}
		if get, isNumber := numbers[key]; isNumber {
			return number(get, op, value)
		}
		if op == "=" {
			return word(key, value)
		}
	}
	return nil, fmt.Errorf("not a term; docs/generated/terms.md describes the syntax")
}

func number(get func(*bus.Header) uint64, op, value string) (term, error) {
	n, err := strconv.ParseUint(value, 10, 64)
	if err != nil {
		return nil, fmt.Errorf("%q is not a number", value)
	}
	return func(s *subject) bool {
		if s.header == nil {
			return false
		}
		v := get(s.header)
		return op == "=" && v == n || op == ">=" && v >= n || op == "<=" && v <= n
	}, nil
}

func word(key, value string) (term, error) {
	switch key {
	case "valkeyrule":
		known := bus.Valkey.Rules()
		i := slices.IndexFunc(known, func(r bus.Rule) bool { return r.String() == value })
		if i < 0 {
			return nil, fmt.Errorf("unknown rule %q", value)
		}
		return func(s *subject) bool { return guard.Check(bus.Valkey, s.Frame).Rule == known[i] }, nil
	case "rule":
		var rules []bus.Rule
		for name := range strings.SplitSeq(value, ",") {
			if name == "read" {
				rules = append(rules, readAll...)
				continue
			}
			i := slices.IndexFunc(bus.Rules(), func(r bus.Rule) bool { return r.String() == name })
			if i < 0 {
				return nil, fmt.Errorf("unknown rule %q", name)
			}
			rules = append(rules, bus.Rules()[i])
		}
		return func(s *subject) bool { return slices.Contains(rules, s.rule) }, nil
	case "type":
		var types []bus.Type
		for name := range strings.SplitSeq(value, ",") {
			t, err := bus.ParseType(name)
			if err != nil {
				return nil, err
			}
			types = append(types, t)
		}
		return func(s *subject) bool { return s.header != nil && slices.Contains(types, s.header.Type) }, nil
	case "moduletype":
		n, err := strconv.ParseUint(value, 10, 8)
		if err != nil {
			return nil, fmt.Errorf("%q is not a module message type (0 to 255)", value)
		}
		return func(s *subject) bool {
			m, ok := s.body.(*bus.Module)
			return ok && uint64(m.Type) == n
		}, nil
	case "flag":
		f, err := bus.ParseNodeFlags(value)
		if err != nil {
			return nil, err
		}
		return func(s *subject) bool { return s.header != nil && s.header.Flags&f == f }, nil
	case "sender":
		return who(value, []string{"known", "unknown", "self", "malformed"}, func(s *subject) (bus.ID, bool) {
			return s.header.Sender, true
		})
	case "update":
		return who(value, []string{"sender", "known", "unknown", "self"}, func(s *subject) (bus.ID, bool) {
			u, ok := s.body.(*bus.Update)
			if !ok {
				return bus.ID{}, false
			}
			return u.Node, true
		})
	case "replicaof":
		return who(value, []string{"sender", "known", "unknown", "self", "follower"}, func(s *subject) (bus.ID, bool) {
			return s.header.ReplicaOf, !s.header.ReplicaOf.IsZero()
		})
	}
	return nil, fmt.Errorf("unknown key; docs/generated/terms.md lists the keys")
}

// readAll are the rules whose packets Redis processes anyway: it does not check them, or the zeros behind the packet pass the check.
var readAll = []bus.Rule{
	bus.RuleNone, bus.RuleUnknownType, bus.RuleExtShort, bus.RuleExtTextUnterminated, bus.RuleExtWithoutFlag, bus.RuleExtOutOfBounds,
}

// who returns a term that holds if the ID has one of the comma-separated relations to the receiver.
func who(value string, allowed []string, id func(*subject) (bus.ID, bool)) (term, error) {
	words := strings.Split(value, ",")
	for _, w := range words {
		if !slices.Contains(allowed, w) {
			return nil, fmt.Errorf("%q: want one of %s", w, strings.Join(allowed, " "))
		}
	}
	return func(s *subject) bool {
		if s.header == nil {
			return false
		}
		v, ok := id(s)
		return ok && slices.ContainsFunc(words, func(w string) bool { return s.is(v, w) })
	}, nil
}

// is reports whether an ID has the named relation to the receiver.
func (s *subject) is(id bus.ID, what string) bool {
	_, known := s.Peers[id]
	switch what {
	case "self":
		return id == s.Receiver
	case "failing":
		return s.Peers[id].Failing
	case "known":
		return known && id != s.Receiver
	case "unknown":
		return !known && id != s.Receiver
	case "malformed":
		return !id.Valid()
	case "sender":
		return s.header != nil && id == s.header.Sender
	case "follower":
		return s.header != nil && s.follows(id, s.header.Sender)
	}
	panic("quirks: " + what)
}

// claims reports whether a packet claims slots for a known node (its sender, or the subject of an UPDATE) in a way that may take the last
// slot from the receiver's master.
func (s *subject) claims() bool {
	if s.header == nil {
		return false
	}
	owner, epoch, slots := s.header.Sender, s.header.ConfigEpoch, &s.header.Slots
	if u, ok := s.body.(*bus.Update); ok {
		owner, epoch, slots = u.Node, u.ConfigEpoch, &u.Slots
	}
	if _, known := s.Peers[owner]; !known || slots.Len() == 0 {
		return false
	}
	return s.Master.IsZero() || owner != s.Master && epoch > s.Peers[s.Master].ConfigEpoch
}

// follows reports whether the chain of masters from id, which may pass through the receiver, leads to the node to. The walk is bounded by
// the number of nodes.
func (s *subject) follows(id, to bus.ID) bool {
	for range len(s.Peers) + 1 {
		p := s.Peers[id]
		if id == s.Receiver {
			p = Peer{Replica: !s.Master.IsZero(), Master: s.Master}
		}
		if !p.Replica {
			return false
		}
		if id = p.Master; id == to {
			return true
		}
	}
	return false
}

func all[T any](list []T, f func(T) bool) bool {
	return !slices.ContainsFunc(list, func(t T) bool { return !f(t) })
}

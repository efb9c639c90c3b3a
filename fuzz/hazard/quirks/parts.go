package quirks

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// This file has the terms for parts of a packet: ip(...), gossip(...) and ext(...).

// ids are the words that about= takes.
var ids = []string{"sender", "self", "known", "unknown"}

func parseGossip(words []string) (term, error) {
	var tests []func(*subject, *bus.Gossip) bool
	for _, w := range words {
		key, value, _ := strings.Cut(w, "=")
		switch key {
		case "about":
			words := strings.Split(value, ",")
			for _, w := range words {
				if w != "failing" && w != "malformed" && !slices.Contains(ids, w) {
					return nil, fmt.Errorf("about=%s: want one of %s failing malformed", w, strings.Join(ids, " "))
				}
			}
			tests = append(tests, func(s *subject, g *bus.Gossip) bool {
				return slices.ContainsFunc(words, func(w string) bool { return s.is(g.ID, w) })
			})
		case "flag", "noflag":
			f, err := bus.ParseNodeFlags(value)
			if err != nil {
				return nil, err
			}
			tests = append(tests, func(_ *subject, g *bus.Gossip) bool { return (g.Flags&f == f) == (key == "flag") })
		case "has":
			is, err := characterIn(value)
			if err != nil {
				return nil, err
			}
			tests = append(tests, func(_ *subject, g *bus.Gossip) bool { return slices.ContainsFunc([]byte(g.IP.String()), is) })
		default:
			return nil, fmt.Errorf("%q: want about= flag= noflag= has=", w)
		}
	}
	return func(s *subject) bool {
		ping, ok := s.body.(*bus.Ping)
		return ok && slices.ContainsFunc(ping.Gossip, func(g bus.Gossip) bool {
			return all(tests, func(t func(*subject, *bus.Gossip) bool) bool { return t(s, &g) })
		})
	}, nil
}

// characterIn returns a predicate for the character classes in a comma-separated list.
func characterIn(words string) (func(byte) bool, error) {
	var tests []func(byte) bool
	for w := range strings.SplitSeq(words, ",") {
		is, ok := characters[w]
		if !ok {
			return nil, fmt.Errorf("has=%s: want blank, newline, control, separator or at", w)
		}
		tests = append(tests, is)
	}
	return func(b byte) bool { return slices.ContainsFunc(tests, func(is func(byte) bool) bool { return is(b) }) }, nil
}

// characters are the words that has= takes.
var characters = map[string]func(byte) bool{
	"blank":   func(b byte) bool { return b == ' ' || b == '\t' },
	"newline": func(b byte) bool { return b == '\n' || b == '\r' },
	"control": func(b byte) bool { return b < ' ' || b == 0x7f },
	// These separate or quote the fields of nodes.conf.
	"separator": func(b byte) bool { return b == ',' || b == '"' || b == '\'' },
	// This separates the bus port from an address.
	"at": func(b byte) bool { return b == '@' },
	// These are invalid in an auxiliary field of nodes.conf (cluster_legacy.c:isValidAuxChar), or separate such fields.
	"reserved": func(b byte) bool {
		return b < ' ' || b == 0x7f || strings.IndexByte("!#$%&()*+:;<>?@[]^{|}~,=\"'\\", b) >= 0
	},
}

func parseExt(words []string) (term, error) {
	var tests []func(s *subject, ping *bus.Ping, i int) bool
	for _, w := range words {
		key, value, _ := strings.Cut(w, "=")
		switch key {
		case "type":
			var types []bus.ExtType
			for name := range strings.SplitSeq(value, ",") {
				t, ok := extType(name)
				if !ok {
					return nil, fmt.Errorf("unknown extension %q", name)
				}
				types = append(types, t)
			}
			tests = append(tests, func(_ *subject, ping *bus.Ping, i int) bool { return slices.Contains(types, ping.Exts[i].Type) })
		case "has":
			if test := extDefects[value]; test != nil {
				tests = append(tests, test)
				continue
			}
			is, ok := characters[value]
			if !ok {
				return nil, fmt.Errorf("has=%s: want blank, newline, control, separator, reserved, short, malformed, open or cut", value)
			}
			tests = append(tests, func(_ *subject, ping *bus.Ping, i int) bool {
				text, ok := ping.ExtText(i)
				if t := ping.Exts[i].Type; t == bus.ExtShardID || t == bus.ExtSecret {
					var id bus.ID
					id, ok = ping.ExtID(i)
					text = id[:]
				}
				return ok && slices.ContainsFunc(text, is)
			})
		case "about":
			if !slices.Contains(ids, value) {
				return nil, fmt.Errorf("about=%s: want one of %s", value, strings.Join(ids, " "))
			}
			tests = append(tests, func(s *subject, ping *bus.Ping, i int) bool {
				id, _, ok := ping.ExtForgotten(i)
				return ok && s.is(id, value)
			})
		default:
			return nil, fmt.Errorf("%q: want type= has= about=", w)
		}
	}
	return func(s *subject) bool {
		ping, ok := s.body.(*bus.Ping)
		if !ok {
			return false
		}
		for i := range ping.Exts {
			if all(tests, func(t func(*subject, *bus.Ping, int) bool) bool { return t(s, ping, i) }) {
				return true
			}
		}
		return false
	}, nil
}

// extDefects are the words that has= takes for an extension besides those for characters.
var extDefects = map[string]func(s *subject, ping *bus.Ping, i int) bool{
	"malformed": func(_ *subject, ping *bus.Ping, i int) bool {
		id, ok := ping.ExtID(i)
		return ok && bytes.IndexByte(id[:], 0) < 0 && !id.Valid()
	},
	"short": func(_ *subject, ping *bus.Ping, i int) bool {
		id, ok := ping.ExtID(i)
		return ok && bytes.IndexByte(id[:], 0) >= 0
	},
	"open": func(_ *subject, ping *bus.Ping, i int) bool { return !bytes.HasSuffix(ping.Exts[i].Payload, []byte{0}) },
	"cut": func(_ *subject, ping *bus.Ping, i int) bool {
		return len(ping.Exts[i].Payload) < fixed[ping.Exts[i].Type]
	},
}

// fixed has the minimum payload size of some extension types.
var fixed = map[bus.ExtType]int{bus.ExtForgotten: bus.IDLen + 8, bus.ExtShardID: bus.IDLen, bus.ExtSecret: bus.IDLen}

func parseIP(words []string) (term, error) {
	if len(words) != 1 {
		return nil, fmt.Errorf("ip: want has=blank, has=newline or has=control")
	}
	key, value, _ := strings.Cut(words[0], "=")
	is, err := characterIn(value)
	if key != "has" || err != nil {
		return nil, fmt.Errorf("%q: want has=blank, has=newline or has=control", words[0])
	}
	return func(s *subject) bool { return s.header != nil && slices.ContainsFunc([]byte(s.header.IP.String()), is) }, nil
}

func extType(name string) (bus.ExtType, bool) {
	for t := range bus.ExtType(bus.ExtCount) {
		if t.String() == name {
			return t, true
		}
	}
	n, err := strconv.ParseUint(name, 10, 16)
	return bus.ExtType(n), err == nil
}

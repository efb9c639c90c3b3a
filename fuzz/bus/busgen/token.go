package busgen

import (
	"fmt"
	"maps"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Coverage records the coverage of a core. The common tokens are flags, so that a packet needs no string.
type Coverage struct {
	rules   [64]bool
	packets [bus.TypeCount + 1][4]bool
	sends   [bus.TypeCount + 1]bool
	more    map[string]bool
	// muted suppresses the tokens in more. It is set while ops are replayed.
	muted bool
}

func (k *Coverage) add(token string) {
	if k.muted {
		return
	}
	if k.more == nil {
		k.more = map[string]bool{}
	}
	k.more[token] = true
}

func (k *Coverage) rule(r bus.Rule)                 { k.rules[r] = true }
func (k *Coverage) packet(t bus.Type, a bus.Action) { k.packets[min(t, bus.TypeCount)][a] = true }
func (k *Coverage) send(t bus.Type)                 { k.sends[min(t, bus.TypeCount)] = true }
func (k *Coverage) log(text string) {
	if !k.muted {
		k.add("log:" + logToken(text))
	}
}

// Frame records the rule and the type of a frame.
func (k *Coverage) Frame(d bus.Dialect, b []byte) {
	v := guard.Check(d, b)
	k.rule(v.Rule)
	if d == bus.Valkey && bus.View(b).Light() {
		k.add("light:" + TypeToken(bus.View(b).BaseType()) + ":" + v.Action.String())
	} else if len(b) >= bus.HeaderLen {
		k.packet(bus.View(b).Type(), v.Action)
	}
}

func (k *Coverage) data(op cluster.DataOp) {
	if !k.muted {
		k.add(strings.TrimPrefix(fmt.Sprintf("data:%T", op), "cluster."))
	}
}

// Into adds all recorded tokens to set.
func (k *Coverage) Into(set map[string]bool) {
	for r, ok := range k.rules {
		if ok {
			set["rule:"+bus.Rule(r).String()] = true
		}
	}
	for t := range k.packets {
		for a, ok := range k.packets[t] {
			if ok {
				set["packet:"+TypeToken(bus.Type(t))+":"+bus.Action(a).String()] = true
			}
		}
		if k.sends[t] {
			set["send:"+TypeToken(bus.Type(t))] = true
		}
	}
	maps.Copy(set, k.more)
}

// logToken strips the variable parts of a log line: IDs, names in parentheses, quoted text and numbers.
func logToken(text string) string {
	var b strings.Builder
	depth, quoted, word := 0, false, 0
	for i := 0; i <= len(text) && b.Len() < 60; i++ {
		c := byte(' ')
		if i < len(text) {
			c = text[i]
		}
		isLetter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
		switch {
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '(':
			depth++
		case c == ')':
			depth--
		case depth > 0:
		case isLetter || c == '-' || c == '\'':
			continue
		}
		inFixedText := !quoted && depth == 0
		if w := text[word:i]; len(w) > 1 && len(w) < 16 && inFixedText {
			b.WriteString("-" + w)
		}
		word = i + 1
	}
	return strings.TrimPrefix(b.String(), "-")
}

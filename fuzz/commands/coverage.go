package commands

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
)

// coverage holds the pairs of command and reply class that an episode has reached.
type coverage struct {
	cat   *cmdgen.Catalog
	kinds *classes
	seen  map[uint32]bool
	queue [cmdgen.Conns][]*cmdgen.Command // what each connection has queued in its transaction
}

func newCoverage(cat *cmdgen.Catalog) *coverage {
	return &coverage{cat: cat, kinds: newClasses(), seen: map[uint32]bool{}}
}

// record adds a reply and reports whether its pair is new.
func (t *coverage) record(id uint16, frame []byte) bool {
	k := t.pair(id, frame)
	if t.seen[k] {
		return false
	}
	t.seen[k] = true
	return true
}

func (t *coverage) pair(id uint16, frame []byte) uint32 {
	return uint32(id)<<16 | uint32(t.kinds.of(frame))
}

// name returns the token of a pair.
func (t *coverage) name(pair uint32) string {
	return "answer:" + t.command(pair) + ":" + oneWord(t.kinds.text[pair&0xffff])
}

// command names the command of a pair.
func (t *coverage) command(pair uint32) string {
	if c := t.cat.ByID(uint16(pair >> 16)); c != nil {
		return c.LowerName()
	}
	return "unknown"
}

// oneWord turns text into one printable word, because a corpus separates tokens with spaces.
func oneWord(text string) string {
	b := []byte(strings.Join(strings.Fields(text), "_"))
	for i, c := range b {
		if c <= ' ' || c > '~' {
			b[i] = '?'
		}
	}
	return string(b)
}

// tokens returns what was reached, sorted: "command:get", "answer:get:$", "error:-WRONGTYPE_Operation_against", "route:moved".
func (t *coverage) tokens() []string {
	set := map[string]bool{}
	for k := range t.seen {
		text := t.kinds.text[k&0xffff]
		set["command:"+t.command(k)] = true
		set[t.name(k)] = true
		if strings.HasPrefix(text, "-") {
			set["error:"+oneWord(text)] = true
			if r := routeOf(text); r != "" {
				set[r] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(set))
}

// queued tracks transactions, so that each element of a reply to EXEC can be matched with its command.
func (t *coverage) queued(conn int, id uint16, frame []byte) {
	switch {
	case string(frame) == "+QUEUED\r\n":
		t.queue[conn] = append(t.queue[conn], t.cat.ByID(id))
	case len(t.queue[conn]) > 0 && (frame[0] != '-' || bytes.HasPrefix(frame, []byte("-EXECABORT"))):
		// Inside a transaction, any other reply that is not an error ends it.
		t.queue[conn] = t.queue[conn][:0]
	}
}

// AllTokens implements [campaign.Total]. It lists every command, every kind of redirect, and every Redis bug that is checked for.
func (e *Engine) AllTokens() []string {
	var out []string
	for i := range e.catalog.All {
		out = append(out, "command:"+e.catalog.All[i].LowerName())
	}
	for _, r := range routes {
		out = append(out, r[1])
	}
	for _, h := range quirkChecks {
		out = append(out, "quirk:"+h.name)
	}
	if e.opts.Large > 0 {
		out = append(out, largeTokens()...)
	}
	slices.Sort(out)
	return out
}

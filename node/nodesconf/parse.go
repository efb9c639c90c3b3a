package nodesconf

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// ErrEmpty reports an empty file, which means that the node has never run. Redis creates the file empty to lock it, before the first save.
var ErrEmpty = errors.New("nodes.conf: empty")

// Error describes where and how a file is damaged. Line and column count from 1, the column in bytes.
type Error struct {
	Line, Column int
	Cause        string
	// Read is the last line read, with its newline if any, which is what Redis logs. It is line Line, unless the error is that the file as
	// a whole lacks something.
	Read string
}

// Error returns the position and the cause.
func (e *Error) Error() string {
	return fmt.Sprintf("nodes.conf:%d:%d: %s", e.Line, e.Column, e.Cause)
}

// Parse reads a whole file. The error is ErrEmpty or an [*Error].
// Mirrors the parsing in cluster_legacy.c:clusterLoadConfig.
func Parse(text []byte) (*File, error) {
	if len(text) == 0 {
		return nil, ErrEmpty
	}
	p := parser{file: &File{}}
	for len(text) > 0 {
		line, rest, whole := bytes.Cut(text, []byte("\n"))
		text = rest
		p.line++
		p.read = string(line)
		if whole {
			p.read += "\n"
		}
		line, _, _ = bytes.Cut(line, []byte{0}) // a power failure may leave zeros after the text
		if err := p.parseLine(line); err != nil {
			return nil, err
		}
	}
	if err := p.checkMyself(); err != nil {
		return nil, err
	}
	return p.file, nil
}

// Whole reports whether text ends with a vars line, as every saved file does. Parse, like Redis, also accepts a file that was truncated
// within a list of slots.
func Whole(text []byte) bool {
	lines := bytes.Split(bytes.TrimRight(text, "\x00"), []byte("\n"))
	n := len(lines)
	return n > 1 && len(lines[n-1]) == 0 && bytes.HasPrefix(lines[n-2], []byte("vars "))
}

type parser struct {
	file   *File
	line   int    // the current line number, from 1
	read   string // its text, with the newline
	myself int    // the number of the myself line; zero until it is seen
	me     int    // the index of that node in file.Nodes
}

// word is one field of a line, with its column.
type word struct {
	text string
	col  int // from 0
}

func (p *parser) errorf(col int, format string, args ...any) *Error {
	return &Error{Line: p.line, Column: col + 1, Cause: fmt.Sprintf(format, args...), Read: p.read}
}

func (p *parser) parseLine(line []byte) error {
	words, err := p.split(line)
	if err != nil {
		return err
	}
	if len(words) == 0 {
		if len(line) == 0 {
			return nil
		}
		return p.errorf(0, "the line has only whitespace")
	}
	if strings.EqualFold(words[0].text, "vars") {
		return p.parseVars(words)
	}
	return p.parseNode(words)
}

// split splits a line at whitespace. Redis also accepts quotes, but never writes them.
func (p *parser) split(line []byte) ([]word, error) {
	var words []word
	start := -1
	for i := 0; i <= len(line); i++ {
		switch {
		case i == len(line) || isBlank(line[i]):
			if start >= 0 {
				words = append(words, word{string(line[start:i]), start})
				start = -1
			}
		case line[i] == '"' || line[i] == '\'':
			return nil, p.errorf(i, "unexpected character %q", line[i])
		case start < 0:
			start = i
		}
	}
	return words, nil
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' || c == '\r' }

// parseVars reads the vars line. Unknown variables are skipped, as in Redis.
func (p *parser) parseVars(words []word) error {
	if len(words)%2 == 0 {
		return p.errorf(words[len(words)-1].col, "variable %s has no value", words[len(words)-1].text)
	}
	for i := 1; i < len(words); i += 2 {
		switch strings.ToLower(words[i].text) {
		case "currentepoch":
			p.file.CurrentEpoch = strtoull(words[i+1].text)
		case "lastvoteepoch":
			p.file.VoteEpoch = strtoull(words[i+1].text)
		}
	}
	return nil
}

// number reads a slot or a port.
func (p *parser) number(w word, limit int64) (uint16, error) {
	v := strtoll(w.text)
	if v < 0 || v > limit {
		return 0, p.errorf(w.col, "%q is not a number in 0..%d", w.text, limit)
	}
	return uint16(v), nil
}

// leadingNumber returns what C's conversions read of a word. Redis ignores the rest, and reads a word without a number as 0.
func leadingNumber(s string) string {
	rest := strings.TrimLeft(strings.TrimLeft(s, "+-"), "0123456789")
	return strings.TrimSuffix(s, rest)
}

func strtoll(s string) int64 {
	v, _ := strconv.ParseInt(leadingNumber(s), 10, 64) // on an error, 0 or the nearest limit, as in C
	return v
}

func strtoull(s string) uint64 {
	if v := strtoll(s); v < math.MaxInt64 {
		return uint64(v) // a negative number wraps around
	}
	v, _ := strconv.ParseUint(strings.TrimPrefix(leadingNumber(s), "+"), 10, 64)
	return v
}

func (p *parser) id(w word) (bus.ID, error) {
	if len(w.text) != bus.IDLen {
		return bus.ID{}, p.errorf(w.col, "a node id has %d characters, %q has %d", bus.IDLen, w.text, len(w.text))
	}
	id := bus.ID([]byte(w.text))
	if !id.Valid() {
		return bus.ID{}, p.errorf(w.col, "%q is not a node id", w.text)
	}
	return id, nil
}

// Fields of a node's line.
const (
	fieldID = iota
	fieldAddress
	fieldFlags
	fieldMaster
	fieldPing
	fieldPong
	fieldEpoch
	fieldLink
	fieldSlots // and all later fields
)

func (p *parser) parseNode(words []word) error {
	if len(words) < fieldSlots {
		last := words[len(words)-1]
		return p.errorf(last.col+len(last.text), "%d fields, a node has at least %d", len(words), fieldSlots)
	}
	var n Node
	var err error
	if n.ID, err = p.id(words[fieldID]); err != nil {
		return err
	}
	if err := p.parseAddress(&n, words[fieldAddress]); err != nil {
		return err
	}
	if err := p.parseFlags(&n, words[fieldFlags]); err != nil {
		return err
	}
	if w := words[fieldMaster]; w.text[0] != '-' {
		if n.Master, err = p.id(w); err != nil {
			return err
		}
		if n.Master == n.ID {
			return p.errorf(w.col, "the node is a replica of itself")
		}
	}
	n.PingSent, n.PongReceived = strtoll(words[fieldPing].text), strtoll(words[fieldPong].text)
	n.ConfigEpoch = strtoull(words[fieldEpoch].text)
	n.Connected = words[fieldLink].text == "connected" // Redis ignores it
	for _, w := range words[fieldSlots:] {
		if err := p.parseSlots(&n, w); err != nil {
			return err
		}
	}
	if n.Myself() {
		p.me = len(p.file.Nodes)
	}
	p.file.Nodes = append(p.file.Nodes, n)
	return nil
}

func (p *parser) parseFlags(n *Node, w word) error {
	col := w.col
	for name := range strings.SplitSeq(w.text, ",") {
		flag, ok := flagNamed(name)
		if !ok {
			return p.errorf(col, "unknown flag %q", name)
		}
		n.Flags |= flag
		if flag == bus.FlagMyself {
			if p.myself != 0 {
				return p.errorf(col, "line %d already has the myself flag", p.myself)
			}
			p.myself = p.line
		}
		col += len(name) + 1
	}
	return nil
}

func flagNamed(name string) (bus.NodeFlags, bool) {
	for _, f := range FlagNames {
		if strings.EqualFold(f.Name, name) {
			return f.Flag, true
		}
	}
	return 0, strings.EqualFold(name, "noflags")
}

// parseSlots reads a slot, a range of slots, or an open slot in brackets.
func (p *parser) parseSlots(n *Node, w word) error {
	if w.text[0] == '[' {
		return p.parseOpen(n, w)
	}
	first, last, isRange := strings.Cut(w.text, "-")
	if !isRange {
		last = first
	}
	lo, err := p.number(word{first, w.col}, slot.Count-1)
	if err != nil {
		return p.errorf(w.col, "%q is neither a slot nor a range of slots", w.text)
	}
	hi, err := p.number(word{last, w.col}, slot.Count-1)
	if err != nil {
		return p.errorf(w.col, "%q is neither a slot nor a range of slots", w.text)
	}
	if lo > hi {
		return nil // a reversed range is empty
	}
	if n.Slots == nil {
		n.Slots = new(slot.Set)
	}
	n.Slots.AddRange(lo, hi)
	return nil
}

// parseOpen reads [slot->-id] or [slot-<-id]. Like Redis, it treats any direction other than '>' as an import, and ignores the character
// after it.
func (p *parser) parseOpen(n *Node, w word) error {
	number, peer, _ := strings.Cut(strings.TrimPrefix(w.text, "["), "-")
	peer, _, closed := strings.Cut(peer, "]")
	if !closed || len(peer) < 3 {
		return p.errorf(w.col, "%q is not a valid migrating or importing slot", w.text)
	}
	s, err := p.number(word{number, w.col + 1}, slot.Count-1)
	if err != nil {
		return err
	}
	id, err := p.id(word{peer[2:], w.col + len(number) + 4})
	if err != nil {
		return err
	}
	n.Open = append(n.Open, Open{Slot: s, Importing: peer[0] != '>', Node: id})
	return nil
}

// checkMyself checks that the file describes this node and its role.
func (p *parser) checkMyself() error {
	if p.myself == 0 {
		return p.errorf(0, "no node has the myself flag")
	}
	p.line = p.myself
	me := &p.file.Nodes[p.me]
	if !me.Flags.Any(bus.FlagMaster | bus.FlagReplica) {
		return p.errorf(0, "myself is neither master nor replica")
	}
	if me.Flags.Any(bus.FlagReplica) && me.Master.IsZero() {
		return p.errorf(0, "myself is a replica but has no master")
	}
	return nil
}

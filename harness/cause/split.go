package cause

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// piece is one part in which two answers differ.
type piece struct {
	class     string // folded: "port of another value"
	want, got string // for people
	value     string // all that differs, and where in the answer
	path      []int
	state     bool // see [difference]
	// subject replaces the command if the difference does not depend on it: "any redirect".
	subject string
	// reworded is the class of the reference's error if only its sentence differs, and otherwise empty.
	reworded string
	// joined, if not zero, is the cause of which this piece is one occurrence. The other fields still give its exact key.
	joined causekey.Key
	// members has the differences among the members that both answers have, if joined is about those that only one has.
	members []piece
	// elements has its parts, if there are several: the words of a sentence, or the members and positions that only one of two aggregates
	// has, and what differs at the others.
	elements []causekey.Part
}

// item is a line of an answer with the lines that belong to it: the members of an aggregate, or the lines of a text.
type item []string

// items splits lines into the items at their outermost level.
func items(lines []string) (out []item) {
	for start := 0; start < len(lines); {
		end, depth := start+1, indentOf(lines[start])
		text := isTextHeader(lines[start])
		for end < len(lines) && (indentOf(lines[end]) > depth ||
			text && indentOf(lines[end]) == depth && strings.HasPrefix(lines[end][depth:], "|")) {
			end++
		}
		out = append(out, lines[start:end])
		start = end
	}
	return out
}

func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }

func isTextHeader(line string) bool {
	line = strings.TrimLeft(line, " ")
	return line == "$text" || line == "$crlf" ||
		strings.HasPrefix(line, "=") && (strings.HasSuffix(line, " text") || strings.HasSuffix(line, " crlf"))
}

// splitter collects the pieces of one pair of answers.
type splitter struct {
	command  string // without the verb that repeats or reads it
	packet   bool
	inside   string   // "in array ", for everything below the first line
	refusals []string // [verdict.Answer].Refusals
	pieces   []piece
}

// Limits that keep a huge answer cheap. Beyond them the rest is one piece.
const (
	maxPieces = 256
	maxDepth  = 16
)

// split lists the parts in which two answers to a command differ.
func split(what string, want, got, refusals []string) []piece {
	s := &splitter{command: causekey.Key{Subject: what}.Command(), packet: packetVerb(what), refusals: refusals}
	if len(want) > 0 {
		s.inside = within(want)
	}
	s.list(items(want), items(got), nil, "")
	return s.pieces
}

// A node of Redis has no address until it meets a peer, and clients then use the one that they dialed. Naming it misroutes nothing.
var (
	namesHost = lazyre.New(`^(host|field (ip|endpoint)) of`)
	namedHost = causekey.Key{Kind: causekey.Divergence, Subject: causekey.AnyAddress, Got: "named before the node has met a peer"}
)

func (s *splitter) add(path []int, p piece) {
	p.path, p.value = slices.Clone(path), fmt.Sprint(path, p.value)
	if p.want == `""` && p.got == `"127.0.0.1"` && namesHost.MatchString(p.class) {
		p.joined = namedHost
	}
	s.pieces = append(s.pieces, p)
}

// list compares two lists of items. path leads to their parent, and name says what that is, if anything does.
func (s *splitter) list(want, got []item, path []int, name string) {
	if len(want) != len(got) {
		want, got = s.commonFields(want, got, path)
	}
	for i := range max(len(want), len(got)) {
		if i < len(want) && i < len(got) && slices.Equal(want[i], got[i]) {
			continue
		}
		if len(want) != len(got) || len(s.pieces) >= maxPieces {
			s.rest(slices.Concat(want[min(i, len(want)):]...), slices.Concat(got[min(i, len(got)):]...), append(path, i), name)
			return
		}
		at := append(slices.Clip(path), i)
		s.item(want[i], got[i], at, s.nameOf(at, want, name))
	}
}

func (s *splitter) item(want, got item, path []int, name string) {
	switch class := lineClass(want[0]); {
	case len(path) > maxDepth:
		s.rest(want, got, path, name)
	case want[0] == got[0]:
		s.list(items(want[1:]), items(got[1:]), path, name)
	case class == classText && lineClass(got[0]) == classText: // a packet has further lines
		s.line(want[0], got[0], path)
		s.list(items(want[1:]), items(got[1:]), path, name)
	case len(want) > 1 || len(got) > 1 || !s.redirect(want[0], got[0], path) && !s.payload(want[0], got[0], path):
		s.rest(want, got, path, name)
	}
}

// rest makes one piece of everything in which two lists of lines differ.
func (s *splitter) rest(want, got []string, path []int, name string) {
	d := compare(want[:min(1, len(want))], got[:min(1, len(got))])
	if d.want == d.got {
		d = compare(want, got)
	}
	p := piece{class: d.class, want: d.want, got: d.got, state: d.state, value: fingerprint(want...) + fingerprint(got...)}
	if len(want) == 1 && len(got) == 1 && sameError(want[0], got[0]) {
		p.reworded = lineClass(want[0])
	}
	switch {
	case name != "" && strings.HasSuffix(d.class, causekey.Another):
		p.class = name + causekey.Another
	case name != "":
		p.class = name + " is " + d.class
	case !slices.Equal(path, []int{0}):
		p.class = s.inside + d.class
	}
	versionOfEmpty(&p)
	p.elements = s.elements(want, got, path, name)
	s.otherMembers(&p, want, got, path)
	if p.elements == nil {
		p.elements = s.refused(want, got, path)
	}
	if p.elements == nil && p.reworded != "" {
		p.elements = wrongWords(want[0], got[0], path)
	}
	s.add(path, p)
}

// refused returns the parts of lines among which one says that a command is missing, without its words. It returns nil if none does.
func (s *splitter) refused(want, got []string, path []int) []causekey.Part {
	plain := slices.Clone(got)
	for i, line := range got {
		if saysMissing(line, s.refusals) && !slices.Contains(want, line) {
			plain[i] = line[:indentOf(line)+1]
		}
	}
	if slices.Equal(plain, got) {
		return nil
	}
	value := fingerprint(fmt.Sprint(path), fingerprint(want...), fingerprint(plain...))
	return []causekey.Part{{Size: causekey.Inner, Value: value}, {Size: causekey.Inner, Value: causekey.Absent}}
}

// emptied returns the parts that a missing item would have as an empty array, which is closer. That is also a map's form in RESP2.
func (s *splitter) emptied(want item, path []int) []causekey.Part {
	return s.elements(want, []string{"*0"}, path, "")
}

// elements returns [piece].elements, or nil for other lines and for too many parts. The first is the last to go as the lengths converge.
func (s *splitter) elements(want, got []string, path []int, name string) (out []causekey.Part) {
	const maxElements = 32
	if len(path) > maxDepth || !isAggregate(want) || !isAggregate(got) || want[0] == got[0] {
		return nil
	}
	w, g := items(want[1:]), items(got[1:])
	if max(len(w), len(g)) > maxElements {
		return nil
	}
	common := min(len(w), len(g))
	for i := len(w) - 1; i >= common; i-- {
		out = append(out, causekey.Part{Size: causekey.Inner, Value: fingerprint(fmt.Sprint(path, "lacks", i))})
		out = append(out, s.emptied(w[i], append(slices.Clip(path), i))...)
	}
	for i := common; i < len(g); i++ {
		out = append(out, causekey.Part{Size: causekey.Inner, Value: fingerprint(fmt.Sprint(path, "extra", i))})
	}
	if isArray(want) != isArray(got) {
		out = append(out, causekey.Part{Size: causekey.Inner, Value: fingerprint(fmt.Sprint(path, "type"))})
	}
	inner := &splitter{command: s.command, packet: s.packet, refusals: s.refusals}
	inner.list(w[:common], g[:common], path, name)
	for i := range inner.pieces {
		out = append(out, inner.pieces[i].parts()...)
	}
	return out
}

func isAggregate(l []string) bool {
	return len(items(l)) == 1 && (isArray(l) || lineClass(l[0]) == "map")
}

// namedFields are the commands whose replies hold pairs of a field's name and its value.
var namedFields = []string{
	"CLUSTER SHARDS", "CLUSTER LINKS", "CLUSTER SLOT-STATS", "CLUSTER MIGRATION", "CONFIG GET", "HELLO", "ACL GETUSER", "ACL LOG",
	"CLIENT TRACKINGINFO", "MEMORY STATS", "FUNCTION LIST", "FUNCTION STATS", "XINFO STREAM", "XINFO GROUPS", "XINFO CONSUMERS",
}

// nameOf names the item at path, which is one of siblings. An item without a name of its own has its parent's.
func (s *splitter) nameOf(path []int, siblings []item, parent string) string {
	i := path[len(path)-1]
	slots := s.command == "CLUSTER SLOTS"
	switch {
	case slots && len(path) == 3 && i < 2:
		return []string{"first slot", "last slot"}[i]
	case slots && len(path) == 4 && i < 4:
		return slotsNode[i]
	case i%2 == 1 && len(path) > 1 && (slots && len(path) == 5 || slices.Contains(namedFields, s.command)):
		if name := key(strings.Trim(siblings[i-1][0], ` "+`) + "="); name != "" {
			return "field " + name
		}
	}
	return parent
}

// commonFields reports the lines of a name:value text that only one answer has, and returns the others. Other lists stay as they are.
func (s *splitter) commonFields(want, got []item, path []int) (_, _ []item) {
	name := func(it item) string {
		text, ok := strings.CutPrefix(strings.TrimSpace(it[0]), "| ")
		if name, _, isField := strings.Cut(text, ":"); ok && isField && len(it) == 1 && fieldName.MatchString(name) {
			return name
		}
		return ""
	}
	want, got, lacks, extra := partition(want, got, name)
	s.fields(path, "", lacks, extra)
	return want, got
}

// partition removes the elements whose name only one list has, and returns those names. Elements without a name stay.
func partition[T any](want, got []T, name func(T) string) (w, g []T, lacks, extra []string) {
	keep := func(list, other []T) (kept []T, only []string) {
		has := map[string]bool{"": true}
		for _, e := range other {
			has[name(e)] = true
		}
		for _, e := range list {
			if has[name(e)] {
				kept = append(kept, e)
			} else {
				only = append(only, name(e))
			}
		}
		return kept, only
	}
	w, lacks = keep(want, got)
	g, extra = keep(got, want)
	return w, g, lacks, extra
}

// fields reports missing and extra fields. The values of extra fields do not count: there is nothing to compare them with.
func (s *splitter) fields(path []int, subject string, lacks, extra []string) {
	const shown = 3
	for i, names := range [][]string{lacks, extra} {
		if len(names) == 0 {
			continue
		}
		all := strings.Join(names, ",")
		p := piece{subject: subject, class: causekey.LacksFields, want: all, got: noSuchFields, value: all}
		if i == 1 {
			p.class, p.want, p.got = causekey.ExtraFields, p.got, p.want
		}
		if p.class += strings.Join(names[:min(shown, len(names))], ","); len(names) > shown {
			p.class += ",..."
		}
		s.add(path, p)
	}
}

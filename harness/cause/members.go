package cause

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// noSuchFields stands in a title for the fields that one answer does not have.
const noSuchFields = "no such fields"

// slotsNode names the members of a node in CLUSTER SLOTS.
var slotsNode = []string{"host", "port", "node id", "metadata"}

// shownBy maps a view of the verb snapshot to the command that it shows.
var shownBy = map[string]string{
	"snapshot shards": "CLUSTER SHARDS", "snapshot slots": "CLUSTER SLOTS", "snapshot links": "CLUSTER LINKS", "snapshot info": "CLUSTER INFO",
}

// member is a named part of an answer.
type member struct{ name, value string }

// otherMembers names a piece by the members that one answer has in addition, if the answers are otherwise the same.
func (s *splitter) otherMembers(p *piece, want, got []string, path []int) {
	command := cmp.Or(shownBy[s.command], s.command)
	w, g, lacks, extra := partition(members(command, want, path), members(command, got, path), func(m member) string { return m.name })
	if len(w) == 0 || !slices.Equal(w, g) || (lacks == nil) == (extra == nil) {
		return
	}
	named := new(splitter)
	named.fields(nil, "", lacks, extra)
	p.want, p.got = named.pieces[0].want, named.pieces[0].got
	p.joined = causekey.Key{Kind: causekey.Divergence, Subject: command, Got: named.pieces[0].class}
}

// members reads lines as a node of CLUSTER SLOTS, as pairs of names and values, or as name:value lines. It returns nil for anything else.
func members(command string, lines []string, path []int) (out []member) {
	list := items(lines)
	isAggregate := len(list) == 1 && (isArray(lines) || lineClass(lines[0]) == "map")
	if isAggregate {
		list = items(lines[1:])
	}
	switch {
	case isAggregate && command == "CLUSTER SLOTS" && len(path) == 3 && len(list) <= len(slotsNode):
		for i, it := range list {
			out = append(out, member{slotsNode[i], strings.Join(it, "\n")})
		}
	case isAggregate && slices.Contains(namedFields, command) && len(list)%2 == 0:
		for pair := range slices.Chunk(list, 2) {
			out = append(out, member{strings.Trim(pair[0][0], ` "+`), strings.Join(pair[1], "\n")})
		}
	case command == "CLUSTER INFO":
		for _, line := range lines {
			name, value, _ := strings.Cut(line, ":")
			out = append(out, member{name, value})
		}
	}
	if command != "CLUSTER SLOTS" && slices.ContainsFunc(out, func(m member) bool { return !fieldName.MatchString(m.name) }) {
		return nil
	}
	return out
}

package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/safetext"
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

// otherMembers names a piece by the members that one answer has in addition. What differs in the others is named too.
func (s *splitter) otherMembers(p *piece, want, got []string, path []int) {
	command := cmp.Or(shownBy[s.command], s.command)
	all := members(command, want, path)
	w, g, lacks, extra := partition(all, members(command, got, path), func(m member) string { return m.name })
	if len(w) == 0 || !slices.EqualFunc(w, g, func(a, b member) bool { return a.name == b.name }) || (lacks == nil) == (extra == nil) {
		return
	}
	named, common := new(splitter), &splitter{command: command, refusals: s.refusals}
	named.fields(nil, "", lacks, extra)
	p.elements = named.pieces[0].parts()
	for at, m := range all {
		if command != "CLUSTER SLOTS" { // a member has the path that it has once both answers have all
			at = 2*at + 1
		}
		lines, own := strings.Split(m.value, "\n"), append(slices.Clip(path), at)
		if i := slices.Index(w, m); i < 0 {
			p.elements = append(p.elements, s.emptied(lines, own)...)
		} else if m != g[i] {
			common.item(lines, strings.Split(g[i].value, "\n"), own, "field "+m.name)
		}
	}
	for i := range common.pieces {
		p.elements = append(p.elements, common.pieces[i].parts()...)
	}
	if !slices.Equal(w, g) && !slices.Contains(namedFields, command) {
		return
	}
	p.members = common.pieces
	p.want, p.got = named.pieces[0].want, named.pieces[0].got
	p.joined = causekey.Key{Kind: causekey.Divergence, Subject: command, Got: named.pieces[0].class}
}

// ofMembers returns v, which is the cause of the piece, and a cause for each of its members.
func (p *piece) ofMembers(v verdict.Cause) []verdict.Cause {
	out := []verdict.Cause{v}
	for _, m := range p.members {
		v.Key = cmp.Or(m.joined, causekey.Key{Kind: causekey.Divergence, Subject: p.joined.Subject, Got: m.class}).String()
		v.Want, v.Got = safetext.Cut(m.want, maxValue), safetext.Cut(m.got, maxValue)
		v.Title = fmt.Sprintf("%s: %s, not %s", v.Subject, v.Got, v.Want)
		out = append(out, m.ofMembers(v)...)
	}
	return out
}

// separate replaces each cause that stands for added or missing members and for other differences by one cause for each. They keep its
// exact key and its value, by which released baselines accept them together.
func separate(causes []verdict.Cause, byExact map[string][]verdict.Cause) (out []verdict.Cause) {
	for i, whole := range causes {
		parts := byExact[whole.Exact+whole.Step]
		if !slices.ContainsFunc(parts, func(v verdict.Cause) bool { return causekey.Parse(v.Key).OfFields() }) {
			parts = []verdict.Cause{whole}
		} else if i == maxParts-1 && whole.Cell.Call == "" { // it may stand for the rest
			whole.Key = whole.Exact
			parts = []verdict.Cause{whole}
		}
		seen := map[string]bool{}
		for _, v := range parts {
			if !seen[v.Key] {
				seen[v.Key], v.Value, v.Parts = true, whole.Value, whole.Parts
				out = append(out, v)
			}
		}
	}
	return out
}

// members reads lines as a node of CLUSTER SLOTS, as pairs of names and values, or as name:value lines. It returns nil for anything else.
func members(command string, lines []string, path []int) (out []member) {
	list := items(lines[min(1, len(lines)):])
	switch {
	case isAggregate(lines) && command == "CLUSTER SLOTS" && len(path) == 3 && len(list) <= len(slotsNode):
		for i, it := range list {
			out = append(out, member{slotsNode[i], strings.Join(it, "\n")})
		}
	case isAggregate(lines) && slices.Contains(namedFields, command) && len(list)%2 == 0:
		for pair := range slices.Chunk(list, 2) {
			out = append(out, member{strings.Trim(pair[0][0], ` "+`), strings.Join(pair[1], "\n")})
		}
	case command == "CLUSTER INFO":
		for _, line := range lines {
			name, value, _ := strings.Cut(line, ":")
			out = append(out, member{name, value})
		}
	}
	unnamed := func(m member) bool { return !fieldName.MatchString(strings.TrimSuffix(m.name, "<n>")) } // the matrix hides the 0 of db.0
	if command != "CLUSTER SLOTS" && slices.ContainsFunc(out, unnamed) {
		return nil
	}
	return out
}

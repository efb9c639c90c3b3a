package scenario

import (
	"fmt"
	"slices"
	"strings"
)

// A mix is a choice of the nodes on the target side that run the oracle's server. The option make=oracle of a node step chooses one.
const (
	MakeKey = "make"
	// MakeOracle is the only value: the oracle's server.
	MakeOracle = "oracle"
)

// mixMark separates the file name from the mix in the name of a variant.
const mixMark = "@oracle="

// SplitMix splits a case name into its file name and its mix, which may be empty.
func SplitMix(name string) (file, mix string) {
	file, mix, _ = strings.Cut(name, mixMark)
	return file, mix
}

func (c *Case) mixName() string {
	if len(c.Mix) == 0 {
		return ""
	}
	return mixMark + strings.Join(c.Mix, ",")
}

// Variants returns a case for each mix in the header, or just c if there are none. A variant is self-contained: it has make=oracle on the
// nodes of its mix and no mixes key. Its steps keep their line numbers.
func (c *Case) Variants() []*Case {
	if len(c.Header.Mixes) == 0 || c.Err != nil {
		return []*Case{c}
	}
	out := make([]*Case, len(c.Header.Mixes))
	for i, mix := range c.Header.Mixes {
		out[i] = c.variant(mix)
	}
	return out
}

// EveryVariant is like Variants, but returns every possible mix, those with the fewest oracle nodes first. It returns just c if the header
// has no mixes.
func (c *Case) EveryVariant() []*Case {
	if len(c.Header.Mixes) == 0 || c.Err != nil {
		return []*Case{c}
	}
	nodes := c.nodes()
	var out []*Case
	for set := 1; set < 1<<len(nodes)-1; set++ {
		var mix []string
		for i, n := range nodes {
			if set&(1<<i) != 0 {
				mix = append(mix, n)
			}
		}
		out = append(out, c.variant(mix))
	}
	slices.SortStableFunc(out, func(a, b *Case) int { return len(a.Mix) - len(b.Mix) })
	return out
}

// variant is the case with one mix.
func (c *Case) variant(mix []string) *Case {
	v := c.Clone()
	v.Mix, v.Header.Mixes, v.file = mix, nil, c
	for _, st := range v.Steps() {
		if name, ok := st.startsNode(); ok && slices.Contains(mix, name) {
			st.Words = slices.Insert(st.Words, 1, Lit(MakeKey+"="+MakeOracle))
		}
	}
	return v
}

// nodes returns the names of the nodes in start order.
func (c *Case) nodes() []string {
	var out []string
	for _, s := range c.Steps() {
		if name, ok := s.startsNode(); ok {
			out = append(out, name)
		}
	}
	return out
}

// Mixes selects the mixed clusters in which cases run.
type Mixes string

// The choices of mixes.
const (
	MixesListed Mixes = "listed" // the mixes in each header
	MixesAll    Mixes = "all"    // every assignment of servers to nodes, for cases that have mixes
)

// Of returns the variants of every case, in the order of cases.
func (m Mixes) Of(cases []*Case) []*Case {
	var out []*Case
	for _, c := range cases {
		if m == MixesAll {
			out = append(out, c.EveryVariant()...)
		} else {
			out = append(out, c.Variants()...)
		}
	}
	return out
}

// Files replaces variants with the cases they were made from. Each appears once, in order of first appearance.
func Files(cases []*Case) []*Case {
	var out []*Case
	for _, c := range cases {
		if c.file != nil {
			c = c.file
		}
		if !slices.Contains(out, c) {
			out = append(out, c)
		}
	}
	return out
}

// FromOracle reports whether the step starts a node that runs the oracle's server on both sides.
func (s *Step) FromOracle() bool {
	if _, ok := s.startsNode(); !ok {
		return false
	}
	return slices.ContainsFunc(s.Words[1:], func(w Word) bool {
		text, _ := w.Literal()
		return text == MakeKey+"="+MakeOracle
	})
}

// startsNode returns the node that the step starts; ok is false for any other step.
func (s *Step) startsNode() (name string, ok bool) {
	if s.Actor != "node" || len(s.Words) == 0 {
		return "", false
	}
	return s.Words[0].Literal()
}

func setMixes(p *parser, h *Header, v string, col int) {
	p.mixesAt = p.at + 1
	for word := range strings.FieldsSeq(v) {
		h.Mixes = append(h.Mixes, strings.Split(word, ","))
	}
}

func formatMixes(mixes [][]string) string {
	words := make([]string, len(mixes))
	for i, m := range mixes {
		words[i] = strings.Join(m, ",")
	}
	return strings.Join(words, " ")
}

// checkMixes validates the mixes once all nodes of the case are known. Each mix has only one spelling, so that the names of variants are
// unique and stable.
func (p *parser) checkMixes() {
	if p.mixesAt == 0 {
		return
	}
	nodes := p.c.nodes()
	for _, s := range p.c.Steps() {
		if s.FromOracle() {
			name, _ := s.startsNode()
			p.failAt(s.Line, 1, "", "node %s: %s= cannot be combined with the header key mixes", name, MakeKey)
		}
	}
	seen := map[string]bool{}
	for _, mix := range p.c.Header.Mixes {
		word := strings.Join(mix, ",")
		for _, name := range mix {
			if !slices.Contains(nodes, name) {
				p.failAt(p.mixesAt, 0, fmt.Sprintf("nodes: %s", strings.Join(nodes, " ")), "mix %s: the case starts no node %q", word, name)
				return
			}
		}
		at := func(a string) int { return slices.Index(nodes, a) }
		switch {
		case seen[word]:
			p.failAt(p.mixesAt, 0, "", "mix %s is listed twice", word)
		case !slices.IsSortedFunc(mix, func(a, b string) int { return at(a) - at(b) }):
			p.failAt(p.mixesAt, 0, "", "mix %s: list the nodes in the order in which they start", word)
		case len(slices.Compact(slices.Clone(mix))) < len(mix):
			p.failAt(p.mixesAt, 0, "", "mix %s: a node is listed twice", word)
		case len(mix) == len(nodes):
			p.failAt(p.mixesAt, 0, "", "mix %s leaves no node to the target", word)
		}
		seen[word] = true
	}
}

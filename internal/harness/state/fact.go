// Package state reads all that a node shows of its cluster as a list of facts, and compares the facts of two sides.
//
// It hides nothing: package mask does that. Package runner decides when to look.
package state

import (
	"maps"
	"slices"
	"strings"
)

// Fact is one line of a snapshot: "a failure-reports $p.id: 1".
type Fact struct {
	Node  string // the node that was asked
	Kind  string // one word
	About string // another node, a slot or a counter; it may be empty
	Value string
}

// Key identifies the fact within a snapshot.
func (f Fact) Key() string { return strings.TrimSuffix(f.Node+" "+f.Kind+" "+f.About, " ") }

func (f Fact) String() string { return f.Key() + ": " + f.Value }

// binding reports whether a fact of the reference must hold for the target too.
func (f Fact) binding() bool { return !strings.HasSuffix(f.Value, outdated) }

// Parse reads a line of a snapshot. ok is false for any other line.
func Parse(line string) (f Fact, ok bool) {
	key, value, found := strings.Cut(line, ": ")
	words := strings.SplitN(key, " ", 3)
	if !found || len(words) < 2 {
		return Fact{}, false
	}
	words = append(words, "")
	return Fact{words[0], words[1], words[2], value}, true
}

// Difference is a fact to which two snapshots give different values.
type Difference struct{ Want, Got Fact }

// Differences compares the facts that both snapshots have. A server that refuses a query has none of its facts, and the cases of that
// command report it. A node that only one side knows shows in the fact that lists the nodes.
func Differences(want, got []string) (out []Difference) {
	have := byKey(got)
	for _, line := range want {
		w, ok := Parse(line)
		if g, both := have[w.Key()]; ok && both && g != w && w.binding() {
			out = append(out, Difference{w, g})
		}
	}
	return out
}

// Select returns the lines of a snapshot that the differences are about, or nil if it lacks one.
func Select(lines []string, differences []Difference) (out []string) {
	have := byKey(lines)
	for _, d := range differences {
		f, ok := have[d.Want.Key()]
		if !ok {
			return nil
		}
		out = append(out, f.String())
	}
	return out
}

func byKey(lines []string) map[string]Fact {
	facts := make(map[string]Fact, len(lines))
	for _, line := range lines {
		if f, ok := Parse(line); ok {
			facts[f.Key()] = f
		}
	}
	return facts
}

// Comparison compares a series of snapshots of two sides. They run on their own clocks, so a fact agrees if the sides have shown one value
// for it, even at different times. The zero value is ready to use.
type Comparison struct {
	shown  [2]map[string]bool // every line, by side
	latest [2]map[string]Fact
	agreed map[string]Fact
}

// Add takes the next snapshot of each side, and reports whether every fact has agreed.
func (c *Comparison) Add(want, got []string) bool {
	if c.agreed == nil {
		c.shown, c.agreed = [2]map[string]bool{{}, {}}, map[string]Fact{}
	}
	for side, lines := range [2][]string{want, got} {
		c.latest[side] = byKey(lines)
		for key, f := range c.latest[side] {
			line := f.String()
			c.shown[side][line] = true
			if c.shown[1-side][line] || side == 0 && !f.binding() {
				c.agreed[key] = f
			}
		}
	}
	return slices.Equal(c.Result())
}

// Result returns the facts that both sides have, in order: the value on which they agreed, or else the last of each.
func (c *Comparison) Result() (want, got []string) {
	for _, key := range slices.Sorted(maps.Keys(c.latest[0])) {
		w := c.latest[0][key]
		g, both := c.latest[1][key]
		if f, agreed := c.agreed[key]; agreed {
			w, g = f, f
		}
		if both {
			want, got = append(want, w.String()), append(got, g.String())
		}
	}
	return want, got
}

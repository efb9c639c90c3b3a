// Package state reads all that a node shows of its cluster as a list of facts, and compares the facts of two sides.
//
// A case reads a [Side], and leaves it to package runner when to look and to apply the masks. A fuzzer with servers of its own reads a
// [Lone] node, which also gives the sources of the facts word for word, as views. `fuzz cluster` polls the [Topology] of its nodes.
//
// The facts come from CLUSTER NODES, SHARDS, SLOTS, LINKS, INFO, SLOT-STATS and COUNT-FAILURE-REPORTS, from INFO and DBSIZE, and from
// nodes.conf. Ids and offsets differ between any two runs, so their facts only say whether they have changed, or equal the master's. No
// fact is compared while the reference copies data between its nodes.
//
// Limit: a snapshot compares nothing while the reference copies data between its nodes, and no value that the reference has yet to save to
// nodes.conf. It includes that file only in a case with one real node. The target is not blamed for a random result, such as which replica wins an
// election.
package state

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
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

// These values stand for a fact that a snapshot does not have.
const (
	// Missing is a fact that the server does not show.
	Missing = "(missing)"
	// notAsked is about every fact of its kind on its node, which the harness has chosen not to read.
	notAsked = "(not asked)"
)

// transfer is the kind of the only fact that a side has while one node copies data from another.
const transfer = "transfer"

// binding reports whether a fact of the reference must hold for the target too.
func (f Fact) binding() bool { return !strings.HasSuffix(f.Value, outdated) }

// whenEqual returns the outcome of a fact that both sides show alike.
func (f Fact) whenEqual() outcome.Outcome {
	switch {
	case f.Value == notAsked:
		return outcome.Unavailable
	case !f.binding() || f.Value == "<varies>" || f.Kind == transfer:
		return outcome.Masked
	}
	return outcome.Equal
}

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

// Differences compares two snapshots as [Comparison.Result] returns them.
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

// Select returns the lines of a snapshot that the differences are about. It returns nil if there is no snapshot, or one of a transfer that
// they are not about.
func Select(lines []string, differences []Difference) (out []string) {
	have := byKey(lines)
	for _, d := range differences {
		f, ok := have[d.Want.Key()]
		if !ok && (len(have) == 0 || d.Want.Kind != transfer && inTransfer(have) != nil) {
			return nil
		}
		if !ok {
			f = d.Want
			f.Value = Missing
		}
		out = append(out, f.String())
	}
	return out
}

func inTransfer(facts map[string]Fact) *Fact {
	for _, f := range facts {
		if f.Kind == transfer && f.Value != Missing {
			return &f
		}
	}
	return nil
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
	// Redials is set if a timer may replace the link to a silent peer. A request for votes skips a peer that has no link at that moment.
	Redials bool
	// Timed names the counters of packets whose values timing decides.
	Timed []string

	shown  [2]map[string]bool // every line, by side
	latest [2]map[string]Fact
	agreed map[string]Fact
	first  map[string]bool // the keys that agreed at the first look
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
	if c.first == nil {
		c.first = map[string]bool{}
		for key := range c.agreed {
			c.first[key] = true
		}
	}
	return slices.Equal(c.Result())
}

// Result returns the facts that are compared, in order: the value on which the sides agreed, or else the last of each. Only the reference
// and the harness can leave one out.
func (c *Comparison) Result() (want, got []string) {
	if f := c.targetTransfer(); f != nil {
		return []string{f.Key() + ": " + Missing}, []string{f.String()}
	}
	for _, key := range slices.Sorted(maps.Keys(c.latest[0])) {
		if w, g, left := c.pair(key); left == "" {
			want, got = append(want, w.String()), append(got, g.String())
		}
	}
	return want, got
}

// targetTransfer returns the transfer that only the target shows, or nil.
func (c *Comparison) targetTransfer() *Fact {
	if c.Masked() {
		return nil
	}
	return inTransfer(c.latest[1])
}

// Masked reports whether the reference is in a transfer, so that no fact can be compared.
func (c *Comparison) Masked() bool { return inTransfer(c.latest[0]) != nil }

// TargetTransfers reports whether the target alone is in a transfer, which may yet end.
func (c *Comparison) TargetTransfers() bool { return c.targetTransfer() != nil }

// pair returns a fact of the reference and that of the target, or why they are left out.
func (c *Comparison) pair(key string) (want, got Fact, left outcome.Outcome) {
	want = c.latest[0][key]
	got, shown := c.latest[1][key]
	if f, agreed := c.agreed[key]; agreed && f.Value != notAsked && (shown || !f.binding()) {
		return f, f, ""
	}
	nodes, shard := want.Node+" nodes", want.Node+" shard"
	switch {
	case want.Value == notAsked || c.latest[1][want.Node+" "+want.Kind].Value == notAsked:
		return want, got, outcome.Unavailable
	case slices.Contains(ofShards, want.Kind) && (c.latest[0][shard].Value == notAsked || c.latest[1][shard].Value == notAsked):
		return want, got, outcome.Unavailable // a mask has replaced the mark of this kind
	case c.Masked():
		return want, got, outcome.Masked
	case c.Redials && want.About == "auth-req_sent" && oneApart(want.Value, got.Value), shown && slices.Contains(c.Timed, want.About):
		return want, got, outcome.Timers
	case shown:
		return want, got, ""
	case want.About != "" && c.latest[0][nodes] != c.latest[1][nodes] && c.agreed[nodes] == Fact{}: // that fact shows it
		return want, got, outcome.AfterFailure
	}
	got = want
	got.Value = Missing
	return want, got, ""
}

// oneApart reports whether two counts differ by one, and neither is zero.
func oneApart(a, b string) bool {
	x, _ := strconv.Atoi(a) // any other value counts as zero
	y, _ := strconv.Atoi(b)
	return min(x, y) > 0 && max(x, y) == min(x, y)+1
}

// Tally counts the facts of the reference, apart from those that differ.
func (c *Comparison) Tally() (t outcome.Tally) {
	if c.TargetTransfers() {
		t.Add(outcome.AfterFailure, len(c.latest[0]))
		return t
	}
	for key := range c.latest[0] {
		switch want, got, left := c.pair(key); {
		case left != "":
			t.Add(left, 1)
		case want != got:
		case !c.first[key] && want.whenEqual() == outcome.Equal:
			t.Add(outcome.Settled, 1)
		default:
			t.Add(want.whenEqual(), 1)
		}
	}
	return t
}

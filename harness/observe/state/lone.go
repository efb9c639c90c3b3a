package state

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/clock"
)

// Lone is the only real node of a fuzzer's side. It serves many episodes, so it has no Origin.
type Lone struct {
	Node
	// ID is the node's own. Fold replaces it, and the node's ports after a colon, with the names that both sides use.
	ID   string
	Fold func(string) string
	// Keyless is set if no command writes a key, which saves sorting the slots by their statistics.
	Keyless bool
}

// ofTimersOrResets are the kinds of fact that an episode does not decide: it waits for no timer, a link that closes takes packets
// with it, and a reset keeps the counters.
var ofTimersOrResets = []string{"state", "links", "master-link", "packets", "full-syncs", "partial-syncs"}

// Facts is the snapshot of a [Lone] node.
type Facts struct {
	// Lines has the facts that an episode decides, under their masks. undecided counts the others.
	Lines     []string
	undecided int
}

// Facts reads the node's snapshot. It has no history of ids and offsets.
func (n Lone) Facts() (Facts, error) {
	side := Side{Fold: n.Fold, Real: func(id string) bool { return id == n.ID }, ShardsBug: true, Polled: true, Unsampled: -1, keyless: n.Keyless}
	v := &reading{Node: n.Node, side: &side}
	if err := v.read(); err != nil {
		return Facts{}, err
	}
	var lines []string
	for _, f := range v.facts {
		if f.Kind == "master-port" { // a packet can name the node's own
			f.Value = strings.Trim(n.Fold(":"+f.Value+"\n"), ":\n")
		}
		if !slices.Contains(ofTimersOrResets, f.Kind) {
			lines = append(lines, f.String())
		}
	}
	slices.Sort(lines)
	return Facts{masked(mask.NodeSnapshot, lines), len(v.facts) - len(lines)}, nil
}

// Compare returns the differences between one snapshot of each side, and the outcomes of the other facts.
func Compare(want, got Facts) (_ []Difference, others outcome.Tally) {
	others.Add(outcome.Timers, want.undecided)
	if slices.Equal(want.Lines, got.Lines) { // nearly always, and a Comparison is slow
		for _, line := range want.Lines {
			f, _ := Parse(line)
			others.Add(f.whenEqual(), 1)
		}
		return nil, others
	}
	var c Comparison
	c.Add(want.Lines, got.Lines)
	others.Merge(c.Tally())
	return Differences(c.Result()), others
}

// Settle calls done, at growing intervals of up to a server's tick, until it returns true, the deadline passes or ctx ends.
func Settle(ctx context.Context, deadline clock.Deadline, done func() bool) {
	const tick = 100 * time.Millisecond
	for pause := time.Millisecond; ; pause = min(2*pause, tick) {
		isLast := deadline.Passed() // it is read first, because an answer may be older than the deadline
		if done() || isLast {
			return
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

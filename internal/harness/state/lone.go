package state

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/mask"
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

// Facts returns the node's snapshot under its masks, as far as an episode decides it. That excludes the history of ids and offsets.
func (n Lone) Facts() (lines []string, err error) {
	side := Side{Fold: n.Fold, Real: func(id string) bool { return id == n.ID }, ShardsBug: true, Polled: true, Unsampled: -1, keyless: n.Keyless}
	v := &reading{Node: n.Node, side: &side}
	if err := v.read(); err != nil {
		return nil, err
	}
	for _, f := range v.facts {
		if f.Kind == "master-port" { // a packet can name the node's own
			f.Value = strings.Trim(n.Fold(":"+f.Value+"\n"), ":\n")
		}
		if !slices.Contains(ofTimersOrResets, f.Kind) {
			lines = append(lines, f.String())
		}
	}
	slices.Sort(lines)
	return masked(mask.NodeSnapshot, lines), nil
}

// Compare returns the differences between one snapshot of each side.
func Compare(want, got []string) []Difference {
	if slices.Equal(want, got) {
		return nil
	}
	var c Comparison
	c.Add(want, got)
	return Differences(c.Result())
}

// Settle calls done, at growing intervals of up to a server's tick, until it returns true, the time is over or ctx ends.
func Settle(ctx context.Context, within time.Duration, done func() bool) {
	const tick = 100 * time.Millisecond
	deadline := time.Now().Add(within)
	for pause := time.Millisecond; !done() && time.Now().Before(deadline); pause = min(2*pause, tick) {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

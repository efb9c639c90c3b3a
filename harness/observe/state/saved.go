package state

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
)

// outdated ends a saved value that differs from the one that the node shows.
const outdated = " (outdated)"

// saved adds what the node would remember after a crash: the values in its nodes.conf.
//
// Servers leave some changes for a later save, and one that saves sooner is not wrong. So a value that is not up to date is marked, and is
// not compared if it is the reference's. A timer may cause that later save, and the mark lets the judge see the reference vary.
func (v *reading) saved() {
	if v.NodesConf == nil {
		return
	}
	text, err := v.NodesConf()
	if err != nil {
		return
	}
	add := func(about, shown, saved string) {
		if saved != shown {
			saved = cmp.Or(saved, "-") + outdated
		}
		v.add("saved", about, saved)
	}
	lines, epoch := map[string]client.NodeLine{}, ""
	for line := range strings.Lines(string(text)) {
		if l, ok := client.ParseNodeLine(line); ok {
			lines[l.ID] = l
		} else if f := strings.Fields(line); len(f) > 2 && f[0] == "vars" && f[1] == "currentEpoch" {
			epoch = f[2]
		}
	}
	add("current-epoch", v.Info["cluster_current_epoch"], epoch)
	for _, shown := range v.known {
		l := lines[shown.ID]
		add("flags "+shown.ID, lastingFlags(shown), lastingFlags(l))
		add("master "+shown.ID, shown.Master, l.Master)
		add("config-epoch "+shown.ID, strconv.FormatUint(shown.Epoch, 10), strconv.FormatUint(l.Epoch, 10))
		add("slots "+shown.ID, shown.Slots.String(), l.Slots.String())
	}
}

// lastingFlags returns the flags of a node without PFAIL. A timer sets that one, and it is saved only if another change follows.
func lastingFlags(l client.NodeLine) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(l.Flags), func(flag string) bool { return flag == "fail?" }), ",")
}

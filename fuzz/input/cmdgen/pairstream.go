package cmdgen

import (
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/slot"
)

// This file makes the streams that become steps of a case for two builds. Their commands come from the builds' own tables.

// notInCases has the commands whose replies depend on when a replica or a migration has taken its snapshot, or that would end the migration.
var notInCases = []string{"flushall", "flushdb", "object|encoding"}

// PairSupport returns what a stream for two builds may send: the commands and options that both builds list, as far as they leave the cluster's
// set-up unchanged. A command or option of only one build would make all later replies differ, and the sheets report it.
func PairSupport(builds [2]*Catalog, lacks feature.Set) *Support {
	var shared []*Command
	for _, name := range slices.Sorted(maps.Keys(builds[0].ByName)) {
		if builds[1].ByName[name] != nil {
			shared = append(shared, narrower(builds[0].ByName[name].documented(), builds[1].ByName[name].documented()))
		}
	}
	cat := recordedWith(shared)
	sup := SupportOf(cat)
	sup.Lacks, sup.ActiveExpiry = lacks&feature.Commands|feature.Admin, true
	for i := range cat.All {
		c := &cat.All[i]
		name := c.LowerName()
		sup.Skipped[i] = c.Handling.Reason != ""
		switch {
		case builds[0].ByName[name] == nil || builds[1].ByName[name] == nil:
			sup.Omit(c)
		case name == "xreadgroup": // only this option adds times to its reply
			sup.Forbidden[i] = []string{"CLAIM"}
		case mask.ForFuzzing(c.MaskName()) != nil, slices.Contains(notInCases, name): // a case has none of those masks
			sup.Omit(c)
		case strings.HasPrefix(name, "cluster|") && !strings.HasSuffix(name, "keysinslot"):
			sup.Omit(c)
		}
	}
	return sup
}

// narrower returns the form of a command that has fewer options. The order of a and b does not matter.
func narrower(a, b *Command) *Command {
	x, y := tokensOf(a.args), tokensOf(b.args)
	if len(y) < len(x) || len(y) == len(x) && slices.Compare(y, x) < 0 {
		return b
	}
	return a
}

// TopologyOf returns a topology whose keys have the given hash tags, and seldom one more. It assumes that every slot is served, so a stream has no
// command that is safe only if it is redirected.
func TopologyOf(tags ...string) *Topology {
	t := OwnsAll()
	group := func(tag string) Group { return newGroup(tag, slot.Of([]byte(tag))) }
	for p := range t.Groups {
		for _, tag := range tags {
			t.Groups[p] = append(t.Groups[p], group(tag))
		}
	}
	t.Groups[PlaceForeign] = []Group{group("a")}
	return t
}

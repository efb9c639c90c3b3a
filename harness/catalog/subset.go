package catalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
)

// InProfiles returns the cases that belong to one of the profiles, or all of them if no profile is named.
func InProfiles(cases []*scenario.Case, profiles []string) ([]*scenario.Case, error) {
	if err := profile.Check(profiles); err != nil || len(profiles) == 0 {
		return cases, err
	}
	kept := slices.DeleteFunc(slices.Clone(cases),
		func(c *scenario.Case) bool { return !slices.Contains(profiles, runner.DemandOf(c).Profile) })
	if len(kept) == 0 {
		return nil, fmt.Errorf("none of the selected cases is in %s; change --profile or the case patterns", strings.Join(profiles, " or "))
	}
	return kept, nil
}

// Shard returns shard number index, from 0, of count. The cases keep their order. They are dealt out longest first, so the shards take
// about the same time, and the shard of a case does not depend on the order of the list.
func Shard(cases []*scenario.Case, index, count uint64) []*scenario.Case {
	sorted := slices.Clone(cases)
	slices.SortStableFunc(sorted, func(a, b *scenario.Case) int { return strings.Compare(a.Name(), b.Name()) })
	inShard := map[*scenario.Case]bool{}
	for i, k := range suite.LongestFirst(sorted) {
		inShard[sorted[k]] = uint64(i)%count == index
	}
	return slices.DeleteFunc(slices.Clone(cases), func(c *scenario.Case) bool { return !inShard[c] })
}

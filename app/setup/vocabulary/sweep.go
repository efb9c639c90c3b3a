package vocabulary

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/sweep"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/oracle"
)

// ForSweep returns the [Sheets] in the form that fuzz sweep picks from. The fixed mixtures of directive values (see [mixtures]) are left out, because the
// sweep makes its own. The sheets start from start_sweep.txt. builds[0] is the reference.
func ForSweep(ctx context.Context, builds [2]oracle.Driver, lacks feature.Set) (m sweep.Matrix) {
	both, ok := askBoth(ctx, builds)
	if !ok {
		return m
	}
	kinds := kindsOf(both)
	for _, t := range matrix.Templates(sheetHeader, sweepStartText, sheetsText, wrongText) {
		for _, v := range variantsOf(t, both, kinds, lacks) {
			if !strings.HasPrefix(v.texts["name"], "mix_") {
				m.Sheets = append(m.Sheets, func() (*scenario.Case, error) {
					c, err := v.sheet(t, kinds)
					if err != nil || !matrix.HasUnsafe(c) {
						return c, err
					}
					return withoutFatal(ctx, builds[0], c)
				})
				continue
			}
			m.Choices = sharedChoices(both, lacks)
			m.Mixture = func(at []int) (*scenario.Case, error) {
				return v.mixed(both, m.Choices, at).sheet(t, kinds)
			}
		}
	}
	return m
}

// mixed returns a copy of v that sets each directive choices[i] to its value with the index at[i]. A directive is not set if that value is its default in
// both builds.
func (v variant) mixed(both [2]tables, choices []sweep.Choice, at []int) variant {
	own := variant{texts: maps.Clone(v.texts)}
	own.texts["name"], own.texts["at start"], own.texts["set"] = "mix", "", ""
	for i, c := range choices {
		if a, b, value := both[0].choices[c.Name], both[1].choices[c.Name], c.Positions[at[i]]; value != a.standard || value != b.standard {
			own.set(c.Name, value, a.atStart || b.atStart)
		}
	}
	return own
}

// sharedChoices returns the directives that `fuzz sweep` may set in random combinations: those with a fixed list of values, such as yes and no, of which
// the builds share at least two. A value that only one build has is left to [directiveVariants], which gives it a sheet of its own.
func sharedChoices(both [2]tables, lacks feature.Set) (out []sweep.Choice) {
	for _, name := range slices.Sorted(maps.Keys(both[0].choices)) {
		a, b := both[0].choices[name], both[1].choices[name]
		shared := slices.DeleteFunc(slices.Concat([]string{a.standard}, a.others), func(p string) bool {
			return p != b.standard && !slices.Contains(b.others, p)
		})
		if len(shared) > 1 && !((a.atStart || b.atStart) && lacks.Has(feature.RedisConf)) {
			out = append(out, sweep.Choice{Name: name, Positions: shared, Costly: name == ioThreads})
		}
	}
	return out
}

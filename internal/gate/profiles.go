package gate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/profile"
)

// InProfiles returns the cases that belong to one of the profiles, or all of them if no profile is named.
func InProfiles(cases []*scenario.Case, profiles []string) ([]*scenario.Case, error) {
	if err := profile.Check(profiles); err != nil || len(profiles) == 0 {
		return cases, err
	}
	kept := slices.DeleteFunc(slices.Clone(cases), func(c *scenario.Case) bool { return !slices.Contains(profiles, runner.DemandOf(c).Profile) })
	if len(kept) == 0 {
		return nil, fmt.Errorf("none of the selected cases is in %s", strings.Join(profiles, " or "))
	}
	return kept, nil
}

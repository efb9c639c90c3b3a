// Package selection finds the cases that patterns, profiles and shards name. It starts no server, and runs nothing.
package selection

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/app/exit"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
	"github.com/slotdiff/slotdiff/internal/harness/profile"
)

// Cases returns the cases that the patterns match. An error in the file of any of them is an error.
func Cases(patterns []string) ([]*scenario.Case, error) {
	list, invalid, err := Valid(patterns, scenario.MixesListed)
	if err = errors.Join(err, invalid); err != nil {
		return nil, err
	}
	return list, nil
}

// Unmixed is [Cases] without the cases that need a live Redis as a member of the cluster.
func Unmixed(patterns []string) ([]*scenario.Case, error) {
	list, err := Cases(patterns)
	return slices.DeleteFunc(list, func(c *scenario.Case) bool { return c.Mix != nil }), err
}

// Valid is [catalog.Select], with the opt-in profiles that a pattern names.
func Valid(patterns []string, mixes scenario.Mixes) (list []*scenario.Case, invalid, err error) {
	optIn, err := optInCases(patterns)
	if err != nil {
		return nil, nil, err
	}
	return catalog.Select(patterns, mixes, optIn...)
}

// One returns the only case that a pattern matches. command is for the error.
func One(command, pattern string) (*scenario.Case, error) {
	cases, err := Cases([]string{pattern})
	if err != nil {
		return nil, err
	}
	if len(cases) != 1 {
		return nil, fmt.Errorf("%s: %s matches %d cases, want one", command, pattern, len(cases))
	}
	return cases[0], nil
}

// IsSelectable is false for the name of a fuzzer's finding, and for that of a case which is gone.
func IsSelectable(name string) bool {
	file, _ := scenario.SplitMix(name)
	area, _, _ := strings.Cut(file, "/")
	_, err := fs.Stat(catalog.FS(), file+scenario.Ext)
	if scenario.IsFile(file) {
		_, err = os.Stat(file)
	}
	return err == nil || IsLive(name) || profile.OptIn(area)
}

// WithInvalid adds the errors of the case files that were left out to the result of the other cases. Both may be nil.
func WithInvalid(result, invalid error) error {
	if invalid == nil || exit.IsOfRerun(result) {
		return result
	}
	invalid = fmt.Errorf("these cases were left out because their files have errors:\n%w", invalid)
	return exit.After(exit.Code(result), errors.Join(exit.WithoutCode(result), invalid))
}

// Unselected returns [evidence.Summary].Unselected. kept names the cases whose earlier results complete the summary.
func Unselected(sum *evidence.Summary, kept ...string) int {
	for i := range sum.Cases {
		kept = append(kept, sum.Cases[i].Case)
	}
	return catalog.CountOthers(kept)
}

// Package selection finds the cases that patterns, profiles and shards name. It starts no server, and runs nothing.
package selection

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
)

// Cases returns the cases that the patterns match. Unlike [Valid], it fails if the file of any matched case has an error.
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

// Valid returns the cases that the patterns match, as [catalog.Select] does, and the errors of invalid files separately. It includes a profile
// that a default run leaves out, such as unsafe, if a pattern names it.
func Valid(patterns []string, mixes scenario.Mixes) (list []*scenario.Case, invalid, err error) {
	optIn, err := optInCases(patterns)
	if err != nil {
		return nil, nil, err
	}
	return catalog.Select(patterns, mixes, optIn...)
}

// One returns the only case that a pattern matches. command, such as "replay", begins the error message.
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

// IsSelectable reports whether a pattern can select the result of this name. It cannot select a fuzzer's finding, or a case that no longer exists.
func IsSelectable(name string) bool {
	file, _ := scenario.SplitMix(name)
	area, _, _ := strings.Cut(file, "/")
	_, err := fs.Stat(catalog.FS(), file+scenario.Ext)
	if scenario.IsFile(file) {
		_, err = os.Stat(file)
	}
	return err == nil || IsLive(name) || profile.OptIn(area)
}

// WithInvalid joins result, the error of a command that has run the valid cases, with invalid, the errors of the case files that were left out.
// Either may be nil. Invalid files make the command incomplete.
func WithInvalid(result, invalid error) error {
	if invalid == nil || exit.IsOfRerun(result) {
		return result
	}
	invalid = fmt.Errorf("these cases were left out because their files have errors:\n%w", invalid)
	return exit.After(exit.Code(result), errors.Join(exit.WithoutCode(result), invalid))
}

// Unselected returns the value for [evidence.Summary].Unselected: the number of built-in cases without a result in sum. The argument kept names
// the cases that count as selected because their results are taken from an earlier run.
func Unselected(sum *evidence.Summary, kept ...string) int {
	for i := range sum.Cases {
		kept = append(kept, sum.Cases[i].Case)
	}
	return catalog.CountOthers(kept)
}

package selection

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
)

// Filter selects among the stored cases and the live sheets. A live sheet has no file: it is generated from two builds' own tables
// of commands and directives, once both are open. The zero value selects every stored case and no live sheet.
type Filter struct {
	Patterns, Profiles, Commands []string
	// Sheets is set if the run compares two builds, and so can generate sheets from their tables of commands and directives.
	Sheets bool
	// Rest names the cases that an earlier run has left unfinished, with --rest-of. It is nil without that flag.
	Rest []string
}

// IsLive reports whether a pattern names live sheets, which have no file and are generated from two builds' own tables of commands
// and directives.
func IsLive(pattern string) bool { return strings.HasPrefix(pattern, vocabulary.LivePrefix) }

// Stored returns the stored cases that the patterns and the profiles select, as [Valid] does. It ignores the patterns that name
// generated sheets ([IsLive]).
func (f Filter) Stored(mixes scenario.Mixes) (cases []*scenario.Case, invalid, err error) {
	stored := slices.DeleteFunc(slices.Clone(f.Patterns), IsLive)
	switch {
	case len(stored) < len(f.Patterns) && !f.Sheets:
		return nil, nil, fmt.Errorf("the cases %s* are made from the tables of two builds; add --new", vocabulary.LivePrefix)
	case len(stored) == 0 && len(f.Patterns) > 0:
		return nil, nil, nil
	}
	if cases, invalid, err = Valid(patternsFor(stored, f.Profiles), mixes); err != nil {
		return nil, nil, err
	}
	cases, err = catalog.InProfiles(cases, f.Profiles)
	return cases, invalid, exit.Prefixed("--profile", err)
}

// Live generates sheets from the two builds' own tables of commands and directives, and returns those that f selects for a shard.
func (f Filter) Live(ctx context.Context, suite *gate.Suite, shard campaign.Shard) ([]*scenario.Case, error) {
	patterns := slices.DeleteFunc(slices.Clone(f.Patterns), func(p string) bool {
		_, err := scenario.Select([]*scenario.Case{{Path: vocabulary.LivePrefix + scenario.Ext}}, []string{p})
		return err != nil && !IsLive(p)
	})
	if !f.Sheets || len(patterns) == 0 && len(f.Patterns) > 0 {
		return nil, nil
	}
	builds, lacks := [2]oracle.Driver{suite.Oracle, suite.Target}, suite.Probed.Lacks|suite.Probed.Reference.Lacks
	sheets, err := vocabulary.Sheets(slowdown.With(ctx, suite.Slowdown()), builds, lacks)
	if err != nil || sheets == nil && !slices.ContainsFunc(patterns, IsLive) {
		return nil, err
	}
	if sheets, err = scenario.Select(sheets, patterns); err != nil {
		return nil, err
	}
	sheets, _ = catalog.Sending(sheets, f.Commands) // matching no sheet is no error: a stored case sends each command
	return slices.DeleteFunc(catalog.Shard(sheets, shard.Index, shard.Count), func(c *scenario.Case) bool {
		isDone := f.Rest != nil && !slices.Contains(f.Rest, c.Name())
		return isDone || len(f.Profiles) > 0 && !slices.Contains(f.Profiles, runner.DemandOf(c).Profile)
	}), nil
}

package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/app/vocabulary"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/oracle"
)

// liveSelection selects among the sheets for two builds, which exist only once both are open. Its zero value selects none.
type liveSelection struct {
	wanted                       bool
	patterns, profiles, commands []string
	rest                         []string // the cases that --rest-of leaves; nil without it
}

func isLive(pattern string) bool { return strings.HasPrefix(pattern, vocabulary.LivePrefix) }

// storedCases is [validCases] for the patterns that do not name such a sheet.
func (l *liveSelection) storedCases(mixes scenario.Mixes) (cases []*scenario.Case, invalid, err error) {
	stored := slices.DeleteFunc(slices.Clone(l.patterns), isLive)
	switch {
	case len(stored) < len(l.patterns) && !l.wanted:
		return nil, nil, fmt.Errorf("the cases %s* are made from the tables of two builds; add --new", vocabulary.LivePrefix)
	case len(stored) == 0 && len(l.patterns) > 0:
		return nil, nil, nil
	}
	if cases, invalid, err = validCases(patternsFor(stored, l.profiles), mixes); err != nil {
		return nil, nil, err
	}
	cases, err = catalog.InProfiles(cases, l.profiles)
	return cases, invalid, prefixed("--profile", err)
}

// liveSheets returns the selected sheets of the shard.
func (s *session) liveSheets(ctx context.Context, suite *gate.Suite) ([]*scenario.Case, error) {
	l := s.live
	patterns := slices.DeleteFunc(slices.Clone(l.patterns), func(p string) bool {
		_, err := scenario.Select([]*scenario.Case{{Path: vocabulary.LivePrefix + scenario.Ext}}, []string{p})
		return err != nil && !isLive(p)
	})
	if !l.wanted || len(patterns) == 0 && len(l.patterns) > 0 {
		return nil, nil
	}
	builds, lacks := [2]oracle.Driver{suite.Oracle, suite.Target}, suite.Probed.Lacks|suite.Probed.Reference.Lacks
	sheets, err := vocabulary.Sheets(slowdown.With(ctx, suite.Slowdown()), builds, lacks, suite.Baseline.Predates())
	if err != nil || sheets == nil && !slices.ContainsFunc(patterns, isLive) {
		return nil, err
	}
	if sheets, err = scenario.Select(sheets, patterns); err != nil {
		return nil, err
	}
	sheets, _ = catalog.Sending(sheets, l.commands) // a stored case sends each, so no sheet has to
	shard, err := parseShard(s.shard)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(catalog.Shard(sheets, shard.Index, shard.Count), func(c *scenario.Case) bool {
		return l.rest != nil && !slices.Contains(l.rest, c.Name()) || len(l.profiles) > 0 && !slices.Contains(l.profiles, runner.DemandOf(c).Profile)
	}), nil
}

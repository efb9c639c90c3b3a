package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/harness/known"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/harness/bugs"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/internal/harness/packetmatrix"
	"github.com/slotdiff/slotdiff/internal/harness/profile"
)

// unsafeProfile returns the cases of the unsafe profile. They are selected only by --profile unsafe or by a pattern below unsafe/.
func unsafeProfile() ([]*scenario.Case, error) {
	list, err := quirks.Load()
	if err != nil {
		return nil, err
	}
	packets, err := list.Cases()
	if err != nil {
		return nil, err
	}
	commands, err := bugs.CommandCases()
	if err != nil {
		return nil, err
	}
	sheets, err := packetmatrix.Unsafe()
	return slices.Concat(packets, commands, sheets), err
}

// optInCases returns the cases of the profiles that a default run leaves out, if a pattern names them.
func optInCases(patterns []string) (cases []*scenario.Case, err error) {
	for _, p := range []struct {
		name string
		load func() ([]*scenario.Case, error)
	}{{profile.Unsafe, unsafeProfile}, {profile.Fixes, bugs.FixCases}, {profile.Valkey, catalog.Valkey}, {profile.TLS, catalog.TLS}} {
		if !slices.ContainsFunc(patterns, func(pattern string) bool { return pattern == p.name || strings.HasPrefix(pattern, p.name+"/") }) {
			continue
		}
		more, err := p.load()
		if err != nil {
			return nil, err
		}
		cases = append(cases, more...)
	}
	return cases, nil
}

// patternsFor returns the patterns of a run. Without any, --profile unsafe and fixes add their cases to all the others.
func patternsFor(args, profiles []string) []string {
	optIn := slices.DeleteFunc(slices.Clone(profiles), func(p string) bool { return !profile.OptIn(p) })
	if len(args) == 0 && len(optIn) > 0 {
		return append([]string{"**"}, optIn...)
	}
	return args
}

// gainedCases returns the cases that a run of all cases gains if a server speaks Valkey's dialect, and if two builds have TLS.
func (s *session) gainedCases(ctx context.Context, suite *gate.Suite) ([]*scenario.Case, error) {
	if !s.everyProfile {
		return nil, nil
	}
	cases, err := profileCases(suite.SpeaksValkey(), suite.TestsTLS(ctx))
	if cases == nil {
		return nil, err
	}
	return s.ofShard(cases), err
}

// profileCases returns those of the profiles valkey and tls that are wanted.
func profileCases(valkey, tls bool) ([]*scenario.Case, error) {
	var names []string
	if valkey {
		names = append(names, profile.Valkey)
	}
	if tls {
		names = append(names, profile.TLS)
	}
	return optInCases(names)
}

// unsafeNote says what a run of all cases leaves out.
func unsafeNote() string {
	cases, err := unsafeProfile()
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%d unsafe cases are not part of this run, because they break Redis itself; --profile unsafe runs them on the target alone", len(cases))
}

// needNoOracle reports whether every case runs on the target alone or against its own expected blocks.
func needNoOracle(cases []*scenario.Case) bool {
	return len(cases) > 0 && !slices.ContainsFunc(cases, func(c *scenario.Case) bool { return !c.Header.TargetOnly && !c.Header.OwnAnswers })
}

// allTargetOnly reports whether no case compares answers.
func allTargetOnly(cases []*scenario.Case) bool {
	return len(cases) > 0 && !slices.ContainsFunc(cases, func(c *scenario.Case) bool { return !c.Header.TargetOnly })
}

// skipHeld returns a function that gives the reason for skipping a target-only case: a hold line selects one of its packets.
func skipHeld(set *known.Set) (func(*scenario.Case) string, error) {
	var holds []*quirks.List
	var reasons []string
	for file, h := range set.Holds() {
		list, err := new(quirks.List).With([]string{h.When})
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, h.Line, err)
		}
		holds, reasons = append(holds, list), append(reasons, fmt.Sprintf("held back: %s (%s:%d)", h.Reason, file, h.Line))
	}
	return func(c *scenario.Case) string {
		for i, list := range holds {
			if c.Header.TargetOnly && list.HeldBy(c) != "" {
				return reasons[i]
			}
		}
		return ""
	}, nil
}

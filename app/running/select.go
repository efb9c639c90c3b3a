package running

import (
	"context"

	"github.com/slotdiff/slotdiff/app/running/fuzzphase"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Request says what to run.
type Request struct {
	// Args are patterns of cases. For run, they may also name traces, schedules and bugs. Without any, all cases run.
	Args               []string
	Profiles, Commands []string
	Mixes              scenario.Mixes
	// RestOf is the directory of a stopped or killed run (--rest-of). If it is not empty, only the cases and episodes that this run left unfinished
	// are selected, and its open failures are judged.
	RestOf string
	// Failed is nil without --failed.
	Failed *Failed
	// Episodes says how many episodes each fuzzer runs beside the cases. Tests receives the Args that name regression tests.
	Episodes fuzzphase.Plans
	Tests    RegressionTests

	// Given, if not nil, has cases that the caller has found itself. It replaces all fields above.
	Given *Given
}

// Given has cases that the caller has already loaded, as replay does, so that no patterns are matched.
type Given struct {
	Cases []*scenario.Case
	// Live selects further sheets, which are generated from the live servers' own tables once the servers are open.
	Live selection.Filter
	// replay is nil unless the cases are replayed.
	replay *replayHooks
}

// Selection is what [Select] returns: the cases, episodes and regression tests of a run. [open] adds the cases that depend on the servers.
type Selection struct {
	// Cases are the selected cases. With --shard, they are only this shard's share.
	Cases []*scenario.Case
	Tests RegressionTests
	// Invalid has the errors of the selected files that were left out. It may be nil.
	Invalid error

	episodes fuzzphase.Plans
	filter   selection.Filter
	failed   *Failed
	rest     rest
	replay   *replayHooks
	// id identifies the whole selection before it was split into shards, so that merge can check that the shards belong together. It is empty without
	// --shard.
	id string

	unnamed      bool // the cases were selected without a name or pattern
	everyProfile bool // neither a pattern nor a profile narrows the selection
	allCases     bool // every case was selected
	partial      bool // earlier results of the other cases complete the compatibility table
}

// Select is the first phase of [Run]: it finds the cases, episodes and regression tests to run. It reads files, but starts and writes nothing. The
// options must have been checked.
func Select(ctx context.Context, o Options, r Request) (Selection, error) {
	switch {
	case r.Given != nil:
		s := Selection{filter: r.Given.Live, replay: r.Given.replay}
		s.Cases = s.ofShard(o, r.Given.Cases)
		return s, nil
	case o.Servers.Control:
		return selectForControl(o, r.Args)
	}
	return selectForRun(ctx, o, r)
}

func selectForControl(o Options, patterns []string) (Selection, error) {
	cases, invalid, err := selection.Valid(patterns, scenario.MixesListed)
	if err != nil {
		return Selection{}, err
	}
	s := Selection{Invalid: invalid, unnamed: len(patterns) == 0, everyProfile: len(patterns) == 0}
	s.Cases = s.ofShard(o, scenario.Files(cases)) // in a control every node is Redis, so a mixed case runs only once
	return s, nil
}

func selectForRun(ctx context.Context, o Options, r Request) (s Selection, err error) {
	if r.Failed != nil {
		if r.Args, err = r.Failed.cases(ctx, o, r.Args); err != nil {
			return s, exit.Prefixed("--failed", err)
		}
	}
	s = Selection{Tests: r.Tests, episodes: r.Episodes, failed: r.Failed, unnamed: len(r.Args) == 0, partial: r.Failed != nil || len(r.Commands) > 0}
	patterns, err := s.Tests.Take(ctx, r.Args, o.shard(), o.Servers, o.Output.Dir)
	if err != nil {
		return s, err
	}
	if len(patterns) > 0 || s.unnamed {
		s.filter = selection.Filter{Patterns: patterns, Profiles: r.Profiles, Commands: r.Commands, Sheets: o.Rules.New}
		if s.Cases, s.Invalid, err = s.filter.Stored(r.Mixes); err != nil {
			return s, err
		}
	}
	if s.Cases, err = catalog.Sending(s.Cases, r.Commands); err != nil {
		return s, exit.Prefixed("--command", err)
	}
	s.Cases = s.ofShard(o, s.Cases)
	s.everyProfile = s.unnamed && len(r.Profiles) == 0 && len(r.Commands) == 0
	if r.RestOf != "" {
		err = s.keepRestOf(r.RestOf)
	}
	s.allCases = s.everyProfile && o.Shard == "" && r.Mixes == scenario.MixesListed && s.Invalid == nil
	return s, err
}

// ofShard returns this shard's share of all, or all itself without --shard. It also sets s.id from the complete list.
func (s *Selection) ofShard(o Options, all []*scenario.Case) []*scenario.Case {
	if o.Shard == "" {
		return all
	}
	s.id = selection.ID(all)
	return catalog.Shard(all, o.shard().Index, o.shard().Count)
}

// withInvalid returns err, which may be nil, together with the errors of the case files that were left out as invalid.
func (s *Selection) withInvalid(ctx context.Context, o Options, err error) error {
	if s.Invalid == nil {
		return err
	}
	return selection.WithInvalid(RecordFailure(ctx, o, err), s.Invalid) // first record the failure: once err has an exit code, it looks like a result
}

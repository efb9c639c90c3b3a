package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// selection says which part of the selected cases a run plays, and what ends it before all are played.
type selection struct {
	shard    string
	failFast bool
	maxTime  time.Duration
}

const selectionHelp = `

--shard 2/4 runs the second of four shards of the selected cases. Long cases are spread
evenly, and slotdiff merge combines the results. A run stopped by --max-time or a signal
lists the cases it did not run. It exits with 3, unless the completed cases already give 1
or 2.`

func (s *selection) flags(f *pflag.FlagSet) {
	f.StringVar(&s.shard, "shard", "", "run shard `i/n` of the selected cases")
	f.BoolVar(&s.failFast, "fail-fast", false, "stop at the first divergence")
	f.DurationVar(&s.maxTime, "max-time", 0, "stop after this time, such as 10m")
}

func (s *selection) check() error {
	if s.maxTime < 0 {
		return fmt.Errorf("--max-time %s: want a positive time, or 0 for no end", s.maxTime)
	}
	if s.shard != "" {
		if _, err := campaign.ParseShard(s.shard); err != nil {
			return fmt.Errorf("--shard: %w", err)
		}
	}
	return nil
}

// part returns the cases of the shard, in their order. Every case is in one shard, whichever order the cases have, and no shard has
// more than one more than another of those that take as long as some time or longer.
func (s *selection) part(list []*scenario.Case) []*scenario.Case {
	if s.shard == "" {
		return list
	}
	shard, err := campaign.ParseShard(s.shard)
	if err != nil {
		panic(err) // check has read it
	}
	named := slices.Clone(list)
	slices.SortStableFunc(named, func(a, b *scenario.Case) int { return strings.Compare(a.Name(), b.Name()) })
	mine := map[*scenario.Case]bool{}
	for i, k := range suite.LongestFirst(named) {
		if uint64(i)%shard.Count == shard.Index {
			mine[named[k]] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(list), func(c *scenario.Case) bool { return !mine[c] })
}

// ending is the cause of a context that a flag has ended.
type ending string

func (e ending) Error() string { return string(e) }

// bound derives the context in which cases are played.
func (s *selection) bound(ctx context.Context) (context.Context, context.CancelFunc) {
	if s.maxTime == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeoutCause(ctx, s.maxTime, ending("--max-time "+s.maxTime.String()))
}

// account notes in the summary what was asked for and which cases have no result, and returns the error that says so. A shard
// in which there is no case has done its part.
func (s *selection) account(playing context.Context, sum *evidence.Summary, work []*scenario.Case, results []*verdict.Result) error {
	sum.Shard = s.shard
	if len(work) == 0 && s.shard != "" {
		sum.ExitCode = verdict.ExitOK
	}
	for i, r := range results {
		if r == nil {
			sum.NotRun = append(sum.NotRun, work[i].Name())
		}
	}
	if len(sum.NotRun) == 0 {
		return nil
	}
	sum.Interrupted = true
	why := "interrupted"
	if by, ok := errors.AsType[ending](context.Cause(playing)); ok {
		sum.Stopped, why = string(by), string(by)
	} else if playing.Err() == nil {
		sum.Stopped, why = "--fail-fast", "--fail-fast"
	}
	return fmt.Errorf("%s: %d of %d cases were played to their end; %s", why, len(work)-len(sum.NotRun), len(work), notPlayed(sum.NotRun))
}

// notPlayed names the first of the cases that were not played.
func notPlayed(names []string) string {
	const shown = 5
	text := "not played: " + strings.Join(names[:min(shown, len(names))], ", ")
	if more := len(names) - shown; more > 0 {
		text += fmt.Sprintf(" and %d more, all in not_run of summary.json", more)
	}
	return text
}

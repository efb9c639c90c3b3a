package running

import (
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/app/running/fuzzphase"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/mark"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// rest is what a run takes over from the run of --rest-of, apart from cases and episodes. It is zero without that flag.
type rest struct {
	open []register.Entry
	// takenOver is as in [evidence.Summary].
	takenOver []string
}

// keepRestOf narrows the selection to the cases and episodes that the stopped run in dir left unfinished. A killed run has no results, so all of
// its work is left.
func (s *Selection) keepRestOf(dir string) error {
	if evidence.IsUnfinished(dir) {
		m, err := mark.Read(dir)
		s.rest = rest{m.Open, append(m.TakenOver, evidence.Key(m.StartedUTC, m.Shard))}
		return exit.Prefixed("--rest-of", err)
	}
	if s.everyProfile { // add the profiles valkey and tls; their cases stay only if the stopped run left them
		gained, err := selection.OfProfiles(true, true)
		if err != nil {
			return err
		}
		s.Cases, s.everyProfile = append(s.Cases, gained...), false
	}
	sum, err := evidence.ReadSummary(dir)
	if err != nil {
		return fmt.Errorf("--rest-of: %w", err)
	}
	s.episodes.Resume(sum)
	s.rest = rest{sum.Open, append(sum.TakenOver, evidence.Key(sum.StartedUTC, sum.Shard))}
	left := casesLeftBy(sum)
	switch onlyEpisodes := len(left) == 0 && fuzzphase.HasLeftEpisodes(sum); {
	case onlyEpisodes && (s.episodes.Swarm.Searches() || s.episodes.Bus.Searches()):
		s.Cases, s.filter.Sheets = nil, false
		return nil
	case onlyEpisodes:
		return fmt.Errorf("--rest-of %s: that run has left only episodes of the fuzzers; repeat its arguments", dir)
	case len(left) == 0 && register.Failures(sum.Open) != nil:
		s.Cases, s.filter.Sheets = nil, false
		return nil
	case len(left) == 0 && sum.Error != "":
		return fmt.Errorf("--rest-of %s: that run ended before it knew its cases; repeat the command without --rest-of", dir)
	case len(left) == 0:
		return fmt.Errorf("--rest-of %s: that run got to all its cases", dir)
	}
	s.filter.Rest = left
	s.Cases = slices.DeleteFunc(s.Cases, func(c *scenario.Case) bool { return !slices.Contains(left, c.Name()) })
	if hasSheets := s.filter.Sheets && slices.ContainsFunc(left, selection.IsLive); len(s.Cases) == 0 && !hasSheets {
		return fmt.Errorf("--rest-of %s: none of the cases that it left, such as %s, is selected; repeat that run's arguments",
			dir, left[0])
	}
	return nil
}

// casesLeftBy returns the names of the cases that a stopped run left unfinished: those without a result, and those whose reruns had not yet settled
// a failure, a difference or a differing counter.
func casesLeftBy(sum *evidence.Summary) []string {
	left := slices.Clone(sum.NotRun)
	for _, e := range sum.Open {
		hasResult := slices.ContainsFunc(sum.Cases, func(c evidence.CaseEntry) bool { return c.Case == e.Input })
		if hasResult && !overview.IsOfFuzzer(e.Input) {
			left = append(left, e.Input)
		}
	}
	return left
}

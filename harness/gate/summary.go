package gate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Summarize adds to sum what does not follow from the results of single cases, such as unused masks. It returns what is wrong with the run as a whole,
// such as unfinished cases or a stale baseline entry. fullRun means that every case was selected and has finished; only then does an unused entry or
// mask prove to be unneeded.
func (s *Suite) Summarize(sum *evidence.Summary, out Outcome, fullRun bool) error {
	var errs []error
	sum.OtherServers = s.Baseline.OtherServers(s.Target.Identity())
	if s.Pace > 1 {
		sum.Pace = s.Pace
	}
	if servers, _ := byAgreement(out.Results); servers != nil {
		sum.Closest = servers[0]
	}
	sum.LeftOut = s.leftOut()
	sum.Hurried, sum.Changed = map[string]string{}, map[string]string{}
	for _, r := range out.Results {
		if r.Hurried != "" {
			sum.Hurried[r.Case] = r.Hurried
		}
		if r.Changed != "" {
			sum.Changed[r.Case] = r.Changed
		}
	}
	if out.NotRun != nil {
		sum.NotRun, sum.Interrupted, sum.Stopped = out.NotRun, true, out.StoppedBy
		sum.CountStopped(out.notRunSteps)
		errs = append(errs, fmt.Errorf("%s: %d of %d cases finished; %s",
			cmp.Or(out.StoppedBy, "interrupted"), len(out.Results), len(out.Results)+len(out.NotRun), NotRunText(out.NotRun)))
	} else if s.Target != s.Oracle {
		if fullRun {
			s.Baseline.Account(sum) // count the used entries first, or a skipped case would look like one without differences
		}
		for _, stale := range s.Baseline.StaleOfNode(fullRun) {
			errs = append(errs, errors.New(stale))
		}
		if fullRun && s.Oracle != nil {
			sum.IdleMasks = unusedMasks(out.Results)
		}
	}
	return errors.Join(append(errs, s.checkBaseline(sum, fullRun))...)
}

// Save prunes and updates the baselines as the options ask, and returns notes on what it did. Call it after [Suite.Summarize], because it completes
// the summary.
func (s *Suite) Save(sum *evidence.Summary, fullRun bool) (notes []string, err error) {
	if s.opts.Prune {
		notes, err = s.Baseline.Prune(fullRun)
	}
	written, writeErr := s.Baseline.Write(sum)
	return append(notes, written...), errors.Join(err, writeErr)
}

// Notes returns the lines that end a run's report. fullRun is as for [Suite.Summarize].
func (s *Suite) Notes(out Outcome, fullRun bool) []string {
	notes := s.Baseline.Notes(fullRun)
	early := 0
	for _, r := range out.Results {
		if r.EndedEarly != "" {
			early++
		}
	}
	if early > 0 {
		notes = append(notes,
			fmt.Sprintf("%d of %d cases ended before the last step because of an accepted difference; see ended_early in summary.json",
				early, len(out.Results)+len(out.NotRun)))
	}
	for _, note := range []string{
		knownFaultsNote(s.reference(), s.bugsSkippedFor(out.Results)), ownFaultsNote(s.Target.Identity(), out.Results),
		closestNote(out.Results), s.notRetried(out.Results), s.unstableNote(out),
	} {
		if note != "" {
			notes = append(notes, note)
		}
	}
	return append(notes, changedNotes(s.Reference, out.Results)...)
}

// CheckMerged applies the baselines to the summary of merged shards, updates them if asked to, and returns notes. An entry that names no case
// is stale only if the shards ran all cases.
func (g *Gate) CheckMerged(sum *evidence.Summary, all []*scenario.Case) (notes []string, err error) {
	g.Baseline.Bind(*sum.Target, verdict.Strict)
	ran := map[string]bool{}
	for i := range sum.Cases {
		ran[sum.Cases[i].Case] = true
	}
	fullRun := !sum.Interrupted && !slices.ContainsFunc(all, func(c *scenario.Case) bool { return !ran[c.Name()] })
	err = g.checkBaseline(sum, fullRun)
	notes = g.Baseline.Notes(fullRun)
	if !g.opts.Update {
		return notes, err
	}
	if slices.ContainsFunc(sum.Causes, func(c evidence.CauseEntry) bool { return c.Rank() == evidence.New }) {
		return notes, errors.Join(err, errors.New("--update-baseline: run the shards with it too, so that their cases go on after a new difference"))
	}
	g.Baseline.Unlisted(sum)
	written, unwritten := g.Baseline.Write(sum)
	return append(notes, written...), errors.Join(err, unwritten)
}

// ErrStale is wrapped in the error of [Suite.Summarize] and [Gate.CheckMerged] if [Options].FailStale is set and a baseline entry is unused or has
// expired.
var ErrStale = errors.New("--fail-stale: stale baseline entries")

// checkBaseline records which baseline entries the results in sum have used. With FailStale, it returns an error if any entry is stale.
func (g *Gate) checkBaseline(sum *evidence.Summary, fullRun bool) error {
	g.Baseline.Account(sum)
	n := g.Baseline.StaleCount(fullRun)
	if !g.opts.FailStale || g.opts.Prune || n == 0 {
		return nil
	}
	return fmt.Errorf("%w: %d", ErrStale, n)
}

// NotRunText names the first few cases that did not run.
func NotRunText(names []string) string {
	const shown = 5
	text := "not run: " + strings.Join(names[:min(shown, len(names))], ", ")
	if more := len(names) - shown; more > 0 {
		text += fmt.Sprintf(" and %d more; see not_run in summary.json", more)
	}
	return text
}

func unusedMasks(results []*verdict.Result) (unused []string) {
	used := map[string]bool{}
	for _, r := range results {
		for i := range r.Steps {
			for _, a := range []*verdict.Answer{r.Steps[i].Oracle, r.Steps[i].Target} {
				if a == nil {
					continue
				}
				for _, m := range a.Masks {
					used[m] = true
				}
			}
		}
	}
	for _, m := range mask.All() {
		if !used[m.Name] {
			unused = append(unused, m.Name)
		}
	}
	return unused
}

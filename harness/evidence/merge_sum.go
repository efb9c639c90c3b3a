package evidence

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// sumUp fills in the run-level fields of a merged summary. withFailures are the runs whose open failures still count, even if none of their results does.
func sumUp(s *Summary, shards, withFailures []*shard) {
	s.DurationMS, s.Live, s.Pipeline = 0, true, shards[0].Pipeline
	s.Builds = shards[0].Builds
	s.Settings = JoinedSettings(shards)
	var stopped, parts []string
	stoppedSteps := 0
	var causes []CauseEntry
	ending := outcome.Ending{Earlier: []int{s.ExitCode}} // so far the code follows from the outcomes alone
	for n, sh := range shards {
		alike := sh.alike(shards)
		newer := sh.alike(shards[:n])
		s.StartedUTC = min(s.StartedUTC, sh.StartedUTC)
		s.DurationMS = max(s.DurationMS, sh.DurationMS) // shards run in parallel
		s.Pace = max(s.Pace, sh.Pace)
		s.Live = s.Live && sh.Live
		s.LeftOut = slices.Compact(slices.Sorted(slices.Values(append(s.LeftOut, sh.leftOut(newer)...))))
		s.Pairs = append(s.Pairs, sh.Pairs...)
		causes = append(causes, sh.causes()...)
		s.Unsteady = sh.add(s.Unsteady, sh.Summary.Unsteady)
		s.Hurried = sh.add(s.Hurried, sh.Summary.Hurried)
		s.Changed = sh.add(s.Changed, sh.Summary.Changed)
		parts = append(parts, sh.Shard)
		if o := sh.Offer; o != nil {
			s.Offer = cmp.Or(s.Offer, &Offer{File: o.File, InUse: o.InUse})
			s.Offer.Paragraphs = append(s.Offer.Paragraphs, slices.DeleteFunc(o.Paragraphs, func(p string) bool {
				return slices.Contains(s.Offer.Paragraphs, p)
			})...)
		}
		finished := finishedCases(alike)
		left := slices.DeleteFunc(slices.Clone(sh.NotRun), func(name string) bool { return finished[name] })
		open := sh.stillOpen(newer)
		if rest := sh.caseSetOfRest(); slices.ContainsFunc(alike, func(o *shard) bool { return o.CaseSet == rest && len(o.Cases) > 0 && o != sh }) {
			left, open = nil, nil // a later run has taken them on, and may have withheld their names
		}
		isLeft := sh.Interrupted && (sh.lacksItsEnd(newer) || len(left)+len(open) > 0)
		if isLeft {
			s.Interrupted, s.NotRun, s.Open = true, append(s.NotRun, left...), append(s.Open, open...)
			stopped, stoppedSteps = append(stopped, sh.Stopped), stoppedSteps+sh.NotRunSteps
		}
		sh.addOwnReasons(&ending, isLeft || slices.Contains(withFailures, sh))
		s.TakenOver = append(s.TakenOver, sh.TakenOver...)
	}
	for _, sh := range withFailures {
		s.Interrupted, s.Open = true, append(s.Open, register.Failures(sh.Open)...)
		stopped = append(stopped, sh.Stopped)
	}
	if missing := MissingShards(parts); len(missing) > 0 {
		s.Interrupted = true
		stopped = append(stopped, "missing shards: "+strings.Join(missing, ", "))
	}
	ending.Incomplete = s.Interrupted
	slices.Sort(s.NotRun)
	s.NotRun = slices.Compact(s.NotRun)
	s.CountStopped(stoppedSteps)
	slices.Sort(stopped)
	s.Stopped = strings.Join(slices.DeleteFunc(slices.Compact(stopped), func(why string) bool { return why == "" }), ", ")
	s.Causes = Suspect(s.Cases).Rank(causes)
	s.ExitCode = outcome.ExitCode(ending)
}

// finishedCases returns the names of the cases that have a result in every mode in one of some runs.
func finishedCases(shards []*shard) map[string]bool {
	finished := map[string]bool{}
	for _, sh := range shards {
		for _, c := range sh.counted {
			if !slices.Contains(sh.NotRun, c.Case) {
				finished[c.Case] = true
			}
		}
	}
	return finished
}

// addOwnReasons adds to the ending of a merge what has decided a shard's exit code apart from its outcomes, so that a shard that is merged alone
// keeps its code. isLeft is set if it was stopped, and no later run has finished its work.
func (sh *shard) addOwnReasons(e *outcome.Ending, isLeft bool) {
	counts := sh.outcomes()
	switch byOutcomes := outcome.ExitCode(outcome.Ending{Cases: &counts, Policy: sh.Policy, Incomplete: sh.Interrupted}); {
	case sh.ExitCode == byOutcomes:
	case sh.ExitCode != outcome.ExitNothing: // such as a stale baseline
		e.Earlier = append(e.Earlier, sh.ExitCode)
	case sh.Interrupted && !isLeft: // whatever stopped it is over
	case byOutcomes == outcome.ExitOK: // such as an invalid file
		e.Earlier = append(e.Earlier, sh.ExitCode)
	default: // only a fault of slotdiff or the machine overrides a failure
		e.Shortage = true
	}
}

// add copies the entries of from that are about the shard's selected cases.
func (sh *shard) add(to, from map[string]string) map[string]string {
	for _, c := range sh.counted {
		if text := from[c.Case]; text != "" {
			if to == nil {
				to = map[string]string{}
			}
			to[c.Case] = text
		}
	}
	return to
}

// causes returns the shard's causes that still occur in its selected results.
func (sh *shard) causes() []CauseEntry {
	var out []CauseEntry
	for _, e := range sh.Causes {
		var cases []*CaseEntry
		for i := range sh.counted {
			if c := &sh.counted[i]; slices.Contains(c.Causes, e.Cause) {
				cases = append(cases, c)
			}
		}
		if e.Count = len(cases); e.Count == 0 {
			continue
		}
		if first := cases[0]; !slices.ContainsFunc(cases, func(c *CaseEntry) bool { return c.Case == e.Case }) {
			e.Case, e.Reason, e.ReplayCmd, e.Line = first.Case, first.Reason, first.ReplayCmd, 0
			if _, step := first.FirstBad(); step != nil {
				e.Line = step.Line
			}
		}
		out = append(out, e)
	}
	return out
}

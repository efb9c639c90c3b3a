package judge

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/observe/counts"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

const (
	// countReruns is the number of reruns in which a server's counter must differ between two builds to count as changed. By chance, equal builds
	// differ that often in a given direction in at most one trial of 48,620.
	countReruns = 9
	// countMargin is the minimum gap between the target's values of a counter and the reference's, in multiples of the spread of the reference's
	// values.
	countMargin = 2
)

// compareCounts is [Rule] for a counter, such as the number of calls of a command. Thousands of counters in a run differ by chance, so the first rerun
// that does not show the difference ends the trial.
func (t *Table) compareCounts() (tally Tally, more Request) {
	number := func(s Shown) float64 {
		n, _ := strconv.ParseFloat(s.Answer[0], 64) // [Case.Count] has formatted this number
		return n
	}
	sign := 1.0
	if number(t.Seen.Target) < number(t.Seen.Reference) {
		sign = -1
	}
	tally = Tally{Ruling: Noise, Runs: len(t.Reruns)}
	var want, got []float64
	for _, s := range t.Reruns {
		if s.Reference.Answer == nil { // the run has ended early
			continue
		}
		if !s.Hit {
			return tally, more
		}
		tally.Hits++
		want, got = append(want, sign*number(s.Reference)), append(got, sign*number(s.Target))
	}
	if want != nil {
		margin := countMargin * (slices.Max(want) - slices.Min(want))
		if slices.Min(got) == 0 && slices.Max(got) == 0 {
			margin = 0
		}
		if slices.Min(got) <= slices.Max(want)+margin {
			return tally, more
		}
	}
	switch tally.Ruling = Rare; {
	case tally.Hits >= countReruns:
		tally.Ruling, tally.Rates = Confirmed, t.rates(symptom{hits: tally.Hits, of: tally.Hits})
	case tally.Runs-tally.Hits >= roundSize:
	case tally.Hits < roundSize:
		more.Reruns = 1
	default:
		more.Reruns = countReruns - tally.Hits
	}
	return tally, more
}

// Count rules on a counter, such as one in INFO, in which two builds differ at the end of a case. If the difference is confirmed, it adds the trial
// to the case's result. settled, if not nil, reports whether another trial has made further runs needless.
func (c *Case) Count(ctx context.Context, builds counts.Builds, s counts.Suspect, settled func() bool) Tally {
	q := question{
		policy: ComparingRates(1), settled: settled,
		Place: fmt.Sprintf("counter %s of %s", s.Name, s.Node), Class: Difference, Number: true,
		read: func(r *verdict.Result) Sample {
			g, differs, read := builds.Again(s.Gap, r)
			if !read {
				return Sample{}
			}
			return Sample{Reference: Shown{Answer: []string{fmt.Sprint(g.Want)}}, Target: Shown{Answer: []string{fmt.Sprint(g.Got)}}, Hit: differs}
		},
	}
	t := c.try(ctx, observation{run: s.In, step: new(verdict.Step)}, q)
	if t.Ruling == Confirmed {
		s.In.Trials = append(s.In.Trials, t.Saved()...)
	}
	return t.Tally
}

// CountStep returns a failed step that shows the counters in which two builds differ, written like the facts of a snapshot.
func CountStep(gaps ...counts.Gap) *verdict.Step {
	step := &verdict.Step{Phase: "counters at the end", Text: causekey.Counter, Verdict: verdict.Fail, Target: new(verdict.Answer)}
	for _, g := range gaps {
		f := state.Fact{Node: g.Node, Kind: counts.Family(g.Name)}
		if f.Kind != g.Name {
			f.About = g.Name
		}
		step.Want, step.Target.Lines = append(step.Want, fmt.Sprint(f.String(), g.Want)), append(step.Target.Lines, fmt.Sprint(f.String(), g.Got))
	}
	step.Oracle = &verdict.Answer{Lines: step.Want}
	return step
}

// UpholdCounts adds the confirmed counters of a case to its result, as one step. That step fails unless the baseline accepts every counter. causes
// has one cause for each differing counter in gaps; a cause is zero if the run does not name differences.
func UpholdCounts(res *verdict.Result, gaps []counts.Gap, causes []verdict.Cause) {
	for _, v := range causes {
		o := outcome.Different
		if v.Known != "" {
			o = outcome.Accepted
		}
		res.Facts.Add(outcome.Transient, -1)
		res.Facts.Add(o, 1)
	}
	step := CountStep(gaps...)
	if Accepted(causes) {
		step.Verdict = verdict.Known
	}
	res.Steps, res.Reason = append(res.Steps, *step), cmp.Or(res.Reason, contract.ReasonGeneral)
	Settle(res)
}

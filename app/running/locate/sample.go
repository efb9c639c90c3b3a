package locate

import (
	"cmp"
	"context"
	"path"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file chooses the cases to repeat, and repeats them.

// The size of the sample. maxFailing is enough for every entry that the terminal shows, and for a second case of most.
const maxFailing, maxPerGroup, maxPassing = 24, 3, 32

// failure is a difference, a crash or a hang of the target in one case.
type failure struct {
	verdict.Cause
	// group is the same for the causes that a report joins into one entry.
	group  string
	c      *scenario.Case
	result *verdict.Result
	// isFinding is set if c is a fuzzer's reproducer. Its last step fails, and the lines in result are not its own.
	isFinding bool
	// about has the functions that the case is about, as [mirrors.locations] gives them.
	about []evidence.Location
}

// failuresOf returns the failures that count against the target: the most severe first, and among those the quickest to repeat.
func failuresOf(r Run) (out []*failure) {
	cases := byName(r.Cases)
	add := func(res *verdict.Result, c *scenario.Case, isFinding bool) {
		if c == nil || res.Verdict != verdict.Fail {
			return
		}
		for _, v := range res.Causes {
			if v.Known == "" && v.Outcome == "" && !causekey.OfOracle(v.Kind) {
				out = append(out, &failure{Cause: v, group: causekey.EntryID(v.Key, false), c: c, result: res, isFinding: isFinding})
			}
		}
	}
	for _, res := range r.Results {
		add(res, cases[res.Case], false)
	}
	for _, p := range r.Findings {
		if c, err := scenario.Parse(p.Input, p.Files[p.Input]); err == nil && path.Ext(p.Input) == scenario.Ext && c.StepList() != nil {
			c.Loose = true
			add(p.Result, c, true)
		}
	}
	slices.SortStableFunc(out, func(a, b *failure) int {
		return cmp.Or(cmp.Compare(causekey.Order(a.Key), causekey.Order(b.Key)), cmp.Compare(a.result.Duration, b.result.Duration))
	})
	return out
}

func byName(cases []*scenario.Case) map[string]*scenario.Case {
	out := map[string]*scenario.Case{}
	for _, c := range cases {
		out[c.Name()] = c
	}
	return out
}

// stack returns what the target has logged about its crash, or "" for any other failure.
func (f *failure) stack() string {
	for i := range f.result.Steps {
		if st := &f.result.Steps[i]; st.Line == f.Line && st.Target != nil && st.Target.Fault != nil && f.Kind == causekey.TargetCrash {
			return st.Target.Fault.Detail
		}
	}
	return ""
}

// shortest returns the least that shows the failure: a case, and the line of its failing step. For a sheet, the case has just one call. The line is
// zero if the checks at the end have failed.
func (f *failure) shortest() (c *scenario.Case, line int) {
	if f.isFinding {
		return f.c, lastLine(f.c)
	}
	for _, s := range f.result.Singles {
		if s.Line != f.Line {
			continue
		}
		if single, err := scenario.Parse(s.Name, s.Text); err == nil {
			return single, lastLine(single)
		}
	}
	return f.c, f.Line
}

func lastLine(c *scenario.Case) int {
	steps := c.StepList()
	return steps[len(steps)-1].Line
}

// failingSample takes one failure of each group, then a second one from another case, and so on.
func failingSample(all []*failure) (sample []*failure) {
	var rounds [maxPerGroup][]*failure
	taken := map[string][]*scenario.Case{}
	for _, f := range all {
		if own := taken[f.group]; len(own) < maxPerGroup && !slices.Contains(own, f.c) {
			rounds[len(own)], taken[f.group] = append(rounds[len(own)], f), append(own, f.c)
		}
	}
	sample = slices.Concat(rounds[:]...)
	return sample[:min(len(sample), maxFailing)]
}

// passingSample takes quick cases that have passed. Half of them are from the folders of failing cases, if those have enough, because a similar
// case that passes clears the most code.
func passingSample(results []*verdict.Result, failing []*failure) []*verdict.Result {
	passed := slices.DeleteFunc(slices.Clone(results), func(res *verdict.Result) bool { return res.Verdict != verdict.Pass })
	slices.SortStableFunc(passed, func(a, b *verdict.Result) int { return cmp.Compare(a.Duration, b.Duration) })
	passed = passed[:min(len(passed), max(maxPassing, len(passed)*3/4))]
	slices.SortStableFunc(passed, func(a, b *verdict.Result) int { return strings.Compare(a.Case, b.Case) })
	var similar, others []*verdict.Result
	for _, res := range passed {
		if slices.ContainsFunc(failing, func(f *failure) bool { return path.Dir(f.result.Case) == path.Dir(res.Case) }) {
			similar = append(similar, res)
		} else {
			others = append(others, res)
		}
	}
	similar = spread(similar, max(maxPassing/2, maxPassing-len(others)))
	return append(similar, spread(others, maxPassing-len(similar))...)
}

// spread takes up to n items at even distances.
func spread[T any](all []T, n int) (out []T) {
	n = min(n, len(all))
	for i := range n {
		out = append(out, all[i*len(all)/n])
	}
	return out
}

// measure repeats the sample within the run's budget. Failing and passing cases take turns, so that both are there if the time runs out.
func measure(ctx context.Context, r Run, m meter, failures []*failure) (*spectrum, error) {
	deadline := time.Now().Add(r.Budget)
	failing := failingSample(failures)
	passing, cases := passingSample(r.Results, failing), byName(r.Cases)
	s := &spectrum{failing: make([]failingRun, len(failing)), passing: make([]trace, len(passing))}
	// A case that the deadline cuts short still counts, because a failing step is often a wait that would never end.
	retrace := func(c *scenario.Case, earlier *verdict.Result, until int) (ran trace, err error) {
		if time.Now().After(deadline) {
			return nil, nil
		}
		wasSent := false
		places, err := m.Measure(ctx, func(ctx context.Context, target oracle.Driver) {
			ctx, cancel := context.WithDeadline(ctx, deadline)
			defer cancel()
			wasSent = r.Suite.Retrace(ctx, target, c, earlier, until)
		})
		if err != nil || !wasSent {
			return nil, err
		}
		return traceOf(places), nil
	}
	var jobs []func() error
	for i := range max(len(failing), len(passing)) {
		if i < len(failing) {
			run := &s.failing[i]
			run.failure = failing[i]
			c, line := run.shortest()
			before := line - 1
			if line == 0 {
				before = lastLine(c)
			}
			jobs = append(jobs,
				func() (err error) { run.whole, err = retrace(c, run.result, line); return err },
				func() (err error) { run.before, err = retrace(c, run.result, before); return err })
		}
		if i < len(passing) && cases[passing[i].Case] != nil {
			jobs = append(jobs, func() (err error) { s.passing[i], err = retrace(cases[passing[i].Case], passing[i], 0); return err })
		}
	}
	const perProcessor = 8 // a case mostly waits
	errs := parallel.Repeat(ctx, len(jobs), perProcessor*runtime.GOMAXPROCS(0), func(i int) error { return jobs[i]() })
	s.places = m.Places()
	return s, cmp.Or(errs...)
}

func traceOf(places []linecov.Place) trace {
	ran := trace{}
	for _, at := range places {
		ran[at] = true
	}
	return ran
}

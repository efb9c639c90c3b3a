package runner

import (
	"context"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// explainDigests finds the key behind each new difference between two digests of the data, and adds that key with both of its values to the cause.
// Only the cause's text changes, so baseline entries still match it.
//
// Reading the data could change later answers and counters, so explainDigests repeats the steps on new servers. It does nothing in a rerun, whose
// causes are only counted.
func (r *run) explainDigests(ctx context.Context) {
	isRerun := r.cfg.retry && r.cfg.repeats == 0 || r.cfg.onlyCounts
	if len(r.setUp) < 2 || isRerun || ctx.Err() != nil {
		return
	}
	pending := r.differingDigests()
	if len(pending) == 0 {
		return
	}
	second := newRun(r.prepared, r.cfg)
	second.chooseSides()
	second.sides = execute.New(r.c, r.traits, second.execution(ctx))
	defer second.sides.Close(ctx, execute.Ending{KillOracle: true})
	ctx, cancel := second.sides.Within(ctx, r.c.Deadline()*foreignSlowdown)
	defer cancel()
	for _, st := range r.c.Steps {
		line := st.Step.Line
		if !slices.ContainsFunc(r.res.Steps, func(ran verdict.Step) bool { return ran.Line == line }) {
			continue
		}
		register.At(ctx, line)
		second.sides.Step(ctx, "", st)
		if c := pending[line]; c != nil {
			if d, found := second.sides.CompareData(ctx, st); found {
				c.Data = d.Aspect + ", " + d.Text("reference", "target")
				c.Title = "the data differs in " + c.Data
			}
			delete(pending, line)
		}
		if len(pending) == 0 || ctx.Err() != nil {
			return
		}
	}
}

// differingDigests returns, by line, the causes in which the two sides gave different digests, unless a baseline had already accepted them.
func (r *run) differingDigests() map[int]*verdict.Cause {
	byLine := map[int]*verdict.Cause{}
	for i := range r.res.Causes {
		c := &r.res.Causes[i]
		isNew := c.Known == "" || c.New
		bothAnswered := strings.HasPrefix(c.Want, "+") && strings.HasPrefix(c.Got, "+")
		isItsStep := func(st *verb.Reading) bool { return st.Step.Line == c.Line && execute.AsksForDigest(st) }
		if isNew && bothAnswered && !c.Follows && slices.ContainsFunc(r.c.Steps, isItsStep) {
			byLine[c.Line] = c
		}
	}
	return byLine
}

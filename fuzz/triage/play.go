package triage

import (
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// mode is the only one in which findings are judged.
const mode = "strict"

// how is how a case is played.
type how struct {
	seed uint64
	// end looks at what only the end of a case shows.
	end bool
	// alone leaves the target out: what a fault of the oracle begins with may be a difference, at which a play of both ends.
	alone bool
}

// play plays a case on both sides, judged by each other alone, or on the oracle alone.
func (t *Triage) play(ctx context.Context, c *scenario.Case, h how) (*verdict.Result, []named) {
	t.mu.Lock()
	t.plays++
	t.mu.Unlock()
	cfg := runner.Config{
		Oracle: t.opts.Oracle, Target: t.opts.Target, Probed: t.opts.Probed, Seed: h.seed, Mode: mode, Explore: true, SkipEnd: !h.end,
	}
	if h.alone {
		cfg.Target, cfg.Probed = nil, nil
	}
	res := runner.Run(ctx, c, cfg)
	if ctx.Err() != nil {
		return res, nil // what was cut short says nothing
	}
	return res, name(t.opts.Baseline, c, res)
}

// prepare completes the header of a candidate's case, takes out recorded answers that are no conditions,
// and gives it back as its text has it, with lines.
func prepare(c Candidate, source string) (*scenario.Case, error) {
	out := c.Case.Clone()
	out.Path, out.Loose = "candidate"+scenario.Ext, true
	h := &out.Header
	if h.Scenario == "" {
		id := "E003"
		if len(runner.Puppets(c.Case)) > 0 {
			id = "E009"
		}
		h.Scenario = contract.Full(id)
	}
	s, ok := contract.ScenarioByID(contract.Short(h.Scenario))
	if !ok {
		return nil, fmt.Errorf("triage: candidate of episode %d: unknown scenario %q", c.Episode, h.Scenario)
	}
	h.Contract, h.Reason, h.Recorded = s.Row, s.Reason, ""
	if len(h.Anchors) == 0 {
		h.Anchors = slices.Clone(s.Anchors)
	}
	if h.Class == "" {
		h.Class = contract.Adversarial
	}
	if h.Source == "" {
		h.Source = source
	}
	h.Rules = nil
	if len(out.Comments) == 0 {
		out.Comments = []string{"A finding."}
	}
	for _, st := range out.Steps() {
		// The runner follows the topology by the steps that succeed. Without their answers it could not build one in another way.
		if succeeds := len(st.Expect) == 1 && (st.Expect[0] == "ok" || st.Expect[0] == "+OK"); !st.Conditional() && !succeeds {
			st.Expect = nil
		}
	}
	return reparse(out)
}

// reparse gives a case as its text has it.
func reparse(c *scenario.Case) (*scenario.Case, error) {
	out, err := runner.Validate(c)
	if err != nil {
		return nil, fmt.Errorf("triage: %w", err)
	}
	return out, nil
}

// renumbered returns the result of one case as that of another, which has the same steps on other lines.
func renumbered(res *verdict.Result, from, to *scenario.Case) *verdict.Result {
	var lines []int
	for _, st := range to.Steps() {
		lines = append(lines, st.Line)
	}
	moved := map[int]int{}
	for _, st := range from.Steps() {
		if st.Line > 0 {
			moved[st.Line] = lines[len(moved)]
		}
	}
	out := *res
	out.Steps = slices.Clone(res.Steps)
	for i := range out.Steps {
		out.Steps[i].Line = moved[out.Steps[i].Line]
	}
	return &out
}

// cut drops the steps behind the one that decided res. What only the end shows needs all.
func cut(c *scenario.Case, res *verdict.Result) (out *scenario.Case, end bool) {
	last := res.Steps[len(res.Steps)-1].Line
	if last == 0 {
		return c, true
	}
	short := c.Clone()
	short.Keep(func(_ int, st *scenario.Step) bool { return st.Line <= last })
	out, err := reparse(short)
	if err != nil {
		return c, false // cannot be: a prefix of a case is a case
	}
	return out, false
}

// record fills the expected blocks with what the oracle answered, as far as it did.
func record(c *scenario.Case, res *verdict.Result, from oracle.Driver) (*scenario.Case, error) {
	answers := map[int][]string{}
	for i := range res.Steps {
		if st := &res.Steps[i]; st.Oracle != nil && st.Oracle.Fault == nil && st.Line > 0 {
			answers[st.Line] = st.Oracle.Lines
		}
	}
	out := c.Clone()
	for _, st := range out.Steps() {
		if lines, ok := answers[st.Line]; ok {
			st.Expect = slices.Clone(lines)
		}
	}
	if len(answers) > 0 && from.Identity().Product == "redis" {
		out.Header.Recorded = from.Identity().Short()
	}
	return reparse(out)
}

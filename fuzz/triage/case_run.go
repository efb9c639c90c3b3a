package triage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/effort"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle"
)

// mode is the mode in which triage runs the target. Findings are never judged in hardened mode.
const mode = "strict"

// runOptions say how a case is run.
type runOptions struct {
	seed uint64
	// end also runs the checks after the last step.
	end bool
	// alone runs only the reference. With both sides, a difference could end the run before the reference fails.
	alone bool
	// asTarget, together with alone, runs the reference in the role of the target, which the harness treats a little differently.
	asTarget bool
	// recorded compares the target with the answers in the case.
	recorded bool
	// sought, if not empty, is the key of the only difference that ends the run.
	sought string
}

// run runs a case on the sides that h selects, and returns the result with its named causes. Unless h.recorded is set, the expected answers in the
// case are ignored.
func (t *Triage) run(ctx context.Context, c *scenario.Case, h runOptions) (*verdict.Result, []named) {
	ctx, end := effort.Begin(ctx)
	defer end()
	t.mu.Lock()
	t.runs++
	t.mu.Unlock()
	cfg := runner.Config{
		Oracle: t.opts.Oracle, Target: t.opts.Target, Probed: t.opts.Probed, Seed: h.seed, Mode: mode, Explore: !h.recorded, SkipEnd: !h.end,
	}
	if h.sought != "" {
		cfg.Causes = onlyCause(h.sought)
	}
	switch {
	case h.asTarget:
		cfg.Oracle, cfg.Target, cfg.Probed = nil, cfg.Oracle, nil
		if p := t.ofBuilds(); p != nil {
			cfg.Probed = &runner.Probed{Server: p.Reference.Server, Hook: p.Hook}
		} else if p := t.opts.Probed; p != nil && t.opts.Oracle.Identity().Product == t.opts.Target.Identity().Product {
			cfg.Probed = &runner.Probed{Server: p.Server}
		}
	case h.recorded:
		cfg.Oracle = nil
	case h.alone:
		cfg.Target, cfg.Probed = nil, t.ofBuilds()
	}
	res := runner.Run(ctx, c, cfg)
	if ctx.Err() != nil {
		return res, nil // an interrupted run proves nothing
	}
	return res, name(t.opts.Baseline, c, res)
}

// onlyCause returns a function that accepts every difference except the one with the given key, so that a replay reaches that difference. The campaign
// that found it may have had a baseline for the others, and another build may differ elsewhere.
func onlyCause(key string) func(*scenario.Case, *verdict.Result, *verdict.Step) []verdict.Cause {
	return func(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause {
		parts := cause.Parts(c, res, step)
		for i, p := range parts {
			if p.Kind == string(causekey.Divergence) && !isCause(p, key) {
				parts[i].Known = "not the finding"
			}
		}
		return parts
	}
}

// isCause reports whether a part of a difference matches key, ignoring the triggers of both.
func isCause(p verdict.Cause, key string) bool {
	core := func(key string) causekey.Key {
		parsed := causekey.Parse(cause.Stable(key))
		parsed.After = ""
		return parsed
	}
	return core(p.Key) == core(key) || core(p.General) == core(key)
}

// ofBuilds returns the features that the probe has found ([Options].Probed) if it has probed the reference too, and otherwise nil.
func (t *Triage) ofBuilds() *runner.Probed {
	if p := t.opts.Probed; p != nil && p.Reference != nil {
		return p
	}
	return nil
}

// prepare completes the header of a candidate's case, removes the expected answers other than the conditions of wait and hold steps, and reparses it
// to get line numbers.
func prepare(c Candidate, source string) (*scenario.Case, error) {
	out := c.Case.Clone()
	out.Path, out.Loose = "candidate"+scenario.Ext, true
	h := &out.Header
	if h.Scenario == "" {
		id := "E003"
		if len(verb.Puppets(c.Case)) > 0 {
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
	h.Class = cmp.Or(h.Class, contract.Adversarial)
	h.Source = cmp.Or(h.Source, source)
	h.Rules = nil
	if len(out.Comments) == 0 {
		out.Comments = []string{"A finding."}
	}
	for _, st := range out.Steps() {
		// The runner learns the topology from the steps that succeed, so those keep their expected answers. It needs them to build the same topology
		// in another way.
		succeeds := len(st.Expect) == 1 && (st.Expect[0] == "ok" || st.Expect[0] == "+OK")
		if !verb.HasCondition(st) && !succeeds {
			st.Expect = nil
		}
	}
	return reparse(out)
}

// reparse formats and parses a case.
func reparse(c *scenario.Case) (*scenario.Case, error) {
	out, err := verb.Validate(c)
	if err != nil {
		return nil, fmt.Errorf("triage: %w", err)
	}
	return out, nil
}

// renumbered maps the line numbers in a result from one case to another that has the same steps on different lines.
func renumbered(res *verdict.Result, from, to *scenario.Case) *verdict.Result {
	steps, moved := to.StepList(), map[int]int{}
	for _, st := range from.Steps() {
		if st.Line > 0 {
			moved[st.Line] = steps[len(moved)].Line
		}
	}
	out := *res
	out.Steps = slices.Clone(res.Steps)
	for i := range out.Steps {
		out.Steps[i].Line = moved[out.Steps[i].Line]
	}
	return &out
}

// cut returns c without the steps after the one that decided res. If the checks after the last step decided res, cut keeps all steps and sets end.
func cut(c *scenario.Case, res *verdict.Result) (out *scenario.Case, end bool) {
	last := res.Steps[len(res.Steps)-1].Line
	if last == 0 {
		return c, true
	}
	short := c.Clone()
	short.Keep(func(_ int, st *scenario.Step) bool { return st.Line <= last })
	out, err := reparse(short)
	if err != nil {
		return c, false // unreachable: a prefix of a case is valid
	}
	return out, false
}

// record fills the expected blocks with the reference's answers, as far as there are any.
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

// waits maps the text of a step to how long that step took. During a reduction many waits are never satisfied, so shorter timeouts save much time.
type waits map[string]time.Duration

// A step's timeout is waitFactor times what it took, and at least minWait.
const (
	minWait    = 1500 * time.Millisecond
	waitFactor = 3
)

func waitsOf(res *verdict.Result) waits {
	w := waits{}
	for i := range res.Steps {
		st := &res.Steps[i]
		for _, a := range []*verdict.Answer{st.Oracle, st.Target} {
			if a != nil && a.Fault == nil {
				w[st.Text] = max(w[st.Text], a.Duration)
			}
		}
	}
	return w
}

// limit shortens the within= of steps that were seen to need less.
func (w waits) limit(c *scenario.Case) *scenario.Case {
	out := c.Clone()
	for _, st := range out.Steps() {
		took, seen := w[st.Text()]
		value, ok := st.Option("within")
		if !seen || !ok {
			continue
		}
		text, _ := value.Literal()
		within, err := time.ParseDuration(text)
		if short := max(minWait, waitFactor*took).Round(time.Millisecond); err == nil && short < within {
			st.SetOption("within", short.String())
		}
	}
	return out
}

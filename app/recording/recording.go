// Package recording records a case from several runs on Redis. It finds the answers that vary between runs and works out what would make them stable. A
// single run is [runner.Record]. [Record] works on the text of one case, and a [Job] records many and writes their files.
package recording

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/oracle"
)

// Options say how a case is recorded.
type Options struct {
	Redis oracle.Driver
	Seed  uint64
	// Times is how many runs must agree. A case whose first run changes nothing is not repeated.
	Times int
	// Mask replaces the parts of an answer that vary with placeholders. The condition of a wait is never masked.
	Mask bool
}

// maskRounds limits how often placeholders are widened, because new runs can show more variation.
const maskRounds = 4

// Record returns src with Redis's answers. If they vary, the error is a [*VariesError].
func Record(ctx context.Context, path string, src []byte, opt Options) ([]byte, error) {
	out, _, err := runner.Record(ctx, path, src, opt.Redis, opt.Seed)
	if err != nil || opt.Times < 2 || bytes.Equal(out, src) {
		return out, err
	}
	written, err := scenario.Parse(path, src)
	if err != nil {
		return nil, err
	}
	for round := 1; ; round++ {
		c, err := scenario.Parse(path, out)
		if err != nil {
			return nil, err
		}
		varying, err := opt.compare(ctx, c, written)
		if err != nil || len(varying) == 0 {
			return out, err
		}
		if !opt.Mask || round > maskRounds || slices.ContainsFunc(varying, func(v variation) bool { return v.isCondition }) {
			varying[0].settled = opt.settle(ctx, c, varying[0].step, varying[0].query)
			return nil, &VariesError{path: path, varying: varying}
		}
		blocks := map[int][]string{}
		for _, v := range varying {
			blocks[v.step.Line] = mask.Generalize(v.answers)
		}
		if out, err = scenario.Rewrite(path, out, blocks); err != nil {
			return nil, err
		}
	}
}

// variation is a step whose answers differ between runs.
type variation struct {
	step        *scenario.Step // of the recorded case
	query       query
	line        int        // of the step in the user's file
	isCondition bool       // the user wrote its block as the condition of a wait
	answers     [][]string // one for each run
	settled     []string   // what every run answers a few seconds later; nil if they still differ
}

func (opt Options) config() runner.Config {
	return runner.Config{Oracle: opt.Redis, Seed: opt.Seed, VariesSeed: true, Mode: "strict", SkipEnd: true}
}

// compare repeats the recorded case c, and returns the steps that were not always answered as recorded. written is the case as the user wrote it. Some
// steps are started a little late, which exposes the answers that depend on timing.
func (opt Options) compare(ctx context.Context, c, written *scenario.Case) ([]variation, error) {
	recorded, original := c.StepList(), written.StepList()
	cfg := opt.config()
	cfg.Lag = min(200*time.Millisecond, 8*time.Second/time.Duration(len(recorded)))
	results := runner.Repeat(ctx, c, cfg, opt.Times-1)
	answers := map[int][][]string{} // by line, starting with the recorded one
	for _, r := range results {
		for _, st := range r.Steps {
			if st.Oracle == nil {
				continue
			}
			if f := st.Oracle.Fault; f != nil {
				line := 0
				if i := slices.IndexFunc(recorded, func(s *scenario.Step) bool { return s.Line == st.Line }); i >= 0 {
					line = original[i].Line
				}
				return nil, &scenario.Error{Path: c.Path, Line: line, Msg: fmt.Sprintf("in a repeated run: %s: %s", f.Subject(), f.Detail)}
			}
			if answers[st.Line] == nil {
				answers[st.Line] = [][]string{st.Want}
			}
			answers[st.Line] = append(answers[st.Line], st.Oracle.Lines)
		}
	}
	var varying []variation
	for i, r := range verb.Read(c) {
		if list := answers[r.Step.Line]; noise.Varies(list) {
			varying = append(varying, variation{
				step: r.Step, query: queryOf(r), line: original[i].Line, isCondition: verb.HasCondition(original[i]), answers: list,
			})
		}
	}
	return varying, nil
}

// settle returns the answer that every run gives to a step if it starts three seconds late, or nil if there is none. A query is
// repeated a second later, so that a countdown does not pass for a stable answer.
func (opt Options) settle(ctx context.Context, c *scenario.Case, step *scenario.Step, q query) []string {
	if q.node == "" {
		return nil
	}
	delay := func(d string) scenario.Step {
		return scenario.Step{Actor: "hold", Words: scenario.Words(q.node+"/delay", "for="+d), Input: []string{"PING"}}
	}
	late := c.Clone()
	late.Keep(func(_ int, s *scenario.Step) bool { return s.Line < step.Line })
	tail := []scenario.Step{delay("3s"), *step}
	if q.repeatable {
		tail = append(tail, delay("1100ms"), *step)
	}
	late.Sections = append(late.Sections, scenario.Section{Steps: tail})
	late.Header.Deadline = c.Deadline() + 5*time.Second
	var answers [][]string
	for _, r := range runner.Repeat(ctx, late, opt.config(), max(4, opt.Times-1)) {
		for _, st := range r.Steps {
			switch {
			case st.Oracle == nil || st.Oracle.Fault != nil:
				return nil
			case st.Line == step.Line:
				answers = append(answers, st.Oracle.Lines)
			}
		}
	}
	if len(answers) == 0 || noise.Varies(answers) {
		return nil
	}
	return answers[0]
}

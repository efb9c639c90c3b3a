package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/oracle"
)

// Record runs the case in src on a real server alone, and returns src with every expected block replaced by its answer. The server must be Redis
// 8.6, or the reference that the case's header names: nothing is ever recorded from the bundled node. A failure of the server, an unreached step
// and a wait that never gets its expected answer are errors.
func Record(ctx context.Context, path string, src []byte, redis oracle.Driver, seed uint64) ([]byte, *verdict.Result, error) {
	id := redis.Identity()
	c, err := scenario.Parse(path, src)
	if err != nil {
		return nil, nil, err
	}
	if err := CheckRecordable(c, id); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", path, err)
	}
	res := Run(ctx, c, Config{Oracle: redis, Seed: seed, Mode: "strict"})
	answers := map[int][]string{}
	for _, st := range res.Steps {
		if st.Oracle == nil {
			continue
		}
		if f := st.Oracle.Fault; f != nil {
			return nil, res, fmt.Errorf("%s:%d: %s: %s %s: %s", path, st.Line, st.Phase, f.Kind, f.Node, f.Detail)
		}
		if st.Line > 0 {
			answers[st.Line] = st.Oracle.Lines
		}
	}
	for _, st := range c.Steps() {
		if _, reached := answers[st.Line]; !reached && len(st.Conds) == 0 {
			return nil, res, fmt.Errorf("%s:%d: cannot record an answer, because the step was not reached: %s", path, st.Line, res.Cause)
		}
	}
	for _, st := range verb.Parse(c).Steps {
		switch answer, reached := answers[st.Step.Line]; {
		case reached && slices.Equal(answer, st.Step.Expect):
			delete(answers, st.Step.Line) // keep the block: rewriting it would outdate other servers' recorded answers
		case reached && verb.HasCondition(st.Step):
			return nil, res, fmt.Errorf("%s:%d: %s does not meet the condition of this %s step, so nothing was recorded: its answer %s; "+
				"correct the expected block, or delete it to record the answer",
				path, st.Step.Line, strings.ToUpper(id.Product[:1])+id.Product[1:], st.Step.Actor, judge.FirstDifference(st.Step.Expect, answer))
		}
	}
	out, err := scenario.Rewrite(path, src, answers)
	if err != nil || c.Header.Recorded == id.Short() {
		return out, res, err
	}
	out, err = scenario.SetRecorded(path, out, id.Short())
	return out, res, err
}

// CheckRecordable returns an error unless the expected blocks of a case may come from a server.
func CheckRecordable(c *scenario.Case, id oracle.Identity) error {
	switch ref := c.Header.Reference; {
	case id.How == oracle.Recorded || feature.IsBundled(id):
		return fmt.Errorf("cases are recorded from real servers, not from %s", id)
	case ref != "" && !HasBehaviorOf(c, id):
		return fmt.Errorf("its header names the reference %s, not %s; choose that server with --oracle", ref, id)
	case ref == "" && !id.SameSeries(oracle.RecordedRelease()):
		return fmt.Errorf("cases are recorded from %s %s, not from %s; if this one is about what only that server does, add \"reference: %s\" "+
			"to its header, and otherwise save the server's answers with --answers DIR", oracle.BaselineProduct, oracle.BaselineVersion, id, id.Product)
	}
	return nil
}

// HasBehaviorOf reports whether a server is the product that the case's header "reference" names, in that version or a later one. It is true for a
// case without that header.
func HasBehaviorOf(c *scenario.Case, id oracle.Identity) bool {
	product, version, _ := strings.Cut(c.Header.Reference, "-")
	return product == "" || product == id.Product && (version == "" || oracle.CompareVersions(id.Version, version) >= 0)
}

// RecordUpTo runs cases on two instances of cfg.Oracle, which is not the server that they were recorded from. For each case it calls done with the
// case's index, the answers by line, and the step at which the answers end: the server may fail, lack what the rest needs, or disagree with itself. A
// case that an earlier recording has marked as varying is tried again in full. RecordUpTo rejects the bundled node.
func RecordUpTo(ctx context.Context, cases []*scenario.Case, cfg Config, parallel int,
	done func(i int, answers map[int][]string, end panel.End),
) error {
	if id := cfg.Oracle.Identity(); id.How == oracle.Recorded || feature.IsBundled(id) {
		return fmt.Errorf("cannot record answers from %s; use a live server other than the bundled node", id)
	}
	cfg.Target, cfg.Mode, cfg.Again = cfg.Oracle, verdict.Strict, nil
	results := RunForRecording(ctx, cases, cfg, parallel)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	for i, r := range results {
		answers := map[int][]string{}
		end := EndOf(cases[i], r)
		for n, st := range cases[i].StepList() {
			at := slices.IndexFunc(r.Steps, func(s verdict.Step) bool { return s.Line == st.Line })
			if at >= 0 && end.Covers(n+1) {
				answers[st.Line] = r.Steps[at].Oracle.Lines
			}
		}
		done(i, answers, end)
	}
	return nil
}

// EndOf returns where the recording of a case must end: the first step for which the result has no answer that can be recorded, and why. It is zero
// if all answers can be recorded.
func EndOf(c *scenario.Case, r *verdict.Result) panel.End {
	steps := c.StepList()
	last, number := new(verdict.Step), 0
	if len(r.Steps) > 0 {
		last = &r.Steps[len(r.Steps)-1]
		number = 1 + slices.IndexFunc(steps, func(st *scenario.Step) bool { return st.Line == last.Line })
	}
	if len(r.Steps) > 0 && number == 0 {
		number = len(steps) + 1 // the case ended in the checks after its last step
	}
	if r.Verdict == verdict.Pass {
		return varyingRow(steps, r)
	}
	for _, a := range []*verdict.Answer{last.Oracle, last.Target} {
		if a != nil && a.Fault != nil && a.Fault.Kind != verdict.FaultHarness {
			return panel.End{Step: number, Kind: panel.Fails, Reason: RecordedFault(a.Fault)}
		}
	}
	switch {
	case r.Verdict != verdict.Skip, r.Unreached == outcome.Unstable && !r.Inconsistent:
		first := slices.IndexFunc(r.Steps, func(st verdict.Step) bool { return st.Verdict != verdict.Pass })
		if at := slices.IndexFunc(steps, func(st *scenario.Step) bool { return st.Line == r.Steps[first].Line }); at >= 0 {
			number = at + 1
		}
		return panel.End{Step: number, Kind: panel.Varies, Reason: panel.Inconsistent}
	case last.Verdict == verdict.Skip && last.Oracle != nil && !slices.Equal(last.Oracle.Lines, last.Target.Lines):
		return panel.End{Step: number, Kind: panel.Varies, Reason: "it " + r.Cause}
	case number == len(steps) && last.Verdict == verdict.Pass:
		return panel.End{} // the server lacks a command, which its recorded answers show
	}
	return panel.End{Step: number + 1, Kind: panel.Lacks, Reason: strings.TrimPrefix(r.Cause, "needs ")}
}

// varyingRow returns where the recording of a sheet must end: at the first row whose answer varies, among the rows that were added for a live
// server's own commands or directives. It is zero if there is none. Such a sheet passes, but that answer must not be recorded.
func varyingRow(steps []*scenario.Step, r *verdict.Result) panel.End {
	for n, st := range steps {
		if st.Added && slices.ContainsFunc(r.Steps, func(s verdict.Step) bool { return s.Line == st.Line && s.Outcome == outcome.Varies }) {
			return panel.End{Step: n + 1, Kind: panel.Varies, Reason: panel.Inconsistent}
		}
	}
	return panel.End{}
}

// RecordedFault returns the text with which a recording describes a server's failure. It leaves out a file's path at the end, which differs from run
// to run.
func RecordedFault(f *verdict.Fault) string {
	detail, _, _ := strings.Cut(f.Detail, "\n")
	detail, _, _ = strings.Cut(detail, ": open /")
	return f.Subject() + ": " + judge.Short(detail)
}

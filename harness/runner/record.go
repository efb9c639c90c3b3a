package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// referenceVersion is the server that cases are recorded from.
var referenceVersion = oracle.Identity{Product: oracle.BaselineProduct, Version: oracle.BaselineVersion}

// Record runs the case in src on real Redis alone, and returns src with every expected block replaced by Redis's answer. It rejects any
// other driver: nothing is ever recorded from the bundled node. A fault, an unreached step and an unmet condition are errors.
func Record(ctx context.Context, path string, src []byte, redis oracle.Driver, seed uint64) ([]byte, *verdict.Result, error) {
	id := redis.Identity()
	if !id.SameSeries(referenceVersion) || id.How == oracle.Recorded || isBundled(id) {
		return nil, nil, fmt.Errorf("%s: cases are recorded from %s, not from %s", path, referenceVersion.Short(), id)
	}
	c, err := scenario.Parse(path, src)
	if err != nil {
		return nil, nil, err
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
	for _, st := range readMasked(c) {
		switch answer, reached := answers[st.Step.Line]; {
		case reached && slices.Equal(answer, st.Step.Expect):
			delete(answers, st.Step.Line) // a new text with the same meaning would outdate the answer sets
		case reached && HasCondition(st.Step):
			return nil, res, fmt.Errorf("%s:%d: Redis does not meet the condition of this %s step, so nothing was recorded: its answer %s; "+
				"correct the expected block, or delete it to record the answer",
				path, st.Step.Line, st.Step.Actor, firstDifference(st.Step.Expect, answer))
		}
	}
	out, err := scenario.Rewrite(path, src, answers)
	if err != nil || c.Header.Recorded == id.Short() {
		return out, res, err
	}
	out, err = scenario.SetRecorded(path, out, id.Short())
	return out, res, err
}

// HasCondition reports whether a step polls for an expected block that it has. Recording does not replace such a block.
func HasCondition(s *scenario.Step) bool {
	return (s.Conditional() || s.Actor == verbAgree.Name) && s.Expect != nil
}

// RecordAnswers runs cases on two instances of a server other than the one they were recorded from. For each case it calls done with the
// case's index and either its answers by line or the reason why it has none: the server failed, or the two instances disagreed. It rejects
// the bundled node.
func RecordAnswers(ctx context.Context, cases []*scenario.Case, server oracle.Driver, seed uint64, parallel int,
	done func(i int, answers map[int][]string, without string),
) error {
	if id := server.Identity(); id.How == oracle.Recorded || isBundled(id) {
		return fmt.Errorf("cannot record answers from %s; use a live server other than the bundled node", id)
	}
	results := RunAll(ctx, cases, Config{Oracle: server, Target: server, Seed: seed, Mode: "strict", Again: &suite.Retry{Plays: 2}},
		parallel, Events{})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	for i, r := range results {
		answers, without := answersOf(r)
		done(i, answers, without)
	}
	return nil
}

// Witness is the old name of [RecordAnswers].
//
// Deprecated: Use RecordAnswers.
func Witness(ctx context.Context, cases []*scenario.Case, server oracle.Driver, seed uint64, parallel int,
	done func(i int, answers map[int][]string, without string),
) error {
	return RecordAnswers(ctx, cases, server, seed, parallel, done)
}

// isBundled reports whether a server is the bundled node, however it was started. INFO identifies it.
func isBundled(id oracle.Identity) bool {
	const name = "slotnode"
	return id.How == oracle.Bundled || id.Product == name || id.BuildID == name
}

func answersOf(r *verdict.Result) (answers map[int][]string, without string) {
	switch r.Verdict {
	case verdict.Pass:
	case verdict.Skip:
		if strings.HasSuffix(r.Cause, inconsistent) { // found by an earlier recording; one run that happens to agree does not refute it
			return nil, inconsistent
		}
		return nil, "it " + r.Cause
	case verdict.OracleFault:
		_, fault, _ := strings.Cut(r.Cause, "oracle: ")
		return nil, fault
	default:
		return nil, inconsistent
	}
	answers = map[int][]string{}
	for _, st := range r.Steps {
		if st.Line > 0 && st.Oracle != nil {
			answers[st.Line] = st.Oracle.Lines
		}
	}
	return answers, ""
}

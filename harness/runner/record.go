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

// baseline is the server that cases are recorded from.
var baseline = oracle.Identity{Product: oracle.BaselineProduct, Version: oracle.BaselineVersion}

// Record plays the case in src on real Redis alone and returns src with every
// expected block replaced by the answer it gave. It refuses a driver that is not
// real Redis: nothing is ever recorded from our own node. An answer that came with
// a fault is an error, and so is a step that was not reached or a condition that was not met.
func Record(ctx context.Context, path string, src []byte, redis oracle.Driver, seed uint64) ([]byte, *verdict.Result, error) {
	id := redis.Identity()
	if !id.SameSeries(baseline) || id.How == oracle.Recorded || ownNode(id) {
		return nil, nil, fmt.Errorf("%s: cases are recorded from %s, not from %s", path, baseline.Short(), id)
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
			return nil, res, fmt.Errorf("%s:%d: the step was not reached: %s", path, st.Line, res.Cause)
		}
	}
	for _, st := range readMasked(c) {
		switch answer, reached := answers[st.Step.Line]; {
		case reached && slices.Equal(answer, st.Step.Expect):
			delete(answers, st.Step.Line) // a new text with the same meaning would outdate witness sets
		case reached && HasCondition(st.Step):
			return nil, res, fmt.Errorf("%s:%d: Redis does not meet the condition of this %s: it %s; correct the expected block, "+
				"or delete it to record the answer", path, st.Step.Line, st.Step.Actor, firstDifference(st.Step.Expect, answer))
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

// Witness plays cases on two instances of a server that is not the one they were recorded from. It gives each case's number and
// answers, by line, to done; or why it has none: the server failed, or the two did not agree. It refuses our own node.
func Witness(ctx context.Context, cases []*scenario.Case, server oracle.Driver, seed uint64, parallel int, done func(i int, answers map[int][]string, without string)) error {
	if id := server.Identity(); id.How == oracle.Recorded || ownNode(id) {
		return fmt.Errorf("nothing is recorded from %s", id)
	}
	results := RunAll(ctx, cases, Config{Oracle: server, Target: server, Seed: seed, Mode: "strict", Again: &suite.Again{Plays: 2}}, parallel, Events{})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	for i, r := range results {
		answers, without := answersOf(r)
		done(i, answers, without)
	}
	return nil
}

// ownNode reports whether a server is the bundled node, however it was started: it says so in INFO.
func ownNode(id oracle.Identity) bool {
	const name = "slotnode"
	return id.How == oracle.Bundled || id.Product == name || id.BuildID == name
}

func answersOf(r *verdict.Result) (answers map[int][]string, without string) {
	switch r.Verdict {
	case verdict.Pass:
	case verdict.Skip:
		if strings.HasSuffix(r.Cause, inconsistent) { // an earlier recording found that, and one that agrees by chance does not refute it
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

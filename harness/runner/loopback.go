package runner

import (
	"context"
	"fmt"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// StaysLocal returns an error for the first step of a case that would give a server an address or a path that the loopback guard
// forbids. It looks at one step at a time, so it misses an address that is split between a truncated packet and the next one. The puppet
// refuses such an address when it sends those packets.
func StaysLocal(c *scenario.Case, g loopback.Guard) error {
	st, err := verb.FirstForbidden(verb.Parse(c), g)
	if err != nil {
		return fmt.Errorf("%s:%d: %w", c.Path, st.Line, err)
	}
	return nil
}

// refused returns the result of a case that [StaysLocal] rejects, or nil if the case may run.
func refused(ctx context.Context, p prepared, cfg attempt) *verdict.Result {
	st, err := verb.FirstForbidden(p.c, loopback.In(ctx))
	if err == nil {
		return nil
	}
	r := newRun(p, cfg)
	step := &verdict.Step{Line: st.Line, Text: st.Text(), Want: st.Expect}
	fault := &verdict.Answer{Fault: &verdict.Fault{Kind: verdict.FaultHarness, Detail: err.Error()}}
	if step.Oracle = fault; r.cfg.Oracle == nil {
		step.Oracle, step.Target = nil, fault
	}
	r.judge.Check(step)
	r.res.Steps = append(r.res.Steps, *step)
	return r.finish()
}

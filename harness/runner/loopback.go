package runner

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/runenv"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/confine"
)

// StaysLocal returns an error for the first step of a case that would give a server an address, a port or a path that the loopback guard
// forbids. It looks at one step at a time, so it misses an address that is split between a truncated packet and the next one. The puppet
// refuses such an address when it sends those packets.
func StaysLocal(c *scenario.Case, g loopback.Guard) error {
	st, err := verb.FirstForbidden(verb.Parse(c), g)
	if err != nil {
		return fmt.Errorf("%s:%d: %w", c.Path, st.Line, err)
	}
	return nil
}

// Confine returns the context in which to open the servers for some cases, which confines them if a case comes from a file. ports are the literal
// ports in such cases, except for the dead ones. A confined server may dial those of all cases while no other program listens on them.
func Confine(ctx context.Context, list []*scenario.Case) (_ context.Context, ports []uint16) {
	if slices.ContainsFunc(list, func(c *scenario.Case) bool { return c.Loose }) {
		ctx = confine.FromFile(ctx)
	}
	if !runenv.Of(ctx).Confinement.FromFile {
		return ctx, nil
	}
	all := map[uint16]bool{}
	for _, c := range list {
		collect := func(port uint16) bool {
			all[port] = true
			if c.Loose && !oracle.IsDeadPort(port) {
				ports = append(ports, port)
			}
			return false
		}
		_ = StaysLocal(c, loopback.In(ctx).Refusing(collect)) // a case that is refused needs no ports
	}
	return confine.AllowVacant(ctx, slices.Sorted(maps.Keys(all))...), ports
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

package swarm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// quiet is a trace with at most one operation, and no load. It shows whether a cluster forms, or whether an ability can be used.
type quiet struct {
	trace *trace.Trace
	// ability is empty if the trace has no operation.
	ability drive.Ability
	result  *drive.Result
	err     error
}

// decider returns the build on which quiet traces run. With two builds it is the reference, so that the target cannot narrow a campaign.
func (e *Engine) decider() (*drive.Server, runner) {
	if e.referenceKind() == refkind.OtherBuild {
		return e.opts.Reference, e.reference
	}
	return e.opts.Target, e.target
}

// quietWith returns a quiet trace that ends with some steps. A trace for the target writes no data, so that an error can only be a refusal.
func (e *Engine) quietWith(a drive.Ability, setup trace.Setup, steps ...trace.Step) *quiet {
	if e.referenceKind() == refkind.OtherBuild {
		write := trace.Step{Node: trace.Master, Conn: "c1", Verb: trace.Do, Args: []string{"INCR", trace.Counter}}
		steps = slices.Insert(steps, 0, write)
	}
	return &quiet{trace: &trace.Trace{Setup: setup, Steps: steps}, ability: a}
}

func (e *Engine) quietCheck(operation string, setup trace.Setup) *quiet {
	return e.quietWith(drive.After(operation, setup.AppendOnly()), setup, trace.Step{Verb: trace.Check, Args: []string{operation}})
}

// quietOperations returns a trace for each operation that episodes on some shapes would have.
func (e *Engine) quietOperations(offer *draw.Offer, shapes [][]trace.Role) (all []*quiet) {
	on := func(nodes ...trace.Role) trace.Setup { return trace.Setup{Nodes: nodes, Start: offer.Usual()} }
	small, large := draw.UsualShapes(shapes)
	for _, operation := range draw.Checks(offer.Target, slices.Contains(large, trace.Other)) {
		if operation == trace.AfterHandover || operation == trace.AfterMigration {
			all = append(all, e.quietCheck(operation, on(trace.Master, trace.Other)))
			continue
		}
		all = append(all, e.quietCheck(operation, on(trace.Master)))
		for _, start := range offer.Starts {
			if setup := (trace.Setup{Nodes: trace.Shapes[0], Start: start}); setup.AppendOnly() {
				all = append(all, e.quietCheck(operation, setup))
			}
		}
	}
	if !offer.Target.Managed() {
		return all
	}
	if slices.Contains(small, trace.Replica) {
		all = append(all, e.quietWith(drive.Promotion, on(small...), trace.Step{Node: trace.Replica, Verb: trace.Promote}))
	}
	kill, restart := trace.Step{Node: trace.Master, Verb: trace.Kill}, trace.Step{Node: trace.Master, Verb: trace.Restart}
	return append(all, e.quietWith(drive.Return, on(trace.Master), kill, restart))
}

// probeReload is for a saved trace. Only a probe can distinguish a refused DEBUG RELOAD from one that fails.
func (e *Engine) probeReload(ctx context.Context, t *trace.Trace) {
	if slices.ContainsFunc(t.Steps, func(s trace.Step) bool { return s.Verb == trace.Check && s.Args[0] == trace.AfterReload }) {
		e.runQuiet(ctx, e.quietCheck(trace.AfterReload, trace.Setup{Nodes: trace.Shapes[0], Start: t.Start}))
	}
}

// tooSlow is why a quiet trace has no result. It takes half a minute to see that a replica never synchronizes, which a short campaign lacks.
const tooSlow = "a quiet cluster of the reference was not ready in time; a longer --max-time waits for it"

// runQuiet runs quiet traces, and disables on both builds the abilities that did not pass.
func (e *Engine) runQuiet(ctx context.Context, all ...*quiet) {
	_, pool := e.decider()
	var wg sync.WaitGroup
	limited, cancel := e.env.Turn.ForOptionalProbes(ctx)
	defer cancel()
	for _, q := range all {
		own := ctx
		if e.referenceKind() == refkind.OtherBuild && len(q.trace.Nodes) > 1 { // only the reference may narrow a campaign, and never to nothing
			own = limited
		}
		wg.Go(func() {
			q.result, q.err = e.run(own, pool, q.trace, drive.Options{})
			if q.err != nil && own.Err() != nil {
				q.result.Refusal = tooSlow
			}
		})
	}
	wg.Wait()
	unable := map[drive.Ability]string{}
	for _, q := range all { // those without an operation come first
		if q.ability != "" && q.result.Refusal != "" {
			unable[q.ability] = q.result.Refusal
			continue
		}
		for _, v := range q.result.Violations {
			if e.referenceKind() == refkind.OtherBuild && q.rulesOut(v) && unable[drive.ToCheck(v.Check)] == "" {
				unable[cmp.Or(q.ability, drive.ToCheck(v.Check))] = "a quiet cluster of the reference fails the check " + string(v.Check)
			}
		}
	}
	for _, a := range slices.Sorted(maps.Keys(unable)) {
		e.LeftOut = append(e.LeftOut, fmt.Sprintf("%s: %.200s", a, unable[a]))
	}
	e.opts.Target.Unable = unable
	if e.opts.Reference != nil {
		e.opts.Reference.Unable = unable
	}
}

// rulesOut reports whether a violation shows that an operation or a check cannot be used. The checks that a cluster runs and converges are never
// disabled.
func (q *quiet) rulesOut(v *record.Violation) bool {
	fatal := v.Fatal() || v.Check == record.Converges
	return v.Check != record.Logged && (q.ability != "" || !fatal)
}

// unformed says why the trace's cluster did not form, or returns nil.
func (q *quiet) unformed() error {
	if v := q.result.Of(record.Converges); v != nil {
		return errors.New(v.Cause)
	} else if q.result.Refusal != "" {
		return errors.New(q.result.Refusal)
	}
	return q.err
}

package packets

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/internal/vectors"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// sweep sends the target one packet for each reject rule, so that a campaign reaches every rule with its first packets whatever its seed.
// Each packet comes from a stranger on a new link. If the target fails, the sweep continues on a new server, and failures has the outcome.
func (e *Engine) sweep(ctx context.Context) (r result, failures []*outcome) {
	r = result{ran: true, held: map[string]uint64{}, tokens: map[string]bool{}}
	l, model := Link{actorU, Out}, newScheduler(nil)
	model.dial(l)
	var steps []step
	for _, frame := range vectors.OnePerRule() {
		if hold := model.held(e.quirks, l, frame); hold != "" {
			r.held["quirk:"+hold]++
			continue
		}
		steps = append(steps, step{do: DoDial, link: l}, step{do: DoSend, link: l, frame: frame})
	}
	for len(steps) > 0 {
		out, err := e.solos[0].run(ctx, trial{steps: steps})
		r.packets += out.packets
		r.segments += out.windows
		out.reached.into(r.tokens)
		if out.kind == "" {
			if ctx.Err() == nil {
				r.err = err
			}
			break
		}
		failures = append(failures, out)
		if out.packets == 0 {
			break // the server fails without any input
		}
		steps = steps[2*out.packets:]
	}
	return r, failures
}

// reportSweep returns the findings of a sweep, without those that the case of a known Redis bug has shown already.
func (e *Engine) reportSweep(ctx context.Context, failures []*outcome) (results []result) {
	for _, out := range failures {
		if !e.avoid[lastRule(out.steps).String()] {
			results = append(results, result{ran: true, restarts: 1, candidate: e.solos[0].candidate(ctx, out, 0, &e.seen, e.quirks)})
		}
	}
	return results
}

// lastRule returns the rule that applies to the last packet of the steps.
func lastRule(steps []step) bus.Rule {
	for _, st := range slices.Backward(steps) {
		if st.do == DoSend {
			return bus.Check(st.frame).Rule
		}
	}
	return bus.RuleNone
}

package bus

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
)

// sweep sends the target one packet for each reject rule, so that a campaign reaches every rule with its first packets whatever its seed.
// Each packet comes from a stranger on a new link. If the target fails, the sweep continues on a new server, and failures has the outcome.
func (e *Engine) sweep(ctx context.Context) (r result, failures []*outcome) {
	steps, held := busgen.Sweep(e.gaps.Dialect, e.quirks)
	r = result{Held: held, tokens: map[string]bool{}}
	for len(steps) > 0 {
		out, err := e.solos[0].run(ctx, soloInput{steps: steps, drain: true})
		r.Packets += out.packets
		r.Windows += out.windows
		out.reached.Into(r.tokens)
		if out.Check == "" {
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

// reportSweep submits the failures of a sweep, without those that the case of a known Redis bug has shown already.
func (e *Engine) reportSweep(ctx context.Context, b *batch, failures []*outcome) (r result) {
	for _, out := range failures {
		if _, rule := lastPacket(e.gaps.Dialect, out.steps); !e.steer.detour().Rules[rule.String()] {
			r.Restarts++
			e.submit(ctx, b, &result{failure: out}, func() {})
		}
	}
	return r
}

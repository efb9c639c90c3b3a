package swarm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/drive"
)

// Replays is how often a saved trace is run before it counts as passing.
const Replays = 24

// Reduce makes [Options].Trace smaller. It returns the text of the new file, and a report for the user. saved is the text of the old
// file: if that begins with a violation, as a finding's does, the trace is reduced for that one.
func (e *Engine) Reduce(ctx context.Context, saved string) (text []byte, report string, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	in := &inquiry{Engine: e, ctx: ctx, episode: ctx}
	defer in.wait.Wait()
	defer cancel()
	first, err := in.sight(saved)
	if err != nil {
		return nil, "", err
	}
	e.register.Sight(first.Signature()) // or a crash would get a second investigation
	f := &finding{Engine: e, original: first.Trace, proof: proof{sighting: first}}
	if in.minimize(f); f.reduction == "" {
		return nil, "", errors.Join(ctx.Err(), fmt.Errorf("no smaller trace fails reliably with %q; try a longer --max-time", first.Violation.Cause))
	}
	return f.traceText(), fmt.Sprintf("reduced %s\n%s\n%s", f.reduction, f.Cause().Title, f.rate()), nil
}

// sight runs the trace until it shows the violation that saved begins with, or else returns the last other one.
func (in *inquiry) sight(saved string) (other sighting, _ error) {
	for range Replays {
		res, err := in.target.Run(in.ctx, in.opts.Trace, drive.Options{Fresh: in.findsLeaks || hasHistory(in.opts.Trace)})
		if err != nil {
			return other, err
		}
		if at := slices.IndexFunc(res.Violations, func(v *drive.Violation) bool {
			return !strings.HasPrefix(saved, "#") || strings.HasPrefix(saved, "# "+v.Cause+":")
		}); at >= 0 {
			return sighting{res, res.Violations[at]}, nil
		} else if res.Violations != nil {
			other = sighting{res, res.Violations[0]}
		}
	}
	if other.Violation == nil {
		return other, fmt.Errorf("the target passes this trace in %d runs, so there is nothing to reduce", Replays)
	}
	return other, nil
}

package running

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	internalparallel "github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/oracle"
)

// crashStepsBudget is the time for reducing all crashes of a run. One reduction may take half of it.
const crashStepsBudget = 45 * time.Second

// atOnce is how many cases are tried at the same time. That can be more than the number of CPUs, because a case mostly waits.
const atOnce = 8

// findCrashSteps returns the reduced steps of each crash that counts against the target, by the crash's cause. sides has the two builds and their features. The
// steps are "" for a crash that does not repeat.
func findCrashSteps(ctx context.Context, sides runner.Config, results []*verdict.Result) map[string]string {
	found := map[string]string{}
	for _, res := range results {
		for _, v := range res.Causes {
			if _, tried := found[v.Key]; !tried && v.Kind == causekey.TargetCrash && v.Known == "" && v.Outcome == "" && ctx.Err() == nil {
				found[v.Key] = reduced(ctx, sides, res, v)
			}
		}
	}
	return found
}

func reduced(ctx context.Context, cfg runner.Config, res *verdict.Result, crash verdict.Cause) string {
	cfg.Seed, cfg.Mode, cfg.ReferenceKind, cfg.Causes = res.Seed, res.Mode, refkind.OtherBuild, cause.Parts
	shows := func(ctx context.Context, c *scenario.Case) bool {
		causes := runner.Run(ctx, c, cfg).Causes
		return ctx.Err() == nil && !slices.ContainsFunc(causes, func(v verdict.Cause) bool { return causekey.OfOracle(v.Kind) }) &&
			slices.ContainsFunc(causes, func(v verdict.Cause) bool { return place(v) == place(crash) })
	}
	opts := reduce.Options{Budget: crashStepsBudget / 2, Parallel: atOnce}
	for _, d := range []oracle.Driver{cfg.Oracle, cfg.Target} {
		if _, limited := d.(oracle.Limited); limited {
			opts.Parallel = 1
		}
	}
	for _, alike := range candidates(res, crash.Line) {
		first := firstThat(ctx, shows, alike, opts.Parallel)
		if first.Case == nil {
			continue
		}
		small, _ := reduce.Case(ctx, first.Case, opts, func(ctx context.Context, c *scenario.Case) bool {
			// If a smaller case takes much longer than the original, it is waiting for something that a removed set-up step provided.
			ctx, cancel := context.WithTimeout(ctx, first.took*3/2+time.Second)
			defer cancel()
			return shows(ctx, c)
		})
		var steps []string
		for _, st := range small.Steps() {
			steps = append(steps, st.Text())
		}
		return strings.Join(steps, "\n")
	}
	return ""
}

// hit is a case that has shown the crash.
type hit struct {
	*scenario.Case
	took time.Duration
}

// firstThat returns the first case that shows the crash, or the zero value.
func firstThat(ctx context.Context, shows reduce.Shows, list []*scenario.Case, parallel int) hit {
	for batch := range slices.Chunk(list, parallel) {
		hits := internalparallel.Repeat(ctx, len(batch), parallel, func(i int) hit {
			began := time.Now()
			if !shows(ctx, batch[i]) {
				return hit{}
			}
			return hit{batch[i], time.Since(began)}
		})
		if first := cmp.Or(hits...); first.Case != nil {
			return first
		}
	}
	return hit{}
}

// place returns the key of a crash's cause without the part that names the preceding input, because a reduction may change that input.
func place(v verdict.Cause) causekey.Key {
	k := causekey.Parse(v.Key)
	k.After = ""
	return k
}

// candidates returns the cases from which a reduction may start, in groups of similar size, the smallest first. Many crashes need only one call of a
// sheet's row, or only the last step and the nodes. Trying those first saves time: a reduction of the complete case would wait for a timeout whenever it
// removes a step that the set-up needs.
func candidates(res *verdict.Result, line int) (out [][]*scenario.Case) {
	add := func(alike ...*scenario.Case) {
		var valid []*scenario.Case
		for _, given := range alike {
			if c, err := scenario.Parse("crash"+scenario.Ext, scenario.Format(given)); err == nil {
				c.Loose = true
				if c, err = verb.Validate(c); err == nil {
					valid = append(valid, c)
				}
			}
		}
		out = append(out, valid)
	}
	for _, s := range res.Singles {
		if single, err := scenario.Parse(s.Name, s.Text); err == nil && s.Line == line {
			add(matrix.AsCommands(single, s.Name)...)
			add(single)
		}
	}
	whole, err := scenario.Parse("crash"+scenario.Ext, res.CaseText)
	if err != nil {
		return out
	}
	if at := slices.IndexFunc(res.Steps, func(st verdict.Step) bool { return st.Line == line }); line > 0 && at >= 0 {
		// The case may have other lines in its canonical form, so the step is found by its text.
		last := 0
		for _, st := range slices.Backward(whole.StepList()) {
			if st.Text() == res.Steps[at].Text && (last == 0 || st.Line >= line) {
				last = st.Line
			}
		}
		for _, alone := range []bool{true, false} {
			c := whole.Clone()
			c.Keep(func(_ int, st *scenario.Step) bool {
				return st.Line == last || st.Line < last && (!alone || st.Actor == "node")
			})
			add(c)
		}
	}
	add(whole)
	return out
}

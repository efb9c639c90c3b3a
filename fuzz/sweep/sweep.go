// Package sweep is the engine of `slotdiff fuzz sweep`. It runs the recorded cases under drawn settings, because many bugs need two
// features at once. For two builds it also runs sheets under combinations of directives. Package caserun runs the episodes.
//
// Invariant: a campaign visits every case before it repeats one.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package sweep

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/caseedit"
	"github.com/slotdiff/slotdiff/fuzz/internal/caserun"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/internal/base/parallel"
	"github.com/slotdiff/slotdiff/internal/harness/register"
	"github.com/slotdiff/slotdiff/oracle"
)

// Engine implements [campaign.Overlapping].
type Engine struct {
	episodes
	run   *caserun.Engine
	env   campaign.Env
	cases []*scenario.Case
	// settings are those with which both sides start.
	settings []setting
}

type episodes = caserun.Episodes

// batch is how many cases an episode has.
const batch = 32

// triesPerVariant bounds the attempts to draw settings that apply to a case.
const triesPerVariant = 20

// New returns an engine, and the settings that it leaves out because a side does not start with them.
func New(ctx context.Context, env campaign.Env) (e *Engine, refused []string, err error) {
	run := caserun.New(env, "sweep")
	e = &Engine{episodes: run, run: run, env: env}
	for _, c := range env.Corpus {
		if sweepable(c) && e.run.Runs(c) && e.run.AsWritten(c) {
			e.cases = append(e.cases, c)
		}
	}
	if len(e.cases) == 0 {
		return nil, nil, fmt.Errorf("fuzz sweep: %w", campaign.UnsuitedError("the target can run none of the cases as they are written; see slotdiff doctor"))
	}
	starts := parallel.Repeat(ctx, len(settings), min(4, run.Parallel()), func(i int) bool { return e.startsWith(ctx, settings[i]) })
	if ctx.Err() != nil {
		return nil, nil, ctx.Err()
	}
	for i, set := range settings {
		switch {
		case !starts[i]:
			refused = append(refused, set.directives)
		case !set.racy:
			e.settings = append(e.settings, set)
		}
	}
	e.run.Draw = e.chains
	return e, refused, nil
}

// sweepable reports whether a case compares two running sides, and can bear another setting.
func sweepable(c *scenario.Case) bool {
	if c.Header.TargetOnly || c.Header.OwnAnswers || c.Header.ProbeAtEnd || suite.Waits(c) > caseedit.MaxLongWait ||
		strings.HasPrefix(c.Name(), "life/") { // it is a variant already
		return false
	}
	for _, st := range runner.Read(c) {
		_, starts := st.Op.(*runner.StartNode)
		failsToStart := starts && !slices.Equal(st.Step.Expect, []string{"ok"})
		if failsToStart || st.Verb == nil || st.Verb.Name == "disk" || st.Verb.Name == "exits" {
			return false
		}
	}
	return true
}

// startsWith reports whether both sides start with the directives of a setting.
func (e *Engine) startsWith(ctx context.Context, set setting) bool {
	if set.directives == "" {
		return true
	}
	c := &scenario.Case{Path: "setting" + scenario.Ext, Loose: true, Sections: []scenario.Section{{}}}
	c.Sections[0].Steps = []scenario.Step{caseedit.Step("node a %s", strings.ReplaceAll(set.directives, nodeName, "a"))}
	res := runner.Run(ctx, c, runner.Config{Oracle: e.env.Oracle, Target: e.env.Target, Mode: runner.Strict, Explore: true, SkipEnd: true})
	ok := []string{"ok"}
	if len(res.Steps) == 0 || !slices.Equal(res.Steps[0].Oracle.Given(), ok) {
		return false
	}
	if slices.Equal(res.Steps[0].Target.Given(), ok) || res.TargetFailed() { // the sweep reports the failure
		return true
	}
	spec := oracle.NodeSpec{Name: "a"}
	for directive := range strings.FieldsSeq(strings.ReplaceAll(set.directives, nodeName, spec.Name)) {
		name, value, _ := strings.Cut(directive, "=")
		spec.Directives = append(spec.Directives, [2]string{name, value})
	}
	return e.env.OnlyNew && register.TryStart(ctx, e.env.Target, spec) == nil // between two builds, a refusal is a finding
}

// chains returns the variants of an episode. The episodes of a campaign go through all cases, in an order that its seed decides.
func (e *Engine) chains(ep campaign.Episode) (out []*caserun.Chain) {
	order := rand.New(rand.NewPCG(ep.CampaignSeed, 0x7377656570)).Perm(len(e.cases))
	r := rand.New(rand.NewPCG(ep.Seed, 0x7377656570))
	for i := range uint64(batch) {
		c := e.cases[order[(ep.Index*batch+i)%uint64(len(order))]]
		for range triesPerVariant {
			if v := e.vary(r, c); v != nil {
				out = append(out, &caserun.Chain{Mutants: []*scenario.Case{v}})
				break
			}
		}
	}
	return out
}

// vary returns a case under drawn settings, or nil if none applies or the target cannot run the result.
func (e *Engine) vary(r *rand.Rand, c *scenario.Case) *scenario.Case {
	v := newVariant(r, c)
	var names []string
	for _, set := range e.settings {
		if r.IntN(set.oneIn) == 0 && v.apply(set) {
			names = append(names, cmp.Or(set.name, set.directives))
		}
	}
	if names == nil {
		return nil
	}
	v.finish(c, names)
	v.limitWaits()
	v.c.Header.Source = "slotdiff fuzz sweep"
	e.run.Omit(v.c)
	out, err := runner.Validate(v.c)
	switch {
	case err != nil || !e.run.Runs(out):
		return nil
	case v.paused:
		out = cmp.Or(caseedit.Fenced(out), out)
	}
	return e.run.WithSnapshot(out)
}

// Variant returns a case under the named settings of the sweep, without its answers. It is the same in every call.
func Variant(c *scenario.Case, names ...string) (*scenario.Case, error) {
	v := newVariant(rand.New(rand.NewPCG(0, 0)), c)
	for _, name := range names {
		if i := slices.IndexFunc(settings, func(s setting) bool { return s.name == name }); i < 0 || !v.apply(settings[i]) {
			return nil, fmt.Errorf("%s has no place for the setting %q", c.Name(), name)
		}
	}
	v.finish(c, names)
	return runner.Validate(v.c)
}

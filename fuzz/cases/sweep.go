package cases

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/internal/base/parallel"
	"github.com/slotdiff/slotdiff/internal/harness/register"
	"github.com/slotdiff/slotdiff/oracle"
)

// sweep draws the episodes of `slotdiff fuzz sweep`: the cases as they are written, under other settings.
type sweep struct {
	*Engine
	cases []*scenario.Case
}

// sweepBatch is how many cases an episode of the sweep has.
const sweepBatch = 32

// maxSweepWait caps each wait of the sweep, because a setting may keep its condition from coming true. Cases that need longer are left out.
const maxSweepWait = 10 * time.Second

// NewSweep returns the engine of the sweep, and the settings that it leaves out because a side does not start with them.
func NewSweep(ctx context.Context, env campaign.Env) (e *Engine, refused []string, err error) {
	e = newEngine(env, "sweep")
	s := &sweep{Engine: e}
	for _, c := range env.Corpus {
		if sweepable(c) && e.runs(c) && e.asWritten(c) {
			s.cases = append(s.cases, c)
		}
	}
	if len(s.cases) == 0 {
		return nil, nil, fmt.Errorf("fuzz sweep: %w", campaign.UnsuitedError("the target can run none of the cases as they are written; see slotdiff doctor"))
	}
	starts := parallel.Repeat(ctx, len(settings), min(4, cap(e.slots)), func(i int) bool { return e.startsWith(ctx, settings[i]) })
	if ctx.Err() != nil {
		return nil, nil, ctx.Err()
	}
	for i, set := range settings {
		switch {
		case !starts[i]:
			refused = append(refused, set.directives)
		case !set.racy:
			s.settings = append(s.settings, set)
		}
	}
	e.draw = s.chains
	return e, refused, nil
}

// sweepable reports whether a case compares two running sides, and can bear another setting.
func sweepable(c *scenario.Case) bool {
	if c.Header.TargetOnly || c.Header.OwnAnswers || c.Header.ProbeAtEnd || suite.Waits(c) > maxSweepWait ||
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
	c.Sections[0].Steps = []scenario.Step{step("node a %s", strings.ReplaceAll(set.directives, nodeName, "a"))}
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
func (s *sweep) chains(ep campaign.Episode) (out []*chain) {
	order := rand.New(rand.NewPCG(ep.CampaignSeed, 0x7377656570)).Perm(len(s.cases))
	r := rand.New(rand.NewPCG(ep.Seed, 0x7377656570))
	for i := range uint64(sweepBatch) {
		c := s.cases[order[(ep.Index*sweepBatch+i)%uint64(len(order))]]
		for range triesPerMutant {
			if v := s.vary(r, c); v != nil {
				out = append(out, &chain{mutants: []*scenario.Case{v}})
				break
			}
		}
	}
	return out
}

// vary returns a case under drawn settings, or nil if none applies or the target cannot run the result.
func (s *sweep) vary(r *rand.Rand, c *scenario.Case) *scenario.Case {
	v := newVariant(r, c)
	var names []string
	for _, set := range s.settings {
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
	s.omit(v.c)
	out, err := runner.Validate(v.c)
	switch {
	case err != nil || !s.runs(out):
		return nil
	case v.paused:
		out = cmp.Or(fenced(out), out)
	}
	return s.withSnapshot(out)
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

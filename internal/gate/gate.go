// Package gate runs cases under the rules that decide whether a server passes: baselines, modes and retries. The command line and
// harness/conformance both go through it, so they cannot disagree. Opening servers and reporting results are left to them.
package gate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/feature"
)

// DefaultRetries is how often a case that did not pass is retried, unless the user says otherwise.
const DefaultRetries = 3

// Both is the mode that runs every case in strict mode, then in hardened mode.
const Both = "both"

// Options are the user's rules.
type Options struct {
	// Baselines are files, or names of built-in lists.
	Baselines []string
	// Update accepts new differences, so that they can be written to the last of Baselines.
	Update bool
	// Mode is runner.Strict, runner.Hardened or Both. Empty means strict.
	Mode string
	// Retries is how often a case that did not pass is retried at most. Zero disables retries.
	Retries int
	// FailFlaky makes a flaky case count as its first result.
	FailFlaky bool
	// TopologyHook is the shell command that builds topologies for a target without Redis's CLUSTER commands. It may be empty.
	TopologyHook string
	// Without are features that count as missing, whatever the probe finds.
	Without feature.Set
}

// Gate applies one set of rules to one run.
type Gate struct {
	Baseline *baseline.Baseline
	opts     Options
}

// New reads the baselines. It starts nothing, so a mistake in them is reported at once.
func New(o Options) (*Gate, error) {
	b, err := baseline.Load(o.Baselines, o.Update)
	if err != nil {
		return nil, err
	}
	return &Gate{Baseline: b, opts: o}, nil
}

// CheckMode reports an error unless the target, in the syntax of --target, can run in the mode.
func CheckMode(mode, target string) error {
	switch mode {
	case runner.Strict:
		return nil
	case runner.Hardened, Both:
	default:
		return fmt.Errorf("want %s, %s or %s", runner.Strict, runner.Hardened, Both)
	}
	if target != sides.DefaultTarget && !strings.HasPrefix(target, "cmd:") {
		return errors.New("there is no such mode in Redis: the target must be bundled, or cmd:PROGRAM with a program that takes the directive `mode hardened`")
	}
	return nil
}

// Modes lists the modes in the order in which they run.
func (g *Gate) Modes() []string {
	switch g.opts.Mode {
	case "":
		return []string{runner.Strict}
	case Both:
		return []string{runner.Strict, runner.Hardened}
	}
	return []string{g.opts.Mode}
}

// Events report the progress of a run, one call at a time. Any may be nil.
type Events struct {
	// Started is called when a case begins, and again when it is retried.
	Started func(c *scenario.Case, mode string)
	// Pending receives a result that did not pass and does not count until its cause is confirmed.
	Pending func(c *scenario.Case, r *verdict.Result)
	// Finished receives the result that counts, once for each case and mode.
	Finished func(c *scenario.Case, r *verdict.Result)
	// Note receives a line for the user.
	Note func(line string)
}

// Run runs the cases in each mode and returns the results, mode after mode, in the order of the cases. A nil result means that the
// run was stopped first. Run sets the mode, the retries and the baseline in cfg; a cfg.Skip of the caller's applies after the
// baseline's. If parallel is zero, it picks a number for the machine.
func (g *Gate) Run(ctx context.Context, cases []*scenario.Case, cfg runner.Config, parallel int, ev Events) []*verdict.Result {
	if parallel == 0 {
		parallel = suite.DefaultParallel(cfg.Oracle)
	}
	cfg = g.Configure(cfg)
	events := runner.Events{Doubted: ev.Pending, Finished: ev.Finished}
	if ev.Started != nil {
		events.Started = func(c *scenario.Case) { ev.Started(c, cfg.Mode) }
	}
	var results []*verdict.Result
	for _, cfg.Mode = range g.Modes() {
		if slices.Contains(results, nil) { // the first mode was stopped
			results = append(results, make([]*verdict.Result, len(cases))...)
			continue
		}
		g.Baseline.Turn(cfg.Mode)
		results = append(results, runner.RunAll(ctx, cases, cfg, parallel, events)...)
		if note := g.Baseline.Confirm(ctx, cases, cfg, parallel); note != "" && ev.Note != nil {
			ev.Note(note)
		}
	}
	return results
}

// Configure applies the rules to cfg, for the first mode.
func (g *Gate) Configure(cfg runner.Config) runner.Config {
	b := g.Baseline
	b.Hold(cfg.Target.Identity(), g.Modes()[0])
	cfg.Mode = g.Modes()[0]
	skip := cfg.Skip
	cfg.Skip = func(c *scenario.Case) string {
		why := b.Skip(c.Name())
		if why == "" && skip != nil {
			return skip(c)
		}
		return why
	}
	cfg.Causes, cfg.Omit = b.Causes, b.Omit()
	if g.opts.Retries > 0 {
		cfg.Again = &suite.Again{Plays: g.opts.Retries, Cause: func(_ *scenario.Case, r *verdict.Result) string { return cause.Shown(r) }}
	}
	return cfg
}

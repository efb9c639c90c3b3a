// Package caserun serves the fuzzers that derive new cases from recorded ones: fuzz cases and fuzz sweep. The fuzzers choose the edits. This
// package makes them (edit*.go), holds back unsafe cases, runs the rest through package runner, and measures their coverage.
//
// Invariant: a derived case is compared with the live reference, never with the recording of the case that it came from. An edit starts no
// server and draws no random number, so the case depends only on its fuzzer's seed.
package caserun

import (
	"cmp"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Episodes is the part of an [Engine] that a campaign uses.
type Episodes interface {
	campaign.Engine
	campaign.Overlapping
	campaign.Total
	campaign.Underway
}

// Engine implements [Episodes]. Its exported fields must be set before the first episode.
type Engine struct {
	// Draw returns the cases of an episode.
	Draw func(campaign.Episode) []*Chain
	// Recorded returns the coverage tokens that the seed cases reach. If it is nil, no case is offered to the corpus.
	Recorded func() map[string]bool
	// Reference recognizes the inputs that trigger a known bug of the reference.
	Reference bugs.Detectors

	name   string
	env    campaign.Env
	probed *runner.Probed // nil if the target lacks nothing
	pair   *triage.Pair   // judges sheets

	admission *suite.Admission
	slots     chan struct{} // bounds the chains that run at once
	proven    runner.Proven

	commands, packets atomic.Int64 // compared in the episodes that have not ended
}

// New returns an engine for the named fuzzer.
func New(env campaign.Env, name string) *Engine {
	e := &Engine{
		name: name, env: env, probed: env.Probed(),
		admission: suite.NewAdmission(suite.Drivers{Oracle: env.Oracle, Target: env.Target}),
		slots:     make(chan struct{}, cmp.Or(env.Parallel, suite.DefaultParallel(env.Oracle))),
	}
	if env.Oracle != nil {
		e.Reference = bugs.Detect(env.Oracle.Identity())
		if env.SendsKnownBugs() {
			e.Reference = e.Reference.Naming()
		}
	}
	return e
}

// Parallel returns how many chains run at once.
func (e *Engine) Parallel() int { return cap(e.slots) }

// Name implements campaign.Engine.
func (e *Engine) Name() string { return e.name }

// Runs reports whether the target has every feature that a case needs.
func (e *Engine) Runs(c *scenario.Case) bool {
	return e.probed == nil || runner.DemandOf(c).Blocking(e.env.Server, e.probed.Hook != "", e.env.Target) == 0
}

// AsWritten reports whether the target can run a case's setup steps as written, so that they can be mutated too. It is always false for a
// target that starts with every slot and cannot give any away.
func (e *Engine) AsWritten(c *scenario.Case) bool {
	if e.probed == nil {
		return true
	}
	s := e.env.Server
	return !(s.StartsFull && s.Lacks.Has(feature.Admin)) && runner.DemandOf(c).AsWritten(s, e.probed.Hook != "", e.env.Target)
}

// Omit adds to a case's header the parts that must be omitted from every packet for this target.
func (e *Engine) Omit(c *scenario.Case) {
	if own, err := bus.ParseOmit(c.Header.Omit); err == nil { // otherwise the case fails validation
		c.Header.Omit = own.Join(e.env.Omit).String()
	}
}

// WithSnapshot returns a case that ends with a full snapshot, or the case as it is if the target cannot run that.
func (e *Engine) WithSnapshot(c *scenario.Case) *scenario.Case {
	if steps := c.StepList(); steps[len(steps)-1].Text() == "snapshot" {
		return c
	}
	longer := c.Clone()
	last := &longer.Sections[len(longer.Sections)-1]
	last.Steps = append(last.Steps, runner.FullSnapshotStep())
	longer.Header.Deadline = c.Deadline() + MaxWait
	if valid, err := verb.Validate(longer); err == nil && e.Runs(valid) {
		return valid
	}
	return c
}

package runner

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/target/topology"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/slot"
)

// SetUp is something that a case sets up before it can compare anything: its topology, or a node with certain directives.
type SetUp struct {
	// Kind is the same for the set-ups that a server can be expected to manage alike.
	Kind string
	// Cost is lower for a set-up that says more about its kind alone, and takes less time.
	Cost int

	c     *scenario.Case
	until int // the line of its last step
}

// SetUps returns what a case sets up on a server that it can run on.
func (d Demand) SetUps(p *Probed, driver oracle.Driver) (out []SetUp) {
	method, _ := d.plan.choose(p.Server, p.Hook != "", canStartPeers(driver))
	whole, traits, builds := SetUp{c: d.c}, map[string]bool{}, 0
	for _, st := range *d.steps {
		step := d.plan.steps[st]
		if method == asWritten && !step.setup {
			break // a later step may rest on those before it
		}
		if step.role == roleNone {
			continue
		}
		whole.until = st.Step.Line
		whole.Cost++
		if names := ownDirectives(st); names != nil {
			out = append(out, SetUp{Kind: "directives " + strings.Join(names, " "), Cost: whole.Cost, c: d.c, until: st.Step.Line})
			whole.Cost += len(*d.steps) // it could fail for them
		}
		if step.setup && (step.role == roleReady || step.role == roleAdmin && method != withHook) {
			traits[stepTrait(st)] = true
		}
		if step.changes() && method != asWritten && !step.more {
			traits[topologyTrait(step.after, builds > 0)] = true
			builds++
		}
	}
	if whole.until == 0 {
		return out
	}
	if method == asWritten {
		traits[fmt.Sprint(d.plan.asWritten, " ", d.plan.several)] = true
	}
	whole.Kind = fmt.Sprint("topology ", method, slices.Sorted(maps.Keys(traits)))
	return append(out, whole)
}

// ownDirectives returns the names of the directives that a step starts a node with and that cannot be left out.
func ownDirectives(st *Reading) (names []string) {
	if op, ok := st.Op.(*StartNode); ok {
		for _, d := range op.Directives {
			if !isTuning(d.Key, d.Value.String()) {
				names = append(names, d.Key)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// stepTrait names a step of the set-up: its command, and whether it waits for a cluster that is down.
func stepTrait(st *Reading) string {
	return fmt.Sprint(st.Op.(describer).describe(), slices.Contains(st.Step.Expect, "cluster_state:fail"))
}

// topologyTrait names what is special about a topology. rebuilt is set if the nodes had another one before.
func topologyTrait(t topology.Topology, rebuilt bool) string {
	var served slot.Set
	var replica, open, named bool
	for _, n := range t {
		served = served.Union(&n.Slots)
		replica, named = replica || n.Master != "", named || n.Hostname != ""
		open = open || len(n.Migrating)+len(n.Importing) > 0
	}
	return fmt.Sprint(rebuilt, len(t) > 1, served == slot.Full(), replica, open, named)
}

// Try builds the set-up on the target, and returns why that failed, or "". cfg needs only Target, Probed and Pace.
func (s SetUp) Try(ctx context.Context, cfg Config) (why string) {
	cfg.setUpUntil, cfg.SkipEnd, cfg.Mode = s.until, true, Strict
	// A broken invariant is a result of the case, and does not keep it from running.
	cfg.Causes = func(*scenario.Case, *verdict.Result, *verdict.Step) []verdict.Cause {
		return []verdict.Cause{{Known: "only the set-up is tried"}}
	}
	res := Run(ctx, s.c, cfg)
	if res.Verdict != verdict.Skip || len(res.Steps) == 0 { // a case that is skipped at once lacks something of ours
		return ""
	}
	last := &res.Steps[len(res.Steps)-1]
	if n := len(res.Causes); n > 0 && res.Causes[n-1].Kind == verdict.SetUp {
		return strings.TrimPrefix(res.Causes[n-1].Key, verdict.SetUp+": ")
	}
	if !res.NotRun {
		return res.Cause
	}
	return strings.ReplaceAll(last.Text, "\n", " ") + " " + firstDifference(last.Want, last.Target.Lines)
}

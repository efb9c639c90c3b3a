package runner

import (
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/internal/target/profile"
	"github.com/slotdiff/slotdiff/oracle"
)

// declaredFeatures returns the features that the header of a case lists among its needs.
func declaredFeatures(c *scenario.Case) (needs feature.Set) {
	for _, name := range c.Header.Needs {
		f, _ := feature.Parse(name) // the other names are capabilities of a driver
		needs |= f
	}
	return needs
}

// conditionalOnFeature reports whether a step runs only where the target has, or lacks, a feature.
func conditionalOnFeature(st *scenario.Step) bool {
	return slices.ContainsFunc(st.Conds, func(c scenario.Cond) bool {
		_, err := feature.Parse(c.Name)
		return err == nil
	})
}

// stepFeatures returns the features that a step needs, and those that it needs only if it runs as written.
func stepFeatures(st *Reading) (needs, asWritten feature.Set) {
	var commands [][]word
	var viewed *view
	switch op := st.Op.(type) {
	case *StartNode:
		return op.features()
	case *StartPuppet:
		return 0, feature.Bus
	case *Partition:
		return feature.Bus, 0 // the relay reads the packets
	case *Restart:
		if op.Other {
			return feature.Bus | feature.NodesConf, 0
		}
	case *FullSnapshot:
		return snapshotNeeds, 0
	case *Snapshot:
		viewed = &op.view
	case *Wait:
		commands, viewed = [][]word{op.Words}, op.view
	case *Agree:
		commands, viewed = [][]word{op.Words}, op.view
	case *Command:
		commands = [][]word{op.Words}
	case *Send:
		commands = op.Commands
	}
	switch {
	case viewed != nil && viewed.ofFile:
		return feature.NodesConf, 0
	case viewed != nil && viewed.name == "links":
		return 0, feature.Admin
	}
	if len(st.Step.Expect) > 0 && unknownToReference.MatchString(st.Step.Expect[0]) {
		return 0, 0 // the reference does not have it either
	}
	for _, words := range commands {
		words = append(slices.Clip(words), word{})
		needs |= feature.OfCommand(words[0].String(), words[1].String())
	}
	return needs &^ feature.Admin, needs & feature.Admin
}

var unknownToReference = regexp.MustCompile(`^-ERR unknown (sub)?command '`)

func (op *StartNode) features() (needs, asWritten feature.Set) {
	if op.FromOracle {
		needs |= feature.Bus
	}
	for _, d := range op.Directives {
		switch {
		case d.Key == "cluster-config-file":
			needs |= feature.NodesConf | feature.RedisConf
		case !isTuning(d.Key, d.Value.String()):
			needs |= feature.RedisConf
		}
	}
	if len(op.Lines) > 0 && !strings.HasPrefix(op.Lines[0], "file ") {
		asWritten = feature.NodesConf
	}
	return needs, asWritten
}

// isTuning reports whether a directive may be left out without changing what its case is about.
func isTuning(name, value string) bool {
	if name == "save" {
		return value == "" || value == `""`
	}
	return slices.ContainsFunc(feature.Tuning, func(d [2]string) bool { return d[0] == name })
}

// scenarioFeatures returns the features that a case needs although no step names them.
func scenarioFeatures(c *scenario.Case, m *model) feature.Set {
	switch {
	case inScenario(c, "E010", "E019", "E023"):
		return feature.Failover
	case inScenario(c, "E014"):
		return feature.Bus
	case inScenario(c, "E026") && m.hasReplica:
		return feature.Replication
	}
	return 0
}

// Demand is what a case requires of a server.
type Demand struct {
	// Profile is the one profile that the case belongs to: routing, server, migration, failover or bus.
	Profile string

	c     *scenario.Case
	steps *[]*Reading // a pointer, so that demands stay comparable
	plan  *plan
}

// DemandOf derives the demand of a case from its steps.
func DemandOf(c *scenario.Case) Demand {
	steps := Read(c)
	p := newPlan(c, steps)
	return Demand{p.profile(c, steps), c, &steps, p}
}

// Blocking returns the missing features that keep the case from running on a server, with or without a topology hook.
func (d Demand) Blocking(server feature.Server, hook bool, driver oracle.Driver) feature.Set {
	_, missing := d.plan.choose(server, hook, canStartPeers(driver))
	return missing
}

// AsWritten reports whether a server is set up by the steps of the case themselves, and not with real nodes in place of its puppets.
func (d Demand) AsWritten(server feature.Server, hook bool, driver oracle.Driver) bool {
	w, _ := d.plan.choose(server, hook, canStartPeers(driver))
	return w == asWritten
}

func (p *plan) profile(c *scenario.Case, steps []*Reading) string {
	needs := p.needs
	if !p.portable {
		needs |= p.asWritten
	}
	switch {
	case c.Header.TargetOnly:
		return profile.Unsafe
	case c.Header.OwnAnswers:
		return profile.Fixes
	case strings.HasPrefix(c.Name(), profile.Valkey+"/"):
		return profile.Valkey
	case strings.HasPrefix(c.Name(), profile.TLS+"/"):
		return profile.TLS
	case inScenario(c, "E011", "E025", "E030", "E031", "E032") || needs.Has(feature.AtomicMigration):
		return profile.Migration
	case inScenario(c, "E010", "E018", "E019", "E023") || inScenario(c, "E026") && needs.Has(feature.Replication):
		return profile.Failover
	case needs&(feature.Bus|feature.NodesConf) != 0:
		return profile.Bus
	case inScenario(c, "E006", "E026", "E027") || needs.Has(feature.Debug):
		return profile.Server
	case !inScenario(c, clientScenarios...) && c.Header.Scenario != "":
		return profile.Bus
	case p.oneFullNode && !slices.ContainsFunc(steps, p.concernsCluster):
		return profile.Server
	}
	return profile.Routing
}

var (
	asksCluster    = regexp.MustCompile(`(?i)\b(CLUSTER|ASKING|READONLY|READWRITE|SSUBSCRIBE|SPUBLISH)\b|^snapshot \S+ (nodes|info|slots|shards|state)`)
	answersCluster = regexp.MustCompile(`(?i)cross.?slot|cluster`)
)

// concernsCluster reports whether a step after the set-up would mean something else on a server without cluster mode.
func (p *plan) concernsCluster(st *Reading) bool {
	return !p.steps[st].setup &&
		(asksCluster.MatchString(st.Step.Text()) || slices.ContainsFunc(st.Step.Expect, answersCluster.MatchString))
}

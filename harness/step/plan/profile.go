package plan

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Profile returns the one profile that the case belongs to.
func (p *Plan) Profile() string {
	c, needs := p.c, p.Needs
	if !p.Portable {
		needs |= p.asWritten
	}
	switch {
	case c.Header.TargetOnly:
		return profile.Unsafe
	case profile.OfFolder(c.Name()) != "":
		return profile.OfFolder(c.Name())
	case c.Header.OwnAnswers:
		return profile.Fixes
	case p.topic.profile == profile.Migration || needs.Has(feature.AtomicMigration):
		return profile.Migration
	case p.topic.profile == profile.Failover || p.topic.replicates && needs.Has(feature.Replication):
		return profile.Failover
	case needs&(feature.Bus|feature.NodesConf) != 0:
		return profile.Bus
	case needs.Has(feature.Debug):
		return profile.Server
	case p.topic.profile != "":
		return p.topic.profile
	case p.oneFullNode && !slices.ContainsFunc(c.Steps, p.concernsCluster):
		return profile.Server
	}
	return profile.Routing
}

// answersCluster matches the replies that only a server in cluster mode gives.
var answersCluster = lazyre.New(`(?i)cross.?slot|cluster`)

// concernsCluster reports whether a step after the set-up would mean something else on a server without cluster mode.
func (p *Plan) concernsCluster(st *verb.Reading) bool {
	if p.steps[st].Setup {
		return false
	}
	return mentions(st, "CLUSTER", "ASKING", "READONLY", "READWRITE", "SSUBSCRIBE", "SPUBLISH") ||
		verb.Has[*verb.Snapshot](st) && views(st, verb.ViewNodes, verb.ViewInfo, verb.ViewSlots, verb.ViewShards, verb.ViewState, verb.ViewScan,
			verb.ViewMatches, verb.ViewOwners) ||
		slices.ContainsFunc(st.Step.Expect, answersCluster.MatchString)
}

package runner

import (
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/oracle"
)

// Demand is what a case requires of a server.
type Demand struct {
	// Profile is the one profile that the case belongs to: routing, server, migration, failover or bus.
	Profile string

	c    *scenario.Case
	plan *plan.Plan
}

// DemandOf derives the demand of a case from its steps.
func DemandOf(c *scenario.Case) Demand {
	p := plan.New(verb.Parse(c))
	return Demand{p.Profile(), c, p}
}

// Blocking returns the missing features that keep the case from running on a server, with or without a topology hook.
func (d Demand) Blocking(server feature.Server, hook bool, driver oracle.Driver) feature.Set {
	_, missing := d.plan.Choose(server, hook, canStartPeers(driver))
	return missing
}

// AsWritten reports whether a server is set up by the steps of the case themselves, and not with real nodes in place of its puppets.
func (d Demand) AsWritten(server feature.Server, hook bool, driver oracle.Driver) bool {
	w, _ := d.plan.Choose(server, hook, canStartPeers(driver))
	return w == plan.AsWritten
}

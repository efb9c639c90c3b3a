package cluster

import (
	"cmp"

	"github.com/slotdiff/slotdiff/fuzz/cluster/live"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// Options say what an engine runs.
type Options struct {
	// Plan says what schedules are drawn. Faults that a server does not support are left out.
	Plan plan.Options
	// Old is the server that rolling upgrades start from, or nil.
	Old oracle.Driver
	// Schedule, if not nil, is run in every episode, and is not reduced.
	Schedule *sim.Schedule
	// Workers is how many episodes run at once. Zero means as many as the processors can carry.
	Workers int
}

// SetFaults selects the kinds of fault: "all", "none", or a comma-separated list.
func (o *Options) SetFaults(names string) (err error) {
	o.Plan.Faults, err = plan.ParseFaults(names)
	return err
}

// Validate returns an error unless real servers can run a schedule.
func Validate(s *sim.Schedule) error { return plan.Validate(s, plan.All) }

// Unsuited says why a server cannot form a cluster, or returns nil. hook is that of [campaign.Env].
func Unsuited(d oracle.Driver, s feature.Server, hook string) error {
	return cmp.Or(live.Unsuited(d, s, hook), live.Apart(s, hook))
}

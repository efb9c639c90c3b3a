package sim

// These are ops that `slotdiff fuzz cluster` needs for real servers. The simulator approximates them, so that it can run those schedules
// too.
type (
	// CutBus is a [Cut] that spares replication.
	CutBus struct{ From, To Host }
	// Remove takes a node without slots out of the cluster: all others forget it, and it gets a hard reset.
	Remove struct{ Host Host }
	// RetryMove is a [Move] in which MIGRATE fails first: the destination refuses, then the link breaks, then the reply never comes.
	RetryMove struct {
		Lo, Hi int
		To     Host
	}
	// Seize gives slots to a master without their keys and without asking their owner, as an operator does to repair a cluster.
	Seize struct {
		Lo, Hi int
		To     Host
	}
	// Upgrade restarts a node as the new version, on its own files.
	Upgrade struct{ Host Host }
	// Downgrade restarts a node as the old version, on its own files.
	Downgrade struct{ Host Host }
)

func (o *CutBus) apply(s *Sim) { (*Cut)(o).apply(s) }

func (o *RetryMove) apply(s *Sim) { (*Move)(o).apply(s) }

func (o *Seize) apply(s *Sim) { (*Move)(o).apply(s) }

func (o *Remove) apply(s *Sim) {
	for i := range s.hosts {
		(&Forget{Host: Host(i), Of: o.Host}).apply(s)
	}
	(&Reset{Host: o.Host, Hard: true}).apply(s)
}

func (o *Upgrade) apply(s *Sim) {
	(*Kill)(o).apply(s)
	(*Start)(o).apply(s)
}

func (o *Downgrade) apply(s *Sim) { (*Upgrade)(o).apply(s) }

package sim

// These are ops that `slotdiff fuzz cluster` needs for real servers. The simulator approximates them, so that it can run those schedules
// too.
type (
	// CutBus is a [Cut] that spares replication.
	CutBus struct{ From, To Host }
	// Remove takes a node without slots out of the cluster: all others forget it, and it gets a hard reset.
	Remove struct{ Host Host }
	// Upgrade restarts a node as the new version, on its own files.
	Upgrade struct{ Host Host }
	// Downgrade restarts a node as the old version, on its own files.
	Downgrade struct{ Host Host }
)

func (o *CutBus) apply(s *Sim) { (*Cut)(o).apply(s) }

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

package server

import (
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/slot"
)

// startCore creates the cluster core, from nodes.conf in cluster mode.
func (s *server) startCore(random cluster.Random) (err error) {
	c := cluster.Config{Now: s.clock.micros() / 1000, Rand: random, Settings: command.Settings(s.cfg), LogLevel: level(s.cfg), Judge: s.policy}
	if !s.cfg.Bool("cluster-enabled") {
		s.log.notice("slotnode has one database: SELECT accepts only 0")
		s.core, err = standaloneCore(c)
		return err
	}
	name := s.cfg.Text("cluster-config-file")
	if s.nodes, c.Saved, err = openNodes(s.inDir(name)); err != nil {
		return s.nodesError(name, err)
	}
	s.nodes.temporary = s.embedded
	if s.nodes.truncated {
		s.log.warning("%s does not end with its vars line and may be truncated: slots and nodes may be missing", name)
	}
	if s.core, err = cluster.New(c); err != nil {
		s.nodes.close()
	}
	return err
}

// standaloneCore returns a core that serves every slot and has no bus and no file, so the engine needs no special case where it asks
// who owns a key. The core starts a minute in the past, because a new master waits before it serves.
func standaloneCore(c cluster.Config) (*cluster.Node, error) {
	now := c.Now
	c.Now -= 60_000
	core, err := cluster.New(c)
	if err != nil {
		return nil, err
	}
	if _, err := core.Do(c.Now, cluster.AddSlotsRange{Ranges: []cluster.Range{{Start: 0, End: slot.Count - 1}}}); err != nil {
		return nil, err
	}
	for _, at := range []int64{c.Now, now} {
		if err := core.Step(at, cluster.Tick{}); err != nil {
			return nil, err
		}
		core.Ready()
	}
	return core, nil
}

package topology

import "context"

// Promote has each replica that is a master in t take over its shard. It precedes a Build, which waits for the other nodes to follow.
func (b Commands) Promote(ctx context.Context, t Topology) error {
	for i := range t {
		if t[i].Master != "" {
			continue
		}
		m, err := b.dial(ctx, &t[i])
		if err != nil {
			return err
		}
		_, self, err := m.look(ctx)
		if err == nil && self.Master != "" {
			err = m.do("FAILOVER", "TAKEOVER")
		}
		m.conn.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

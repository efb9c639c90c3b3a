package feature

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
)

// shardIDProbes has a *shardIDProbe for the identity of each server that was asked.
var shardIDProbes sync.Map

type shardIDProbe struct {
	turn          chan struct{} // admits one caller at a time, and guards the other fields
	asked, writes bool
}

// WritesShardIDs reports whether a server puts shard ids into its nodes.conf. It starts a node to find out, once for each server. An error
// is that of the start, and the next call tries again.
func WritesShardIDs(ctx context.Context, d oracle.Driver) (bool, error) {
	if !d.Capabilities().Has(oracle.CapFiles) {
		return false, nil
	}
	entry, _ := shardIDProbes.LoadOrStore(fmt.Sprintf("%#v", d.Identity()), &shardIDProbe{turn: make(chan struct{}, 1)})
	p := entry.(*shardIDProbe)
	select {
	case p.turn <- struct{}{}:
		defer func() { <-p.turn }()
	case <-ctx.Done():
		return false, ctx.Err()
	}
	if p.asked {
		return p.writes, nil
	}
	n, err := d.Start(ctx, oracle.NodeSpec{Name: "probe", Shared: true})
	if err != nil {
		return false, err
	}
	p.writes = hasShardIDs(ownConf(ctx, n))
	err = errors.Join(n.Stop(), ctx.Err())
	p.asked = err == nil
	return p.writes, err
}

// ownConf returns the nodes.conf that a new node writes, at its start or on request. It is empty if there is none.
func ownConf(ctx context.Context, n oracle.Node) string {
	if conf, _ := n.ReadFile(confName); len(conf) > 0 {
		return string(conf)
	}
	if c, err := client.Dial(ctx, n.Addr(), probeTimeout); err == nil {
		defer c.Close()
		_, _ = c.Do("CLUSTER", "SAVECONFIG") // the file shows whether it worked
	}
	conf, _ := n.ReadFile(confName)
	return string(conf)
}

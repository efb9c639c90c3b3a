package live

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
)

// form starts the nodes and makes a cluster of them.
func (o *operator) form(ctx context.Context) error {
	if err := each(ctx, o.members, func(m *member) error { return o.launch(ctx, m, o.Old, "") }); err != nil {
		return err
	}
	o.timeout = 15 * time.Second // Redis's default, for a server that does not say
	if !o.Old.refused["cluster-node-timeout"] && !o.New.refused["cluster-node-timeout"] {
		o.timeout = time.Duration(o.setup.Timeout) * time.Millisecond
	}
	if reply, err := o.members[0].do(ctx, "CONFIG", "GET", "cluster-node-timeout"); err == nil && len(reply.Elems) == 2 {
		if ms, err := strconv.Atoi(string(reply.Elems[1].Str)); err == nil {
			o.timeout = time.Duration(ms) * time.Millisecond
		}
	}
	settings, err := plan.Directives(&o.setup)
	must(err) // the schedule was validated
	o.settings = map[string]string{}
	for _, d := range o.Old.accepted(o.New.accepted(settings)) {
		o.settings[d[0]] = d[1]
	}
	reply, _ := o.members[0].do(ctx, "INFO", "persistence") // a server without it is not taken to be durable
	o.durable = state.ParseInfo(reply)["aof_enabled"] == "1" && !o.New.refused["appendonly"]
	o.builder = topology.Commands{}
	if o.Old.Hook != "" {
		o.builder = &topology.Hook{Command: o.Old.Hook}
	}
	return o.build(ctx)
}

// build gives the nodes the topology that the schedule starts with.
func (o *operator) build(ctx context.Context) error {
	// A node that has not heard of the other masters' slots yet is a majority by itself.
	o.bus.Configure(o.timeout, 1)
	defer o.bus.Configure(o.timeout, o.setup.Masters)
	var t topology.Topology
	o.mu.Lock()
	for i, m := range o.members {
		n := topology.Node{Name: m.name, ID: m.id, Addr: m.at().announced, Bus: m.at().bus}
		if i < o.setup.Masters {
			n.Slots.AddRange(plan.Share(&o.setup, i))
			if plan.StartsWithEpochs(&o.setup) {
				n.Epoch = uint64(i + 1)
			}
		} else {
			n.Master = o.members[i%o.setup.Masters].name
		}
		t = append(t, n)
	}
	o.mu.Unlock()
	err := o.builder.Build(ctx, t)
	if failed, ok := errors.AsType[*topology.Error](err); ok {
		return record.Violated(record.Forms, failed.StoredCause(), "%s", failed.Detail)
	} else if err != nil {
		return record.Violated(record.Forms, "a node stops answering while the cluster is formed", "%v", err)
	}
	return nil
}

// close ends all that the run has started, and completes the lanes with the nodes' logs.
func (o *operator) close(ctx context.Context) error {
	o.abort()
	o.migration.Wait()
	o.observer.dismissWaiters()
	o.background.Wait()
	err := each(ctx, o.members, func(m *member) error {
		if m.hangUp(); m.node == nil {
			return nil
		}
		o.checkLog(m, m.node)
		m.lane.Log += m.node.Log()
		return m.node.Stop()
	})
	o.net.world.close()
	for _, m := range o.members {
		o.run.Lanes = append(o.run.Lanes, m.lane)
	}
	if err != nil {
		return fmt.Errorf("stop the nodes: %w", err)
	}
	return nil
}

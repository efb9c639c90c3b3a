//go:build slow

package live

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// meanwhile is a builder that only calls a function.
type meanwhile func()

func (f meanwhile) Build(context.Context, topology.Topology) error {
	f()
	return nil
}

func TestFailNeedsAMajorityOnceTheClusterHasFormed(t *testing.T) {
	ctx, o := scripted(t.Context(), t, "", nil)
	packet := &bus.Packet{Type: bus.TypeFail, Flags: bus.FlagMaster, Body: &bus.Fail{}}
	lone := relay.TraceEvent{From: "a", To: "b", Bytes: packet.Seal().Append(nil)}
	o.setup.Masters = 3
	o.bus.Configure(o.timeout, o.setup.Masters)
	o.builder = meanwhile(func() {
		if v := o.bus.Observe(lone, true); v != nil {
			t.Errorf("while the cluster forms: %v", v)
		}
	})
	if err := o.build(ctx); err != nil {
		t.Fatal(err)
	}
	if o.bus.Observe(lone, true) == nil {
		t.Error("one of three masters has passed for a majority")
	}
}

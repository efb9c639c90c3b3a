package puppet_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/puppet"
)

func TestAwaitLink(t *testing.T) {
	p, node, ctx := newPuppet(t, "p"), newPuppet(t, "node"), testContext(t)
	p.AwaitLink(ctx, puppet.Out)
	dialed := make(chan error, 1)
	go func() { dialed <- node.Dial(ctx, p.BusAddr(), "") }()
	p.AwaitLink(ctx, puppet.In)
	if p.Gone(puppet.In) || ctx.Err() != nil {
		t.Errorf("the link is missing, or the wait did not end by itself: %v", ctx.Err())
	}
	must(t, <-dialed)
}

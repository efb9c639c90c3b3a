//go:build slow

package puppet_test

import (
	"context"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/puppet"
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

func TestAwaitGreetings(t *testing.T) {
	p, node, ctx := newPuppet(t, "p", "auto=pong"), newPuppet(t, "node"), testContext(t)
	must(t, node.Dial(ctx, p.BusAddr(), ""))
	p.AwaitLink(ctx, puppet.In)
	silent, cancel := context.WithTimeout(ctx, time.Millisecond)
	defer cancel()
	if p.AwaitGreetings(silent); silent.Err() == nil {
		t.Error("the wait ended before the node had sent anything")
	}
	send(t, node, "", "PING")
	if p.AwaitGreetings(ctx); ctx.Err() != nil {
		t.Error("the wait did not end with the first packet")
	}
}

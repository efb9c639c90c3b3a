package feature

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file finds out whether a server's new nodes must be waited for. Package client has the rule.

// awaitStart waits for a node that is not ready yet, so that its refusals are not taken for missing features. It reports whether waiting has helped.
func (p *prober) awaitStart(ctx context.Context) bool {
	late, ready := client.AwaitReady(ctx, p.node.Addr(), func() bool { return client.Starting(p.asker(ctx)) })
	if !ready {
		_, refusal := p.try(ctx, "GET", client.CheckKey)
		p.problem("It does not become ready: after %v, GET still answers %s.", slowdown.Limit(ctx, client.ReadyWithin), refusal)
	}
	return late && ready
}

// asker returns [prober.try] without the refusal.
func (p *prober) asker(ctx context.Context) client.Ask {
	return func(args ...string) resp.Value {
		reply, _ := p.try(ctx, args...)
		return reply
	}
}

// AwaitStart waits until a new node of the server is ready. It sends nothing to a server that is ready at once, whose counters cases compare.
func (s *Server) AwaitStart(ctx context.Context, n oracle.Node) {
	if s.ServesLate {
		client.AwaitStart(ctx, n.Addr())
	}
}

package client

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file has the rule for when a node is ready. A driver only waits for the answer to PING, which a server that must first elect a leader
// gives long before it serves a key.

// NotReadyPattern matches the errors by which a node refuses a key for now. It is also valid in Python, for the scripts that come with bugs.
const NotReadyPattern = `(?i)\b(CLUSTERDOWN|LOADING|TRYAGAIN|MASTERDOWN)\b|leader|not ready`

// ReadyWithin is how long a node may take to become ready. Elections commonly take up to five seconds.
const ReadyWithin = 9 * time.Second

var notReady = lazyre.New(NotReadyPattern)

// NotReady reports whether the reply to a read shows that a node is not ready. Any other error is an answer that waiting does not change.
func NotReady(reply resp.Value) bool { return reply.IsError() && notReady.Match(reply.Str) }

// Ask sends a command to one node. It returns the zero value if there is no reply.
type Ask func(args ...string) resp.Value

// Starting reports whether a node that has just started is not ready, and will become so by itself. That excludes a node without slots, and one
// that shows as Redis does that its cluster is down, because a set-up waits for those.
func Starting(ask Ask) bool {
	if reply := ask("GET", CheckKey); !NotReady(reply) || strings.Contains(string(reply.Str), "slot not served") {
		return false
	}
	listsItself := func(l NodeLine) bool { return l.Has("myself") }
	lines := NodeLines(Listing(ask("CLUSTER", "NODES")))
	at := slices.IndexFunc(lines, listsItself)
	if at < 0 {
		return true
	}
	return !lines[at].Slots.Empty() && !strings.Contains(Listing(ask("CLUSTER", "INFO")), "cluster_state:fail")
}

// AwaitReady polls the node at addr for as long as waits is true, up to [ReadyWithin]. late is set if the node was not ready at first, and ready if it is now.
func AwaitReady(ctx context.Context, addr netip.AddrPort, waits func() bool) (late, ready bool) {
	const pause = 25 * time.Millisecond
	defer slowdown.BeginWait(ctx, "a node to serve keys")()
	for end := clock.Limit(ctx, ReadyWithin, addr); waits(); late = true {
		if clock.Sleep(ctx, pause); end.Passed() || ctx.Err() != nil {
			return true, false
		}
	}
	return late, true
}

// AwaitStart waits while the node at addr is [Starting]. What the caller sends next shows a node that has failed, or is still not ready.
func AwaitStart(ctx context.Context, addr netip.AddrPort) {
	c, err := Dial(ctx, addr, ReadyWithin)
	if err != nil {
		return
	}
	defer c.Close()
	ask := func(args ...string) resp.Value {
		reply, _ := c.Do(args...) // it is the zero value after an error
		return reply
	}
	AwaitReady(ctx, addr, func() bool { return Starting(ask) })
}

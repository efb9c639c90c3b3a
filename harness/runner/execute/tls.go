package execute

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// handshakeTime limits the wait for a node's first packets.
const handshakeTime = 2 * time.Second

// awaitHandshakes waits until the puppets have answered a node that has just started. Without TLS, a node pings the peers in its nodes.conf
// before it serves a client, and cases rely on that. With TLS, the next step could overtake the handshakes.
func (s *side) awaitHandshakes(ctx context.Context) {
	if transport.In(ctx) == nil {
		return
	}
	ctx, cancel := s.deadline(ctx, handshakeTime).Context(ctx)
	defer cancel()
	for _, p := range s.puppets {
		p.AwaitGreetings(ctx)
	}
}

// lacksTLS returns a reason not to send a command that enables TLS, or "". A Redis that was built without TLS accepts CONFIG SET for the TLS
// directives, and then follows a null pointer (config.c:applyTlsCfg). Redis reveals whether it has TLS only when it starts, so a second node is
// started to find out.
func (n *node) lacksTLS(ctx context.Context, args []string) string {
	enablesTLS := func(arg string) bool {
		return slices.Contains([]string{"tls-cluster", "tls-replication", "tls-port"}, strings.ToLower(arg))
	}
	if transport.In(ctx) != nil || verb.CommandKind(args) != "CONFIG SET" || !slices.ContainsFunc(args, enablesTLS) ||
		!n.driver.Capabilities().Has(oracle.CapConf|oracle.CapKill) {
		return ""
	}
	second, err := n.driver.Start(ctx, oracle.NodeSpec{Name: n.name + "-tls", Directives: [][2]string{{"tls-cluster", "yes"}}})
	if err == nil {
		if err := second.Stop(); err != nil {
			n.trace.note("TLS probe: " + err.Error())
		}
	}
	if exit, ok := errors.AsType[*oracle.ExitError](err); ok && strings.Contains(exit.Log, "Failed finding TLS support") {
		id := n.driver.Identity()
		return fmt.Sprintf("TLS, which this build of %s (%s) does not have", id.Short(), id.How)
	}
	return ""
}

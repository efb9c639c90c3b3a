package feature

import (
	"context"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// RefusesTLS is the evidence of a server that exits, without a crash, if it is started with TLS.
const RefusesTLS = "it does not start with tls-port and tls-cluster"

// ProbeTLS starts a node with TLS, and returns why that does not work, or "". It is not part of [Probe], because a server that ignores the
// directives makes it wait.
func ProbeTLS(ctx context.Context, d oracle.Driver) (evidence string) {
	c, configurable := d.(oracle.Configurable)
	switch {
	case transport.In(ctx) != nil: // the driver was opened with it
		return ""
	case !configurable:
		return "slotdiff does not start it, so it cannot give it certificates"
	case !c.TakesConf():
		return "the command line has no {conf}"
	}
	ctx = register.Probing(ctx, "a start with TLS", func(ctx context.Context, d oracle.Driver) { ProbeTLS(ctx, d) })
	ctx = transport.With(ctx, transport.Trusted())
	defer slowdown.BeginWait(ctx, "a node with tls-port to answer PING over TLS")()
	n, err := d.Start(ctx, oracle.NodeSpec{Name: "probe", StartLimit: 2 * probeTimeout})
	if err == nil {
		_ = n.Stop() // the driver's Close reports what is left
		return ""
	}
	if refuses(err) {
		return RefusesTLS
	}
	evidence, _, _ = strings.Cut(err.Error(), "\n") // the server's log follows
	return evidence
}

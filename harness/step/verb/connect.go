package verb

import (
	"context"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/transport"
)

// TLSOption is the option tls= of the verbs that open connections. The zero value stands for no option: the connection
// then uses TLS or plain text like the rest of the case.
type TLSOption struct {
	given bool
	tls   *transport.TLS
}

// tlsOption parses the option tls=. [reader.options] must have been called with that key.
func (r *reader) tlsOption() (o TLSOption) {
	var mode string
	if mode, o.given = r.text("tls"); o.given {
		var err error
		if o.tls, err = transport.Parse(mode); err != nil {
			r.fail("%w", err)
		}
	}
	return o
}

// Apply returns a context with the transport that the option selects.
func (o TLSOption) Apply(ctx context.Context) context.Context {
	if !o.given {
		return ctx
	}
	return transport.With(ctx, o.tls)
}

// Connect is a parsed "connect" step, which opens a client's connection to another port of a node, or with other TLS
// settings.
type Connect struct {
	Port scenario.Word // empty for the node's own
	TLS  TLSOption
}

func (*Connect) isOp() {}

var verbConnect = &Verb{
	Name: "connect", Where: OnNode, Usage: "NODE[/CONN] connect [port=$NODE.freeport] [tls=MODE]", fixed: -1,
	Doc: "Opens a client's connection to another port of the node, or in another way than the rest of the case. MODE is " + transport.Modes +
		": with the trusted certificate, in plain text, without a certificate, with one of another CA, or with a handshake that stops " +
		"in its first message. The answer is `refused` if nothing listens; a failed handshake shows in the next step on the connection.",
	read: func(r *reader) Op {
		r.options("port", "tls")
		r.end()
		// The port must be a reference such as $a.freeport, because a number could be the port of any program on this
		// machine.
		if port, given := r.opts["port"]; given && (len(port.Parts) != 1 || !strings.Contains(port.Parts[0].Ref.Field, "port")) {
			r.fail("port=%s: want a port of the case, such as $a.freeport", port)
		}
		return &Connect{r.opts["port"], r.tlsOption()}
	},
}

package execute

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// followPort makes new connections go to the client port that a successful CONFIG SET has given the node.
func (n *node) followPort(ctx context.Context, args []string, reply Output) {
	if reply.Kind != "CONFIG SET" || !slices.Equal(reply.Lines, []string{"+OK"}) {
		return
	}
	directive := "port"
	if transport.In(ctx) != nil {
		directive = "tls-port"
	}
	for i := 2; i+1 < len(args); i += 2 {
		if port, err := strconv.ParseUint(args[i+1], 10, 16); err == nil && port != 0 && strings.EqualFold(args[i], directive) {
			n.movedTo = uint16(port)
		}
	}
}

// listening returns the node's server with its current client address.
func (n *node) listening() oracle.Node {
	if n.movedTo == 0 {
		return n.live
	}
	return moved{n.live, n.movedTo}
}

type moved struct {
	oracle.Node
	port uint16
}

func (m moved) Addr() netip.AddrPort { return netip.AddrPortFrom(m.Node.Addr().Addr(), m.port) }

// reservePorts reserves a pair of ports until the side closes, and passes it to use. The reservation binds only other slotdiff processes: if use
// finds that an unrelated process has the ports, another pair is tried. what names the user of the ports in errors.
func (s *side) reservePorts(what string, use func(*oracle.Port) error) error {
	for try := 0; ; try++ {
		port, err := oracle.AcquirePort()
		if err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		if err = use(port); err == nil {
			s.ports = append(s.ports, port)
			return nil
		}
		port.Release()
		if try == 4 || !errors.Is(err, syscall.EADDRINUSE) {
			return err
		}
	}
}

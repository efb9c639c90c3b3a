package loopback

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// PortError locates a literal port on loopback that is not one of the run's. A server could reach the user's own Redis there.
type PortError struct {
	Where string // "MIGRATE", "nodes.conf line 2", "packet"
	Port  uint16
}

func (e *PortError) Error() string {
	return fmt.Sprintf("%s: a server could dial port %d, on which another program listens (write a node's port as $a.port, or run it in a network namespace)",
		e.Where, e.Port)
}

// Refusing returns a guard whose [Guard.Literal] form rejects the ports of which refuses holds.
func (g Guard) Refusing(refuses func(port uint16) bool) Guard {
	g.refuses = refuses
	return g
}

// Literal returns the guard for the text of an input, in which every port is literal except for the stand-ins of its actors' ports. Only this guard
// checks ports, because in what is sent to a server the run's own are numbers too.
func (g Guard) Literal(standIns ...uint16) Guard {
	g.literal = g.refuses != nil && !g.isolated
	g.standIns = standIns
	return g
}

// endpoint matches the forms in which a text names a port on loopback, whatever command, directive, script or file it is part of: a number after a
// loopback host or a name such as listening-port. A second number may be the bus port.
var endpoint = lazyre.New(`(?i)(?:\b127(?:\.\d+){3}|\blocalhost|(?:::|:0+:)0*1(?:%\w+)?|-port)` +
	`(?:\x00\S*)?[\]"']*[\s,:=]+["']?\+?(\d+)` + // a server reads a host only up to a NUL
	`(?:["']?[\s,@]+["']?\+?(\d+))?`)

// Ports is the part of [Guard.Command] that checks ports.
func (g Guard) Ports(args ...string) error {
	if !g.literal || len(args) == 0 {
		return nil
	}
	return g.ports(fmt.Sprintf("%.40s", strings.ToUpper(args[0])), args...)
}

// ports checks the ports that some words name.
func (g Guard) ports(where string, words ...string) error {
	if !g.literal {
		return nil
	}
	for _, m := range endpoint.FindAllStringSubmatch(strings.Join(words, " "), -1) {
		for _, digits := range m[1:] {
			if err := g.port(where, wrapped(digits)); err != nil {
				return err
			}
		}
	}
	return nil
}

// wrapped returns the port that a number leads to, since atoi and the resolver keep only its low bits. It is zero if there are no digits.
func wrapped(digits string) (port uint16) {
	for _, digit := range []byte(digits) {
		port = 10*port + uint16(digit-'0')
	}
	return port
}

func (g Guard) port(where string, port uint16) error {
	if port == 0 || slices.Contains(g.standIns, port) || !g.refuses(port) {
		return nil
	}
	return &PortError{Where: where, Port: port}
}

// framePorts checks the ports on loopback that a packet announces for its sender and in its gossip.
func (g Guard) framePorts(frame []byte) error {
	if !g.literal {
		return nil
	}
	for i, ip := range bus.Addresses(frame) {
		if !(Guard{}).Host(ip) { // it is in a network that the user has allowed
			continue
		}
		for _, port := range bus.Ports(frame, i) {
			if err := g.port("packet", port); err != nil {
				return err
			}
		}
	}
	return nil
}

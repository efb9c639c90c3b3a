// Package loopback keeps the servers under test from connecting to other machines. A Redis Cluster node dials every
// address that a command, a configuration, a file or a packet names. So every input is first parsed here as the server would parse it, and
// rejected if it names an address outside 127.0.0.0/8 and ::1.
//
// A server resolves host names, which also sends traffic off the machine, so localhost is the only name allowed. Other networks must be
// allowed by prefix in the context of a run; see [Allow] and [Isolated].
//
// The same guard keeps the servers in their own directories. It rejects a path that leads out of the node's directory, and any module but slotdiff's.
// No flag or namespace allows those; see [PathError].
//
// Paths and ports are recognized by their form, in any directive and, for ports, in any command; see [PortError]. The guard cannot detect a script that
// builds a command at run time. Package confine has the kernel stop that.
package loopback

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/runenv"
	"github.com/slotdiff/slotdiff/oracle"
)

// Guard decides which addresses and paths may be given to servers. The zero value allows only loopback.
type Guard struct {
	nets     []netip.Prefix
	isolated bool // the servers can reach only loopback, so every address is allowed

	// refuses, if not nil, says which literal ports are rejected. literal is set if the guard reads the text of an input, and standIns are
	// the ports of that input's actors.
	refuses  func(port uint16) bool
	literal  bool
	standIns []uint16
}

// Held is the reason under which a fuzzer counts the inputs that it withheld because a server would have dialed beyond loopback.
const Held = "dials-abroad"

// Allow returns a context in which servers may also be given addresses in nets.
func Allow(ctx context.Context, nets ...netip.Prefix) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.AllowedNets = slices.Concat(env.AllowedNets, nets) })
}

// Isolated returns a context in which servers may be given any address. The caller must ensure that it and all its servers are in a network
// namespace that has only loopback.
func Isolated(ctx context.Context) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.AllowedNets, env.Isolated = nil, true })
}

// In returns the guard of ctx. For an input from a file, it rejects the literal ports on which another program listens.
func In(ctx context.Context) Guard {
	env := runenv.Of(ctx)
	g := Guard{nets: env.AllowedNets, isolated: env.Isolated}
	if env.Confinement.FromFile {
		g.refuses = oracle.IsForeignPort
	}
	return g
}

// Nets are the networks that are allowed besides loopback, as the flag --allow-net takes them.
func (g Guard) Nets() []string {
	var out []string
	for _, n := range g.nets {
		out = append(out, n.String())
	}
	return out
}

// Error locates a forbidden address.
type Error struct {
	Where string // "CLUSTER MEET", "nodes.conf line 2", "packet gossip entry 0"
	Host  string
}

func (e *Error) Error() string {
	advice := "a name would be looked up; only localhost is allowed"
	if _, err := netip.ParseAddr(e.Host); err == nil {
		advice = "use an address in 127.0.0.0/8, or run it in a network namespace"
	}
	return fmt.Sprintf("%s: a server could dial %q, which is not on loopback (%s)", e.Where, e.Host, advice)
}

// Host reports whether a server may dial host, which ends at its first NUL. An empty host is allowed: the server then dials nobody, or the
// sending peer. Host does not allocate for the usual spellings.
func (g Guard) Host(host []byte) bool {
	if g.isolated || bytes.HasPrefix(host, usual) {
		return true
	}
	if i := bytes.IndexByte(host, 0); i >= 0 {
		host = host[:i]
	}
	return len(host) == 0 || local4(host) || local6(host) || g.parsed(string(host))
}

// usual is the address field of nearly every packet.
var usual = []byte("127.0.0.1\x00")

// local4 reports whether host is an address in 127.0.0.0/8 in dotted-decimal form. It rejects leading zeros, which some parsers read as
// octal and others as part of a name.
func local4(host []byte) bool {
	rest, ok := bytes.CutPrefix(host, []byte("127."))
	for part := range 3 {
		n, digits := 0, 0
		for digits < len(rest) && '0' <= rest[digits] && rest[digits] <= '9' {
			n = 10*n + int(rest[digits]-'0')
			if digits++; n > 255 {
				return false
			}
		}
		if digits == 0 || digits > 1 && rest[0] == '0' {
			return false
		}
		if rest = rest[digits:]; part < 2 {
			if len(rest) == 0 || rest[0] != '.' {
				return false
			}
			rest = rest[1:]
		}
	}
	return ok && len(rest) == 0
}

// local6 reports whether host is ::1, with any zone. The resolver rejects an unknown zone without sending a query.
func local6(host []byte) bool {
	rest, ok := bytes.CutPrefix(host, []byte("::1"))
	return ok && (len(rest) == 0 || rest[0] == '%')
}

func (g Guard) parsed(host string) bool {
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return len(host) == len(localhost) && strings.EqualFold(host, localhost) // the length check excludes non-ASCII case folding
	}
	ip = ip.Unmap().WithZone("")
	return ip.IsLoopback() || slices.ContainsFunc(g.nets, func(n netip.Prefix) bool { return n.Contains(ip) })
}

const localhost = "localhost"

// check is Host as an error.
func (g Guard) check(where string, host []byte) error {
	if g.Host(host) {
		return nil
	}
	host, _, _ = bytes.Cut(host, []byte{0})
	return &Error{Where: where, Host: string(host)}
}

// Package loopback keeps the servers under test on this machine. A Redis Cluster node dials every address that a
// command, a configuration, a file or a packet names, so whatever is handed to a server is read here first, as the
// server would read it, and refused if it names a place beyond 127.0.0.0/8 and ::1.
//
// A host name is looked up by the server that dials it, which leaves the machine too: only localhost is allowed.
// Other networks have to be allowed by prefix, for a whole run, in its context; see [Allow] and [Isolated].
//
// Two things are not seen through: a script that puts the words of a command together as it runs, and a command
// that a server was configured to call by another name.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package loopback

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// Guard says which addresses servers may be told of. The zero value allows loopback alone.
type Guard struct {
	nets     []netip.Prefix
	isolated bool // the servers can reach only loopback, so everything is allowed
}

// Held names, among the inputs that a fuzzer did not send, those that a server would have dialled beyond loopback for.
const Held = "dials-abroad"

type contextKey struct{}

// Allow returns a context in which servers may also be told of addresses in nets.
func Allow(ctx context.Context, nets ...netip.Prefix) context.Context {
	g := In(ctx)
	g.nets = slices.Concat(g.nets, nets)
	return context.WithValue(ctx, contextKey{}, g)
}

// Isolated returns a context in which servers may be told of any address. The caller has made sure that it and all its
// servers are in a network namespace that has only loopback.
func Isolated(ctx context.Context) context.Context {
	return context.WithValue(ctx, contextKey{}, Guard{isolated: true})
}

// In is the guard of what is done in ctx.
func In(ctx context.Context) Guard {
	g, _ := ctx.Value(contextKey{}).(Guard)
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

// Error says where an address stands that a server must not be told of.
type Error struct {
	Where string // "CLUSTER MEET", "nodes.conf line 2", "packet gossip entry 0"
	Host  string
}

func (e *Error) Error() string {
	allow := "a name would be looked up; only localhost is allowed"
	if ip, err := netip.ParseAddr(e.Host); err == nil {
		ip = ip.Unmap().WithZone("")
		allow = "--allow-net " + netip.PrefixFrom(ip, ip.BitLen()).String() + " allows it"
	}
	return fmt.Sprintf("%s: a server could dial %q, which is not on loopback (%s)", e.Where, e.Host, allow)
}

// Host reports whether a server may be told to dial host, which ends at its first NUL. No host at all is allowed:
// nobody is dialled, or the peer that says so. It allocates nothing for what is written as usual.
func (g Guard) Host(host []byte) bool {
	if g.isolated || bytes.HasPrefix(host, usual) {
		return true
	}
	if i := bytes.IndexByte(host, 0); i >= 0 {
		host = host[:i]
	}
	return len(host) == 0 || local4(host) || local6(host) || g.parsed(string(host))
}

// usual is how nearly every packet begins the address of a node.
var usual = []byte("127.0.0.1\x00")

// local4 reports whether host is an address in 127.0.0.0/8 in its usual form. A number that begins with 0 is read
// as octal by some, and as part of a name by others.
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

// local6 reports whether host is ::1, with any zone: a zone that does not exist is refused by the resolver before
// it would ask anybody.
func local6(host []byte) bool {
	rest, ok := bytes.CutPrefix(host, []byte("::1"))
	return ok && (len(rest) == 0 || rest[0] == '%')
}

func (g Guard) parsed(host string) bool {
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return len(host) == len(localhost) && strings.EqualFold(host, localhost) // of ASCII alone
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

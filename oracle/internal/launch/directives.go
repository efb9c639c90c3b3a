package launch

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// busProtection is a default directive that Redis 8.6 refuses and later versions require. It is written only for a server
// that lists it or asks for it.
const busProtection = "cluster-bus-port-protected-mode"

// clientProtection is on by default in the source of Redis and Valkey, and the Dockerfiles of their official images turn that default off.
// It is written only for a server in a container that has it off; see [Directives.Protected].
const clientProtection = "protected-mode"

// Directives is the set of default directives that a server accepts.
type Directives map[string]bool

// defaultNames lists the default directives in the order of the file, without busProtection.
func defaultNames() []string {
	names := []string{"bind", "port", "dir", "logfile"}
	for _, d := range oracle.Defaults(func(name string) bool { return name != busProtection }) {
		names = append(names, d[0])
	}
	return names
}

// Listed returns the defaults for a Redis whose CONFIG GET * lists the given names. A list without cluster-enabled is
// incomplete, and the server is then assumed to accept what Redis 8.6 accepts.
func Listed(names map[string]bool) Directives {
	ds := Directives{"bind": true, "port": true, "dir": true, "logfile": true}
	for _, d := range oracle.Defaults(nil) {
		ds[d[0]] = names[d[0]] || !names["cluster-enabled"] && d[0] != busProtection
	}
	return ds
}

// LeftOut lists the defaults that Redis 8.6 accepts and the server does not.
func (ds Directives) LeftOut() []string {
	return slices.DeleteFunc(defaultNames(), func(name string) bool { return ds[name] })
}

var plainPath = lazyre.New(`^[\w/.-]+$`)

// quotePath quotes a path only if it must, because a new server's parser may not support quotes.
func quotePath(path string) string {
	if plainPath.MatchString(path) {
		return path
	}
	return oracle.QuoteConf(path)
}

// Conf returns the text of a node's configuration file: the accepted defaults, then the node's own directives.
func (ds Directives) Conf(port *oracle.Port, dir, logfile string, own [][2]string) string {
	base := [][2]string{{"bind", "127.0.0.1"}, {"port", NewPlace(port, dir, nil).Port}, {"dir", quotePath(dir)}, {"logfile", logfile}}
	base = append(append(base, oracle.Defaults(nil)...), [2]string{clientProtection, "yes"})
	base = slices.DeleteFunc(base, func(d [2]string) bool { return !ds[d[0]] })
	return oracle.ConfText(base, own)
}

// IsUnprotected reports whether a server says that protected-mode is off.
func IsUnprotected(ctx context.Context, addr netip.AddrPort) bool {
	v, err := Ask(ctx, addr, "CONFIG", "GET", clientProtection)
	return err == nil && len(v.Elems) == 2 && string(v.Elems[1].Str) == "no"
}

// Protected returns the set with "protected-mode yes", which makes an official image answer as a build from its source does. That hides
// the server's own default, so it is only for images.
func (ds Directives) Protected() Directives { return ds.with(clientProtection) }

// Only returns the set of the given directives.
func Only(names ...string) Directives { return Directives{}.with(names...) }

func (ds Directives) with(names ...string) Directives {
	out := maps.Clone(ds)
	for _, name := range names {
		out[name] = true
	}
	return out
}

// Negotiate finds the default directives that the server of a command line accepts. try starts the server with a set of
// them and stops it again. A server refuses a set by exiting; any other failure ends the search. The last successful
// call of try is the one with the returned set.
func Negotiate(words []string, try func(Directives) error) (Directives, error) {
	all := Only(defaultNames()...)
	err := try(all)
	if !TakesConf(words) {
		return all, err
	}
	output, refused := refusal(err)
	if refused && mentions(output, busProtection) {
		all = all.with(busProtection)
		err = try(all)
		output, refused = refusal(err)
	}
	if !refused {
		return all, err
	}
	base := Directives{"port": !Uses(words, "{port}"), busProtection: all[busProtection]}
	if err = try(base); err != nil {
		if _, refused := refusal(err); !refused {
			return nil, err
		}
		// Some servers start only in cluster mode, or only if they are told where to listen and write.
		if base = base.with("bind", "port", "dir", "cluster-enabled"); try(base) != nil {
			return nil, err
		}
	}
	s := search{try: try, accepted: base}
	if err := s.split(base.LeftOut(), output); err != nil {
		return nil, err
	}
	return s.accepted, nil
}

// search adds directives to a set with which the server starts.
type search struct {
	try      func(Directives) error
	accepted Directives
}

// add accepts those of the names that the server does not refuse.
func (s *search) add(names []string) error {
	next := s.accepted.with(names...)
	err := s.try(next)
	if output, refused := refusal(err); refused {
		return s.split(names, output)
	}
	if err == nil {
		s.accepted = next
	}
	return err
}

// split narrows down a refused group. The server's output only guides the search, because words such as "dir" and "save"
// also occur in ordinary messages.
func (s *search) split(names []string, output string) error {
	if len(names) <= 1 {
		return nil
	}
	var named, rest []string
	for _, name := range names {
		if mentions(output, name) {
			named = append(named, name)
		} else {
			rest = append(rest, name)
		}
	}
	if len(named) == 0 || len(rest) == 0 {
		named, rest = names[:len(names)/2], names[len(names)/2:]
	}
	if err := s.add(named); err != nil {
		return err
	}
	return s.add(rest)
}

// refusal returns the last output of a server that exited during its start.
func refusal(err error) (output string, ok bool) {
	exit, ok := errors.AsType[*oracle.ExitError](err)
	if !ok {
		return "", false
	}
	return exit.Log, true
}

var directiveName = lazyre.New(`[\w-]+`)

func mentions(output, name string) bool {
	return slices.Contains(directiveName.FindAllString(output, -1), name)
}

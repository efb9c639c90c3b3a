package execute

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// upgrade kills a node, and starts the other server of a mixed cluster in its place, from all the node's files. A refusal to start is an answer, so
// that a baseline can accept it. A crash of the reference on the target's files is an answer too, because no change of the target can repair that
// crash.
func (s *side) upgrade(ctx context.Context, n *node) (out Output, err error) {
	housed, ok := n.live.(oracle.Housed)
	if !ok || housed.Dir() == "" {
		return n.unlessUnsupported("a start from the files of another server", errors.ErrUnsupported)
	}
	n.down = true
	if err := n.live.Kill(); err != nil {
		return out, err
	}
	next, spec := s.other(n), n.spec
	spec.Files, spec.Inherit, spec.Directives = nil, housed.Dir(), s.inMode(n.rewritten(housed.Dir()), next)
	live, err := next.Start(ctx, spec)
	if exit, ended := errors.AsType[*oracle.ExitError](err); ended && ctx.Err() == nil && (!exit.Failed() || next != s.driver) {
		s.trace.note(err.Error())
		out = refusal(next.Identity(), exit.Log)
		out.lacks = ""
		return out, nil
	}
	if err != nil {
		return out, err
	}
	err = s.retire(n)
	s.install(n, live, next)
	return out, err
}

var ownDir = lazyre.New(`(?m)^dir "(/[^"\\]+)"$`)

// rewritten returns the directives in a node's redis.conf as CONFIG REWRITE has left them. It leaves out the directives that belong to the driver:
// ports, the bind address, and paths in dir.
func (n *node) rewritten(dir string) (out [][2]string) {
	text, err := n.live.ReadFile("redis.conf")
	if err != nil || string(text) == n.live.Conf() {
		return n.spec.Directives
	}
	if m := ownDir.FindSubmatch(text); m != nil { // a server in a container has another path for it
		dir = string(m[1])
	}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		d := [2]string{name, value}
		place := slices.Contains([]string{"port", "tls-port", "cluster-port", "bind"}, name) || strings.Contains(value, dir)
		if !place && !strings.HasPrefix(name, "#") && oracle.CheckDirectives([][2]string{d}) == nil {
			out = append(out, d)
		}
	}
	return out
}

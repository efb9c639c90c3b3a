package drive

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	// disconnecting matches the directives under which a node may close or refuse a client's connection.
	disconnecting = lazyre.New(`(?i)^(timeout|maxclients|maxmemory-clients|requirepass|proto-max-bulk-len|tls-.*|client-.*-buffer-limit)$`)
	// overflowed finds the id of a client whose replies have outgrown the limit in baseDirectives.
	overflowed = lazyre.New(`Client id=(\d+) .* output buffer limits`)
)

// hungUp returns a violation if a node has closed a connection although the trace gives it no cause. The error is that of a node which
// has crashed, because that closes its connections too.
func (r *run) hungUp(c *conn) (*record.Violation, error) {
	s := c.state()
	if !s.dropped || s.replyMode == unframed || r.mayClose(c) {
		return nil, nil
	}
	if _, err := c.node.do("PING"); err != nil {
		return nil, err
	}
	if excused, err := r.mayHaveOverflowed(c); excused || err != nil {
		return nil, err
	}
	return record.Violated(record.Replies, "a node closes a connection without a cause", "%s, after %d replies; the last was to %.40q", c.actor, s.answered, s.last), nil
}

// mayClose reports whether the trace allows a node to close a connection. The place of a command in the trace does not matter, because a transaction,
// a pause or a blocked client may delay it.
func (r *run) mayClose(c *conn) bool {
	if r.reshaped || c.killed || slices.ContainsFunc(r.setup.Start, func(d [2]string) bool { return disconnecting.MatchString(d[0]) }) {
		return true
	}
	for i := range r.Trace.Steps {
		s := &r.Trace.Steps[i]
		if !s.IsCommand() || s.Node != c.node.role && s.Node != trace.All {
			continue
		}
		if own := c.actor == string(c.node.role)+"/"+s.Conn; closesAny(s) || own && r.closesSender(s) {
			return true
		}
		if s.Is("ACL", "SETUSER") && c.state().replyMode == streaming { // it may lose a channel that it has subscribed to
			return true
		}
	}
	return false
}

// closesAny reports whether a command may close any connection of its node.
func closesAny(s *trace.Step) bool {
	switch {
	case s.Is("CONFIG", "SET"):
		return slices.ContainsFunc(s.Args[2:], disconnecting.MatchString)
	case s.Is("CLIENT", "KILL", "TYPE") && len(s.Args) == 4: // events cut the links of replication this way
		return !slices.Contains([]string{"master", "primary", "replica", "slave"}, strings.ToLower(s.Args[3]))
	case s.Is("ACL"): // a client may lose its user
		return s.Is("ACL", "DELUSER") || s.Is("ACL", "LOAD")
	}
	return s.Is("CLIENT", "KILL") || s.Is("SHUTDOWN") || s.Is("DEBUG", "RESTART") || s.Is("DEBUG", "CRASH-AND-RECOVER")
}

// closesSender reports whether a command may close its own connection.
func (r *run) closesSender(s *trace.Step) bool {
	if s.Is("QUIT") || s.Is("POST") || s.Is("HOST:") { // a server takes the last two for HTTP
		return true
	}
	// A node that gets a new master disconnects its blocked clients (blocked.c:disconnectAllBlockedClients). A flush and a module's
	// command block while a thread works for them.
	c := r.server.Catalog.Named(s.Args)
	if c == nil || !r.elects && !r.reattaches {
		return false
	}
	return c.Blocks || strings.HasPrefix(c.Name, "wait") || strings.Contains(c.Name, "flush") || c.Group() == "module"
}

// mayHaveOverflowed reports whether the node's log says that a client's replies were too large, or cannot say so. If the log has no such
// line in Redis's words, the node's count of these clients says how many connections are excused.
func (r *run) mayHaveOverflowed(c *conn) (bool, error) {
	if slices.Contains(r.directives, "loglevel") || c.node.server.Standard(&r.setup, "loglevel") == "nothing" {
		return true, nil
	}
	if logged := overflowed.FindAllStringSubmatch(c.node.Log(), -1); logged != nil {
		id := c.state().id
		return slices.ContainsFunc(logged, func(m []string) bool { return id == "" || m[1] == id }), nil
	}
	stats, err := c.node.info("stats")
	count, _ := strconv.Atoi(stats["client_output_buffer_limit_disconnections"]) // a missing one excuses nothing
	if r.overflows == nil {
		r.overflows = map[*node]int{}
	}
	r.overflows[c.node]++
	r.spent = true // the count would excuse a connection of each later episode too
	return r.overflows[c.node] <= count, err
}

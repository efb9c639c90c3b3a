package execute

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// checkInvariants checks every running node of the side for what must always be true of a cluster node, whatever the case is about. A violation is a
// failure of the server.
func (s *side) checkInvariants(ctx context.Context, out Output) error {
	if f := s.crashed(); f != nil {
		return &faultError{*f}
	}
	for _, name := range s.order {
		n := s.nodes[name]
		n.denied = n.denied || n.auth
		if !n.isChecked() || n.peer || s.builder != nil && s.builder.Pending() {
			continue
		}
		if n.checksDeferred = s.checkAtEnd; n.checksDeferred {
			n.freshCheckDue = true
			if !n.checker.Closed() {
				n.checker.Close() // an idle timeout could close it unnoticed
			}
			continue
		}
		id, err := s.checkNode(ctx, n)
		if err != nil {
			return err
		}
		if id != "" {
			s.names.Rename(name, id)
		}
		if out.ErrorReply && !s.trusted && !n.refuses {
			if err := s.unlessSetAside(s.checkAfterError(ctx, n, out)); err != nil {
				return err
			}
		}
	}
	return s.checkLogs()
}

// checkLogs fails if a node has logged a crash report and kept running.
func (s *side) checkLogs() error {
	for _, name := range s.order {
		n := s.nodes[name]
		if n.down || s.trusted {
			continue
		}
		if r := crash.Survived(n.live); r != nil {
			f := n.broken("it logged a crash report and kept running: %s\n%s", r.Key(), r.Excerpt())
			f.Report = r.Key()
			if err := s.unlessSetAside(f); err != nil {
				return err
			}
		}
	}
	if f := s.crashed(); f != nil { // the node exited after logging the report
		return &faultError{*f}
	}
	return nil
}

func (n *node) broken(format string, args ...any) *faultError {
	return &faultError{verdict.Fault{Kind: verdict.FaultInvariant, Node: n.name, Detail: fmt.Sprintf(format, args...)}}
}

// unanswered returns the failure of a node that did not answer a check: a crash or a hang if the node has one, and otherwise a broken invariant.
func (n *node) unanswered(ctx context.Context, what string, err error) error {
	if fault := n.explain(ctx, nil); fault != nil {
		return fault
	}
	f := n.broken("%s: %v", what, err)
	f.Timing = client.IsTimeout(err)
	return f
}

// checkConn is the harness's own connection to a node.
func (n *node) checkConn(ctx context.Context) (*client.Conn, error) {
	if !n.checker.Closed() {
		return n.checker, nil
	}
	c, err := n.dialUntraced(ctx)
	if err != nil {
		return nil, n.explain(ctx, err)
	}
	n.checker = c
	return c, nil
}

// checkNode checks a node's invariants and returns its id, or "" if the node refuses PING or lacks CLUSTER NODES. A node of a trusted side, whose
// invariants the recording has proven, is only asked for its id, so that both sides make one round trip between steps.
func (s *side) checkNode(ctx context.Context, n *node) (id string, err error) {
	c, err := n.checkConn(ctx)
	if err != nil {
		return "", err
	}
	var locked bool
	if s.trusted {
		id, err = c.ID()
		locked = id == ""
	} else {
		c.Strict, c.Restricted = s.strict, s.traits.RestrictsUser
		id, locked, err = c.Check(n.missing)
		c.Strict, n.denied = false, n.denied || c.Denied
		if locked && s.strict && !s.traits.ExplainsRefusal(c.Refusal) { // otherwise a server could escape every check
			return "", s.unlessSetAside(n.broken("PING is refused: -%s", c.Refusal))
		}
	}
	for _, err := range failure.OfCheck(err) {
		broken, isBroken := errors.AsType[*client.Broken](err)
		if !isBroken {
			c.Close()
			return "", s.unlessSetAside(n.unanswered(ctx, "an idle connection did not answer PING, CLUSTER NODES, ROLE, INFO and DBSIZE", err))
		}
		fault := s.unlessSetAside(n.broken("%s", broken.What))
		switch {
		case fault != nil && broken.Announced && s.targetOnly:
			return "", nil
		case fault != nil:
			return "", fault
		}
	}
	n.refuses, n.denied = locked, n.denied || locked && !s.trusted
	return id, nil
}

// checkAfterError runs checkFresh, unless this server has already survived the same error from the same command in this run. In that case
// the check is deferred to the end of the case.
func (s *side) checkAfterError(ctx context.Context, n *node, out Output) error {
	n.freshCheckDue = true
	code, _, _ := strings.Cut(out.Lines[len(out.Lines)-1], " ")
	return s.proven.prove(ctx, s.budget, stateOf(s.role, n.driver, "after "+code+" of "+out.Kind), func() error {
		n.freshCheckDue = false
		return n.checkFresh(ctx)
	})
}

// checkDeferred runs the checks that were deferred to the end of the case.
func (s *side) checkDeferred(ctx context.Context) *verdict.Fault {
	for _, name := range s.order {
		n := s.nodes[name]
		if !n.freshCheckDue || !n.reachable() {
			continue
		}
		if n.checksDeferred {
			id, err := s.checkNode(ctx, n)
			if err != nil {
				return s.fault(ctx, err)
			}
			if id != "" {
				s.names.Rename(name, id)
			}
		}
		if err := s.unlessSetAside(n.checkFresh(ctx)); err != nil {
			return s.fault(ctx, err)
		}
	}
	if err := s.checkLogs(); err != nil {
		return s.fault(ctx, err)
	}
	return nil
}

// checkFresh verifies that a node still serves a new connection after an error reply.
func (n *node) checkFresh(ctx context.Context) error {
	c, err := n.dialUntraced(ctx)
	if err != nil {
		return n.explain(ctx, err)
	}
	defer c.Close()
	if err := c.Serves(); err != nil {
		return n.unanswered(ctx, "after an error reply a fresh connection did not answer PING, GET and EVAL_RO", err)
	}
	return nil
}

// save makes a node write its nodes.conf. If the case has restricted the default user, the node may refuse, and the file stays unchanged.
func (n *node) save(ctx context.Context, restricted bool) error {
	c, err := n.checkConn(ctx)
	if err != nil {
		return err
	}
	_, err = c.Text("CLUSTER", "SAVECONFIG")
	if refused, ok := errors.AsType[*client.ReplyError](err); ok {
		if restricted && strings.HasPrefix(refused.Text, "NOPERM ") {
			n.denied = true
			return nil
		}
		// Only in a case with the header "probe: end" may a node have begun to load data since the last check.
		if n.checksDeferred && strings.HasPrefix(refused.Text, "LOADING ") && isLoading(c) {
			n.denied = true
			return nil
		}
		return n.broken("CLUSTER SAVECONFIG answers -%s", refused.Text)
	}
	return err
}

// isLoading reports whether a node refuses even PING because it is loading data.
func isLoading(c *client.Conn) bool {
	reply, err := c.Do("PING")
	return err == nil && reply.IsError() && strings.HasPrefix(string(reply.Str), "LOADING ")
}

package drive

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// drain lifts whatever holds clients back, waits for every reply, and closes the connections.
func (r *run) drain() error {
	r.at++
	for _, n := range r.nodes {
		n.resume()
	}
	for _, c := range r.all {
		if !c.state().closed {
			c.queueEnd()
			c.mute(false)
			c.flush(0)
		}
	}
	err := r.awaitReplies()
	for _, c := range r.all {
		r.disconnect(c)
	}
	if err == nil {
		err = r.liftLimits()
	}
	for _, c := range r.all {
		s := c.state()
		if s.violation == nil && err == nil {
			s.violation, err = r.hungUp(c)
		}
		if s.violation != nil || s.replyMode == counted && s.complete() {
			r.record(s.violation)
		} else {
			r.Facts.Add(outcome.NotPromised, 1)
		}
	}
	return err
}

// writeWait is how long the last requests of a connection may take to reach its socket. The socket buffer fills up if the node does not read.
const writeWait = time.Second

// disconnect closes a connection once everything that the trace sent on it has been written. On some connections, such as a replica's, no reply
// confirms that.
func (r *run) disconnect(c *conn) {
	_, _ = r.poll(writeWait, func() (bool, error) { return c.socket.Flushed(), nil }) // it fails only if the run is given up
	c.close()
}

// liftLimits restores the directives that could get in the way of the checks.
func (r *run) liftLimits() error {
	if err := r.restoreDirectives(IsLifted); err != nil || !r.keepsExpired {
		return err
	}
	return r.each(func(n *node) error {
		_, err := n.do("DEBUG", "SET-ACTIVE-EXPIRE", "1")
		return err
	})
}

// IsLifted reports whether a directive that a trace has set gets its old value before the checks.
func IsLifted(name string) bool { return !formats.MatchString(name) }

// waits reports whether a reply is still due.
func (c *conn) waits() bool {
	s := c.state()
	expectsMore := s.replyMode == streaming || s.replyMode == counted && len(s.open) > 0
	return !s.closed && !s.complete() && expectsMore
}

func (r *run) awaitReplies() error {
	lift := sync.OnceValue(r.liftLimits)
	for _, c := range r.all {
		if c.waits() {
			r.world.await(c, replyWait)
		}
		for c.waits() {
			if err := lift(); err != nil {
				return err
			}
			// In a cluster that is reshaped, a node may wait for a peer that the trace has only pretended to be.
			if overdue, err := r.awaitNext(c); err != nil || overdue != nil && r.reshaped {
				return err
			} else if overdue != nil {
				return overdue
			}
		}
	}
	return nil
}

// notBlocked matches the line of CLIENT LIST for a client that waits for nothing.
var notBlocked = lazyre.New(` flags=[^b ]+ .* omem=0 `)

// awaitNext waits for one more reply. A client that the server itself reports as idle gets only a fraction of the timeout.
func (r *run) awaitNext(c *conn) (overdue *record.Violation, _ error) {
	const parts = 6
	s, line, idle := c.state(), resp.Value{}, 0
	moved := func() bool { return !c.waits() || c.state().answered > s.answered }
	for part := 0; part < parts && idle < 2; part++ {
		done, err := r.poll(r.patience/parts, func() (_ bool, err error) {
			if !moved() {
				err = r.release(c)
			}
			return moved(), err
		})
		if done || err != nil {
			return nil, err
		}
		if line, err = c.node.do("CLIENT", "LIST", "ID", s.id); err != nil {
			return nil, err
		} else if notBlocked.Match(line.Str) {
			idle++
		}
	}
	return record.Violated(record.Replies, "a reply never comes", "%s waits for %.40q\n%s", c.actor, append(slices.Clip(s.open), request{})[0].args, line.Str).AsTimeout(), nil
}

// release unblocks a connection. If it waits for a key, the same command is first tried in a transaction, where it cannot block: it must
// find nothing.
func (r *run) release(c *conn) error {
	if err := r.each((*node).wake); err != nil {
		return err
	}
	s, n := c.state(), c.node
	if !n.server.Unblocks {
		_, err := n.do("PING")
		return err
	} else if s.id == "" {
		return r.releaseUnknown(n)
	}
	unblock := []string{"CLIENT", "UNBLOCK", s.id, "ERROR"}
	var both []resp.Value
	if r.waitsForKey(&s) && n.server.Has("multi") && !r.reshaped {
		replies, err := n.ask([]string{"MULTI"}, s.open[0].args, unblock, []string{"EXEC"})
		if err != nil {
			return err
		}
		both = replies[3].Elems
	}
	if len(both) != 2 {
		if blocked, err := n.isBlocked(s.id); !blocked {
			return err
		}
		reply, err := n.do(unblock...)
		if both = []resp.Value{{Kind: resp.Error}, reply}; err != nil {
			return err
		}
	}
	if both[1].Int != 1 {
		return nil
	}
	// The error shows which command was blocked. The client may have been ahead of the replies that were read.
	_, err := r.poll(r.patience, func() (bool, error) { return !c.waits() || c.state().unblocked > s.unblocked, nil })
	switch got := both[0]; {
	case got.IsError() || c.state().unblocked != s.answered+1:
	case got.Nil:
		r.record(nil)
	default:
		r.record(record.Violated(record.Blocked, "a client stays blocked on a key that is ready", "%s waits in %.40q, which gives another client %.80q",
			c.actor, s.open[0].args, resp.Text(got)))
	}
	return err
}

// blockedID matches the id of a blocked client in CLIENT LIST.
var blockedID = lazyre.New(`(?m)^id=(\d+) .* flags=\w*b`)

// releaseUnknown unblocks the clients of a node whose ids are not known. A node that runs a busy script refuses CLIENT ID.
// Whether their keys were ready stays undecided.
func (r *run) releaseUnknown(n *node) error {
	list, err := n.do("CLIENT", "LIST")
	for _, m := range blockedID.FindAllStringSubmatch(string(list.Str), -1) {
		if slices.ContainsFunc(r.all, func(c *conn) bool { return c.node == n && !c.state().closed && c.state().id == m[1] }) {
			continue
		}
		blocked, err := n.isBlocked(m[1])
		if blocked {
			var reply resp.Value
			reply, err = n.do("CLIENT", "UNBLOCK", m[1], "ERROR")
			r.Facts.Add(outcome.Undecided, int(reply.Int))
		}
		if err != nil {
			return err
		}
	}
	return err
}

func (r *run) waitsForKey(s *progress) bool {
	if s.replyMode != counted || len(s.open) == 0 {
		return false
	}
	c := r.server.Catalog.Named(s.open[0].args)
	return c != nil && c.Blocks && c.Keyed
}

// isBlocked reports whether a client is in a command that may block for ever. One that is only paused is left alone, so that every
// CLIENT UNBLOCK that matters to a finding is in its trace.
func (n *node) isBlocked(id string) (bool, error) {
	line, err := n.do("CLIENT", "LIST", "ID", id)
	_, rest, listed := strings.Cut(string(line.Str), " cmd=")
	name, _, _ := strings.Cut(rest, " ")
	c := n.server.Catalog.ByName[name]
	mayWait := c != nil && c.Blocks || strings.HasPrefix(name, "wait")
	return err == nil && (!listed || mayWait), err
}

// restoreDirectives resets the chosen directives that the trace has set to their startup values.
func (r *run) restoreDirectives(chosen func(name string) bool) error {
	return r.each(func(n *node) error {
		var commands [][]string
		for _, name := range slices.Compact(slices.Sorted(slices.Values(r.directives))) {
			if _, listed := n.server.Directives[name]; listed && chosen(name) {
				commands = append(commands, []string{"CONFIG", "SET", name, n.server.Standard(&r.setup, name)})
			}
		}
		_, err := n.ask(commands...)
		return err
	})
}

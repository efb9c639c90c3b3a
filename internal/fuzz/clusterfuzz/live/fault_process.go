package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/internal/base/crash"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/check"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// launch starts a server as a member, with the files of the directory inherit if that is not empty.
func (c *cluster) launch(ctx context.Context, m *member, s *Server, inherit string) error {
	spec := c.spec(m, s)
	spec.Inherit = inherit
	n, err := s.Driver.Start(ctx, spec)
	if err != nil {
		return startFailure(inherit != "", err)
	}
	var old oracle.Node
	c.locked(func() { old, m.node, m.server = m.node, n, s })
	if old != nil {
		log := old.Log()
		c.locked(func() { m.lane.Log += log })
		if err := old.Stop(); err != nil {
			return err
		}
	}
	return c.started(ctx, m, n)
}

// startFailure blames the server only if it exited. A start that takes too long may be the machine's fault.
func startFailure(onFiles bool, err error) error {
	exit, exited := errors.AsType[*oracle.ExitError](err)
	switch {
	case exited && exit.Crashed:
		return crashed(exit)
	case exited && onFiles:
		return record.Violated(record.Restarts, "a node does not start from its files", "%v", exit)
	}
	return fmt.Errorf("%w: %w", ErrSetup, err)
}

func crashed(exit *oracle.ExitError) *record.Violation {
	return record.Violated(record.Crash, cmp.Or(exit.Cause, "a node ends with "+exit.Status), "%v", exit)
}

// checkLog looks for a report that a node has survived, such as UBSan's.
func (c *cluster) checkLog(m *member, n oracle.Node) {
	if r := crash.Survived(n); r != nil {
		c.locked(func() { c.violate(record.Violated(record.Logged, r.Key(), "%s: %s", m.name, r.Excerpt())) })
	}
}

// started watches a server that has just come up, and checks that it is the node that it was.
func (c *cluster) started(ctx context.Context, m *member, n oracle.Node) error {
	var life int
	c.locked(func() {
		m.life++
		life, m.down, m.paused = m.life, false, false
	})
	dir := ""
	if housed, ok := n.(oracle.Housed); ok && !c.Lacks().Has(feature.NodesConf) {
		dir = housed.Dir()
	}
	c.bus.Restarted(m.name, dir)
	c.locked(func() { m.dir = dir })
	done := n.Done()
	c.background.Go(func() {
		select {
		case <-ctx.Done():
		case <-done:
			exit, _ := errors.AsType[*oracle.ExitError](n.Err())
			c.locked(func() {
				if exit != nil && (exit.Crashed || m.life == life) {
					c.show(m, record.Change{State: record.Down})
					c.violate(crashed(exit))
				}
			})
		}
	})
	var v *check.View
	if err := c.await(ctx, hangLimit, func() (why *record.Violation) {
		var err error
		if v, err = m.look(ctx, false); err != nil {
			return record.Violated(record.Hang, "a node does not answer CLUSTER NODES after its start", "%s: %v", m.name, err)
		}
		return nil
	}); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if m.id == "" {
		c.identify(m, v.Self.ID)
	} else if m.id != v.Self.ID {
		return record.Violated(record.Restarts, "a node has another id after a restart", "%s was %s and is %s", m.name, m.id, v.Self.ID)
	}
	return nil
}

// markDown records that the operator ends a node, and returns it. It returns nil for a node that is down already.
func (c *cluster) markDown(m *member) oracle.Node {
	var n oracle.Node
	c.locked(func() { n = m.node })
	c.checkLog(m, n)
	c.mu.Lock()
	defer c.mu.Unlock()
	if m.down {
		return nil
	}
	m.life++
	m.down, m.paused, c.stopped = true, false, true
	c.bus.Restarted(m.name, "")
	c.show(m, record.Change{State: record.Down})
	c.endIsolation(m)
	return n
}

// kill sends SIGKILL.
func (c *cluster) kill(m *member) error {
	n := c.markDown(m)
	if n == nil {
		return skip("it is down")
	}
	return c.killUnsaved(m, n)
}

// killUnsaved kills a node that has been marked as down. That is a fault, and may lose its data.
func (c *cluster) killUnsaved(m *member, n oracle.Node) error {
	c.locked(func() {
		c.fault()
		m.stale = m.stale || !c.durable || m.copied
	})
	defer m.hangUp()
	return n.Kill()
}

// shutDown ends a node so that it keeps its data. If it refuses, it is killed.
func (c *cluster) shutDown(ctx context.Context, m *member) error {
	// Redis refuses to shut down while it writes the first append-only file after a sync.
	if err := c.await(ctx, hangLimit, func() *record.Violation { return c.checkIdle(ctx, m) }); err != nil {
		return err
	}
	n := c.markDown(m)
	if n == nil {
		return nil
	}
	defer m.hangUp()
	_, err := m.do(ctx, "SHUTDOWN", "SAVE")
	if _, refused := errors.AsType[*refusal](err); refused {
		return c.killUnsaved(m, n)
	}
	return c.await(ctx, hangLimit, func() *record.Violation {
		select {
		case <-n.Done():
			return nil
		default:
			return record.Violated(record.Hang, "a node does not exit after SHUTDOWN", "%s", m.name)
		}
	})
}

// checkIdle fails while a node writes its files in the background.
func (c *cluster) checkIdle(ctx context.Context, m *member) *record.Violation {
	reply, _ := m.do(ctx, "INFO", "persistence") // the monitor reports a node that does not answer
	for _, name := range []string{"aof_rewrite_in_progress", "aof_rewrite_scheduled", "rdb_bgsave_in_progress"} {
		if check.Field(string(reply.Str), name) == "1" {
			return record.Violated(record.Hang, "a background save does not end", "%s has %s", m.name, name)
		}
	}
	return nil
}

// start restarts a node that is down, as the given server, or as the same one if that is nil.
func (c *cluster) start(ctx context.Context, m *member, s *Server) error {
	c.mu.Lock()
	n, down, same := m.node, m.down, s == nil || s == m.server
	// A master that comes back without its data, before it is replaced, empties its replicas.
	if down && m.stale && c.masters[m.shard] == m {
		c.exposure.shards[m.shard].amnesia = true
	} else if down && m.stale && m.seen != nil && !m.seen.Self.Slots.Empty() && !c.everMasters[m] {
		c.exposure.reshuffled, c.exposure.shards[m.shard].amnesia = true, true // it was added as a master of migrated slots
	}
	c.mu.Unlock()
	if !down {
		return skip("it is running")
	}
	defer c.load.Visit(ctx, m.index)
	if same {
		if err := n.Restart(ctx); err != nil {
			return startFailure(true, err)
		}
		return c.started(ctx, m, n)
	}
	housed, ok := n.(oracle.Housed)
	if !ok {
		return fmt.Errorf("cannot access the files of %s: slotdiff does not know this server's directory", m.name)
	}
	return c.launch(ctx, m, s, housed.Dir())
}

// startAll starts the nodes that are down and resumes those that are paused.
func (c *cluster) startAll(ctx context.Context) error {
	return each(c.members, func(m *member) error {
		if err := c.resume(m); err != nil {
			return err
		}
		return ignoreSkip(c.start(ctx, m, nil))
	})
}

func (c *cluster) pause(ctx context.Context, m *member, d time.Duration) error {
	c.mu.Lock()
	n, life, idle := m.node, m.life, m.down || m.paused
	if !idle {
		m.paused = true
		c.bus.Skew(m.name)
		c.net.stall(m.index, d)
		c.fault()
		c.show(m, record.Change{State: record.Paused})
	}
	c.mu.Unlock()
	if idle {
		return skip("it is not running")
	}
	m.signals.Lock()
	defer m.signals.Unlock()
	c.after(ctx, d, func() {
		var same bool
		if c.locked(func() { same = m.life == life }); same {
			_ = c.resume(m) // it fails only if the node has ended, which is reported
		}
	})
	_ = n.Pause() // the same
	return nil
}

func (c *cluster) resume(m *member) error {
	m.signals.Lock()
	defer m.signals.Unlock()
	c.mu.Lock()
	n, paused := m.node, m.paused
	c.mu.Unlock()
	if !paused {
		return nil
	}
	defer c.locked(func() { m.paused = false })
	return n.Resume()
}

// after calls f in the background once d has passed, unless the run ends first.
func (c *cluster) after(ctx context.Context, d time.Duration, f func()) {
	c.background.Go(func() {
		if c.sleep(ctx, d) {
			f()
		}
	})
}

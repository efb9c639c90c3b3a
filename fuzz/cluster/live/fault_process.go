package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// launch starts a server as a member, with the files of the directory inherit if that is not empty.
func (o *operator) launch(ctx context.Context, m *member, s *Server, inherit string) error {
	spec := o.spec(m, s)
	spec.Inherit = inherit
	n, err := o.net.world.start(ctx, m.index, s, spec)
	if err != nil {
		return startFailure(inherit != "", err)
	}
	s.AwaitStart(ctx, n)
	var old oracle.Node
	o.locked(func() { old, m.node, m.server = m.node, n, s })
	if old != nil {
		log := old.Log()
		o.locked(func() { m.lane.Log += log })
		if err := old.Stop(); err != nil {
			return err
		}
	}
	return o.started(ctx, m, n)
}

// startFailure returns a violation, unless no server was started. A start that takes too long may be the machine's fault, as for any cluster that
// does not form.
func startFailure(onFiles bool, err error) error {
	exit, exited := errors.AsType[*oracle.ExitError](err)
	switch {
	case exited && exit.Failed():
		return crashed(exit)
	case exited && onFiles:
		return record.Violated(record.Restarts, "a node does not start from its files", "%v", exit)
	}
	if failed, ok := errors.AsType[*oracle.StartError](err); exited || ok && failed.OfServer() {
		return record.Violated(record.Forms, "a node does not start", "%v", err)
	}
	return fmt.Errorf("cannot start a node: %w", err)
}

func crashed(exit *oracle.ExitError) *record.Violation {
	v := record.Exited(exit)
	v.Cause = cmp.Or(exit.Cause, "a node ends with "+exit.Status)
	return &v
}

// checkLog looks for a command that a node has not applied, and for a report that it has survived, such as UBSan's.
func (o *operator) checkLog(m *member, n oracle.Node) {
	for _, v := range check.Applied(m.name, n.Log()) {
		o.locked(func() { o.violate(v) })
	}
	if r := crash.Survived(driverNode(n)); r != nil {
		v := record.Survived(r)
		v.Detail = m.name + ": " + v.Detail
		o.locked(func() { o.violate(&v) })
	}
}

// started watches a server that has just come up, and checks that it is the node that it was.
func (o *operator) started(ctx context.Context, m *member, n oracle.Node) error {
	n.AllowExit(false)
	var life int
	o.locked(func() {
		m.life++
		life, m.down, m.paused, m.moved = m.life, false, false, false
	})
	dir := ""
	if housed, ok := driverNode(n).(oracle.Housed); ok && !o.Lacks().Has(feature.NodesConf) {
		dir = housed.Dir()
	}
	o.bus.Restarted(m.name, dir)
	o.locked(func() { m.dir = dir })
	o.checkLog(m, n)
	done := n.Done()
	o.background.Go(ctx, func() {
		if !clock.Await(ctx, done) {
			return
		}
		exit, _ := errors.AsType[*oracle.ExitError](n.Err())
		o.locked(func() {
			if exit != nil && (exit.Failed() || m.life == life) {
				o.show(m, record.Change{State: record.Down})
				o.violate(crashed(exit))
			}
		})
	})
	if o.awaitsHook() {
		o.name(ctx, m)
		return nil
	}
	var v *check.View
	if err := o.await(ctx, hangLimit, func() (why *record.Violation) {
		var err error
		if v, err = m.look(ctx, false); err != nil {
			return record.Violated(record.Hang, "a node does not answer CLUSTER NODES after its start", "%s: %v", m.name, err)
		}
		return nil
	}); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if m.id == "" {
		o.identify(m, v.Self.ID)
	} else if m.id != v.Self.ID {
		return record.Violated(record.Restarts, "a node has another id after a restart", "%s was %s and is %s", m.name, m.id, v.Self.ID)
	}
	return nil
}

// awaitsHook reports whether a node that has just started may have no view until the hook has run.
func (o *operator) awaitsHook() bool { return (o.Old.Late|o.New.Late)&client.NoClusterNodes != 0 }

// name gives a node that awaits the hook the id that it reports, or else one for the hook to assign. The views later show whether it has kept it.
func (o *operator) name(ctx context.Context, m *member) {
	reply, _ := m.do(ctx, "CLUSTER", "MYID") // the hook fails if the node does not answer
	o.mu.Lock()
	defer o.mu.Unlock()
	if m.id == "" {
		o.identify(m, cmp.Or(client.Listing(reply), puppet.ID(0, m.name).String()))
	}
}

// markDown records that the operator ends a node, and returns it. It returns nil for a node that is down already.
func (o *operator) markDown(m *member) oracle.Node {
	var n oracle.Node
	o.locked(func() { n = m.node })
	o.checkLog(m, n)
	o.mu.Lock()
	defer o.mu.Unlock()
	if m.down {
		return nil
	}
	m.life++
	m.down, m.paused, m.trap, o.stopped = true, false, nil, true
	o.bus.Restarted(m.name, "")
	o.show(m, record.Change{State: record.Down})
	o.endIsolation(m)
	return n
}

// kill sends SIGKILL.
func (o *operator) kill(m *member) error {
	n := o.markDown(m)
	if n == nil {
		return skip("it is down")
	}
	return o.killUnsaved(m, n.Kill)
}

// killUnsaved kills a node that has been marked as down. That is a fault, and may lose its data.
func (o *operator) killUnsaved(m *member, kill func() error) error {
	o.locked(func() {
		o.fault()
		m.stale = m.stale || !o.durable || m.copied
	})
	defer m.hangUp()
	return kill()
}

// shutDown ends a node so that it keeps its data. If it refuses, it is killed.
func (o *operator) shutDown(ctx context.Context, m *member) error {
	// Redis refuses to shut down while it writes the first append-only file after a sync.
	if err := o.await(ctx, hangLimit, func() *record.Violation { return o.checkIdle(ctx, m) }); err != nil {
		return err
	}
	n := o.markDown(m)
	if n == nil {
		return nil
	}
	defer m.hangUp()
	n.AllowExit(true)
	_, err := m.do(ctx, "SHUTDOWN", "SAVE")
	if _, refused := errors.AsType[*refusal](err); refused {
		return o.killUnsaved(m, n.Kill)
	}
	return o.await(ctx, hangLimit, func() *record.Violation {
		select {
		case <-n.Done():
			return nil
		default:
			return record.Violated(record.Hang, "a node does not exit after SHUTDOWN", "%s", m.name)
		}
	})
}

// checkIdle fails while a node writes its files in the background.
func (o *operator) checkIdle(ctx context.Context, m *member) *record.Violation {
	reply, _ := m.do(ctx, "INFO", "persistence") // the monitor reports a node that does not answer
	for _, name := range []string{"aof_rewrite_in_progress", "aof_rewrite_scheduled", "rdb_bgsave_in_progress"} {
		if state.ParseInfo(reply)[name] == "1" {
			return record.Violated(record.Hang, "a background save does not end", "%s has %s", m.name, name)
		}
	}
	return nil
}

// start restarts a node that is down, as the given server, or as the same one if that is nil.
func (o *operator) start(ctx context.Context, m *member, s *Server) error {
	o.mu.Lock()
	n, down, old := m.node, m.down, m.server
	lostSlotData := down && m.stale && m.seen != nil && !m.seen.Self.Slots.Empty()
	// A master that comes back without its data, before it is replaced, empties its replicas.
	if down && m.stale && o.masters[m.shard] == m {
		o.exposure.shards[m.shard].amnesia = true
	} else if lostSlotData && !o.everMasters[m] {
		o.exposure.reshuffled, o.exposure.shards[m.shard].amnesia = true, true // it was added as a master of migrated slots
	}
	o.mu.Unlock()
	if !down {
		return skip("it is running")
	}
	moved, err := o.relocate(m)
	if err != nil {
		return err
	}
	defer o.load.Visit(ctx, m.index)
	if s = cmp.Or(s, old); s == old && !moved {
		if err := n.Restart(ctx); err != nil {
			return startFailure(true, err)
		}
		return o.started(ctx, m, n)
	}
	housed, ok := driverNode(n).(oracle.Housed)
	if !ok || housed.Dir() == "" {
		return fmt.Errorf("cannot access the files of %s: slotdiff does not know this server's directory", m.name)
	}
	return o.launch(ctx, m, s, housed.Dir())
}

// startAll starts the nodes that are down and resumes those that are paused.
func (o *operator) startAll(ctx context.Context) error {
	return each(ctx, o.members, func(m *member) error {
		if err := o.resume(ctx, m); err != nil {
			return err
		}
		return ignoreSkip(o.start(ctx, m, nil))
	})
}

func (o *operator) pause(ctx context.Context, m *member, d time.Duration) error {
	o.mu.Lock()
	n, life, idle := m.node, m.life, m.down || m.paused
	if !idle {
		m.paused = true
		o.bus.Skew(m.name)
		o.net.stall(m.index, d)
		o.fault()
		o.show(m, record.Change{State: record.Paused})
	}
	o.mu.Unlock()
	if idle {
		return skip("it is not running")
	}
	m.signals.Lock(ctx)
	defer m.signals.Unlock()
	o.after(ctx, d, func() {
		var same bool
		if o.locked(func() { same = m.life == life }); same {
			_ = o.resume(ctx, m) // it fails only if the node has ended, which is reported
		}
	})
	_ = n.Pause() // like resume, it fails only if the node has exited
	return nil
}

func (o *operator) resume(ctx context.Context, m *member) error {
	m.signals.Lock(ctx)
	defer m.signals.Unlock()
	o.mu.Lock()
	n, paused := m.node, m.paused
	o.mu.Unlock()
	if !paused {
		return nil
	}
	defer o.locked(func() { m.paused = false })
	return n.Resume()
}

// after calls f in the background once d has passed, unless the run ends first.
func (o *operator) after(ctx context.Context, d time.Duration, f func()) {
	o.background.Go(ctx, func() {
		if o.sleep(ctx, d) {
			f()
		}
	})
}

package container

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

type node struct {
	launch.Node

	d             *Driver
	borrowedPorts bool // the caller owns the ports, and may give them to another server
	box           *box // written only by start

	paused bool // guarded by Ops
	// unregister ends the measuring of the server at the node's ports. It is nil before the first start, and guarded by Ops.
	unregister func()

	mu      sync.Mutex
	wanted  bool            // the server was stopped on purpose
	done    <-chan struct{} // of the current incarnation
	lastLog string          // the final log, once the node is stopped
	mark    int             // the length of the log when the current incarnation started
	started time.Time       // when the current incarnation started
	reports *crash.Watcher  // of the current incarnation
}

func (d *Driver) start(ctx context.Context, spec oracle.NodeSpec) (*node, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(d.nodes.Closing, cancel)()
	return launch.Start(spec, func() (*node, error) { return d.startOnce(ctx, spec) })
}

func (d *Driver) startOnce(ctx context.Context, spec oracle.NodeSpec) (*node, error) {
	n := &node{d: d, borrowedPorts: spec.Port != nil, started: time.Now()}
	n.TLS = transport.In(ctx)
	n.Ops.Lock()
	defer n.Ops.Unlock()
	if err := d.nodes.Add(&n.Node, spec, n.Stop); err != nil {
		return nil, err
	}
	err := n.occupy(ctx, spec)
	if err == nil {
		err = n.verify(ctx)
	} else if _, ok := errors.AsType[*oracle.StartError](err); !ok {
		err = n.Failed("start", err)
	}
	if err != nil {
		return nil, errors.Join(err, n.stop(false))
	}
	return n, nil
}

// prepare replaces the files of the node's container with those of the spec.
func (n *node) prepare(spec oracle.NodeSpec) error {
	if err := n.box.clear(); err != nil {
		return err
	}
	logfile, own := "", n.Own(n.box.inside)
	if !n.d.custom() {
		logfile, own = n.box.inside+"/"+logName, append(n.d.image.modules(), own...)
	}
	return n.Populate(n.box.dir, spec, n.box.conf, n.d.defaults.Conf(n.Port, n.box.inside, logfile, own), logName)
}

// occupy runs the node in an idle server's box if one still works, and otherwise in a new one.
func (n *node) occupy(ctx context.Context, spec oracle.NodeSpec) error {
	ctx, cancel := n.d.engineLimit(ctx)
	defer cancel()
	for b := n.d.takeIdle(spec.Shared); b != nil; b = n.d.takeIdle(spec.Shared) {
		n.box = b
		if err := b.leaveIdle(ctx, func() error { return n.prepare(spec) }); err == nil {
			return nil
		}
		n.box = nil
		if err := b.remove(); err != nil {
			return err
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	var b *box
	var err error
	switch {
	case n.d.custom():
		b, err = n.d.create(ctx, n.Place(mount).Expand(n.d.cmd), false)
	case spec.Shared && n.d.host() != nil:
		b, err = n.d.newGuest(n.d.host())
	default:
		b, err = n.d.create(ctx, nil, false)
	}
	if err != nil {
		return err
	}
	n.box = b
	if err := n.prepare(spec); err != nil {
		return err
	}
	return b.start(ctx)
}

// verify waits until the server is ready, and checks that the server that answers on the port is the one in this container.
func (n *node) verify(ctx context.Context) error {
	meter := n.box.meter
	ctx, cancel := n.Starting(ctx, meter, n.d.opt.StartTimeout)
	defer cancel()
	n.mu.Lock()
	n.unregister = meter.Serve(n.Addr(), n.BusAddr())
	n.done = n.box.doneChan()
	n.reports = crash.NewWatcher(meter, n.box.written(n.started), n.done)
	n.mu.Unlock()
	log := func() string {
		log := n.box.log()
		if log = log[min(n.mark, len(log)):]; !n.d.custom() && !strings.Contains(log, launch.ReadyLine) {
			log = n.box.output(ctx, "30") + log // first, because an excerpt shows the end
		}
		return log
	}
	fail := func(stage string, cause error) error {
		log := log()
		if launch.AddressInUse(log) && (!n.d.learning || launch.Occupied(n.Addr(), n.BusAddr())) {
			cause = fmt.Errorf("%w: %w", launch.ErrPortTaken, cause)
		}
		if _, ok := errors.AsType[*oracle.ExitError](cause); ok {
			log = "" // the cause already includes it
		}
		cause = resources.Note(cause)
		return &oracle.StartError{Node: n.Name(), Stage: stage, Cause: cause, Log: oracle.LogExcerpt(log), Addr: n.Addr(), Bus: n.BusAddr()}
	}
	await := n.awaitPing
	if !n.d.custom() {
		await = func(ctx context.Context) error { return n.box.awaitReady(ctx, n.mark) }
	}
	if err := await(ctx); err != nil {
		if errors.Is(err, launch.ErrEnded) {
			err = n.exitError(log())
		}
		return fail("wait for readiness", err)
	}
	n.SetServing(true)
	if n.d.custom() {
		return nil
	}
	c := probe.ClientOver(n.TLS, n.Addr())
	defer c.Close()
	text, err := c.Info(ctx, "server").Result()
	if launch.Locked(err, n.Directives) {
		return nil // its log has said that it listens
	}
	if err != nil {
		return fail("check identity", err)
	}
	if want := "config_file:" + n.box.confPath() + "\r\n"; !strings.Contains(text, want) {
		return fail("check identity", fmt.Errorf("%w: the server on port %d is not the started one", launch.ErrPortTaken, n.Port.Client()))
	}
	return nil
}

// ReadFile implements oracle.Node. The configuration has the name that it has with every driver, although the box gives it a unique one.
func (n *node) ReadFile(name string) ([]byte, error) {
	if name == launch.ConfName {
		name = n.box.conf
	}
	return n.Node.ReadFile(name)
}

func (n *node) Log() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.Stopped.Load() {
		return n.lastLog
	}
	if !n.d.custom() && !n.wanted && !n.box.alive() {
		return n.box.log() + n.box.tail(n.started)()
	}
	return n.box.log()
}

func (n *node) Done() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.done
}

func (n *node) Err() error {
	n.mu.Lock()
	quiet := n.wanted || n.Stopped.Load()
	mark, started := n.mark, n.started
	n.mu.Unlock()
	if quiet || n.box.alive() {
		return nil
	}
	log := n.box.log()
	log = log[min(mark, len(log)):]
	if !n.d.custom() {
		log += n.box.tail(started)()
	}
	return n.exitError(log)
}

// exitError describes an exit that nobody has asked for, once it is known whether the disk is to blame.
func (n *node) exitError(log string) error {
	n.CheckComplaint([]byte(log))
	n.CheckDisk()
	return n.ExitError(n.box.exitStatus(), log)
}

func (n *node) Kill() error {
	n.Ops.Lock()
	defer n.Ops.Unlock()
	return n.kill()
}

func (n *node) kill() error {
	if n.Stopped.Load() || !n.box.alive() {
		return nil
	}
	n.mu.Lock()
	n.wanted = true
	n.mu.Unlock()
	ctx, cancel := clock.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := n.box.kill(ctx); err != nil {
		return fmt.Errorf("node %s: kill: %w", n.Name(), err)
	}
	n.paused = false
	return nil
}

func (n *node) Restart(ctx context.Context) error {
	n.Ops.Lock()
	defer n.Ops.Unlock()
	if err := n.CanRestart(); err != nil {
		return err
	}
	if err := n.kill(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(transport.With(ctx, n.TLS))
	defer cancel()
	defer context.AfterFunc(n.d.nodes.Closing, cancel)()
	n.SetServing(false)
	n.mu.Lock()
	n.wanted = false
	n.mark, n.started = len(n.box.log()), time.Now()
	n.mu.Unlock()
	limited, stop := n.d.engineLimit(ctx)
	defer stop()
	if err := n.box.start(limited); err != nil {
		return n.Failed("start", err)
	}
	return n.verify(ctx)
}

func (n *node) Pause() error {
	return n.freeze("pause", true)
}

func (n *node) Resume() error {
	return n.freeze("resume", false)
}

func (n *node) freeze(verb string, paused bool) error {
	n.Ops.Lock()
	defer n.Ops.Unlock()
	if n.Stopped.Load() || !n.box.alive() {
		return fmt.Errorf("node %s: %s: the server is not running", n.Name(), verb)
	}
	if n.paused == paused {
		return nil
	}
	ctx, cancel := clock.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := n.box.freeze(ctx, paused); err != nil {
		return fmt.Errorf("node %s: %s: %w", n.Name(), verb, err)
	}
	n.paused = paused
	return nil
}

func (n *node) Stop() error {
	n.Ops.Lock()
	defer n.Ops.Unlock()
	return n.stop(true)
}

// stop ends the node. If reuse is true, its server may become idle instead of being removed with its container.
func (n *node) stop(reuse bool) error {
	if n.Stopped.Load() {
		return nil
	}
	defer n.Forget()
	if n.unregister != nil {
		defer n.unregister()
	}
	n.mu.Lock()
	if n.box != nil {
		n.lastLog = n.box.log()
	}
	n.Stopped.Store(true)
	n.mu.Unlock()
	n.CheckComplaint([]byte(n.lastLog))
	n.CheckDisk()
	// The next node must not inherit a limit on files.
	reuse = reuse && n.TLS == nil && !n.d.custom() && !n.paused && !n.borrowedPorts && !n.Limited.Load() && n.d.nodes.Closing.Err() == nil
	var err error
	switch {
	case n.box == nil:
		n.ReleasePorts()
	case reuse && n.box.alive() && n.retire() == nil:
		n.d.giveBack(n.box)
	default:
		err = n.box.remove()
		n.ReleasePorts()
	}
	return err
}

// retire turns the node's server into an idle one, which keeps its ports until it is reused or removed.
func (n *node) retire() error {
	// A hung or hostile server is not worth a longer wait.
	ctx, cancel := n.box.meter.In(2 * time.Second).Context(n.d.nodes.Closing)
	defer cancel()
	return n.box.becomeIdle(ctx, n.Addr(), n.ReleasePorts)
}

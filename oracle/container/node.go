package container

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/slotdiff/slotdiff/internal/crash"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

type node struct {
	launch.Ports

	d             *Driver
	name          string
	borrowedPorts bool // the caller owns the ports, and may give them to another server
	conf          string
	box           *box // written only by start

	directives [][2]string // from NodeSpec

	ops sync.Mutex // serializes start, Kill, Restart, Pause, Resume and Stop
	// limited is set once LimitFiles has changed the process, which the next node must not inherit. It is guarded by ops.
	limited bool

	mu      sync.Mutex
	wanted  bool // the server was stopped on purpose
	paused  bool
	stopped bool
	done    <-chan struct{} // of the current incarnation
	lastLog string          // the final log, once the node is stopped
	mark    int             // the length of the log when the current incarnation started
	started time.Time       // when the current incarnation started
	reports *crash.Watcher  // of the current incarnation
}

func (d *Driver) start(ctx context.Context, spec oracle.NodeSpec) (*node, error) {
	ctx, cancel := context.WithTimeout(ctx, d.opt.StartTimeout)
	defer cancel()
	defer context.AfterFunc(d.closing, cancel)()
	return launch.Start(spec, func() (*node, error) { return d.startOnce(ctx, spec) })
}

func (d *Driver) startOnce(ctx context.Context, spec oracle.NodeSpec) (_ *node, err error) {
	stage := "reserve ports"
	ports, err := launch.Reserve(spec)
	if err != nil {
		return nil, &oracle.StartError{Node: spec.Name, Stage: stage, Cause: err}
	}
	n := &node{d: d, name: spec.Name, Ports: ports, borrowedPorts: spec.Port != nil, started: time.Now()}
	n.ops.Lock()
	defer n.ops.Unlock()
	d.mu.Lock()
	d.nodes[n] = struct{}{}
	d.mu.Unlock()
	defer func() {
		if err == nil {
			return
		}
		if _, ok := errors.AsType[*oracle.StartError](err); !ok {
			err = &oracle.StartError{Node: spec.Name, Stage: stage, Cause: err}
		}
		if stopErr := n.stop(false); stopErr != nil {
			err = errors.Join(err, stopErr)
		}
	}()
	if d.closing.Err() != nil {
		return nil, errors.New("the driver is closed")
	}
	if n.directives, n.Spare, err = oracle.PlaceBus(spec.Directives); err != nil {
		return nil, err
	}
	logfile := mount + "/" + logName
	if d.custom() {
		logfile = ""
	}
	n.conf = d.defaults.Conf(n.Port, mount, logfile, n.directives)
	prepare := func(b *box) error {
		if err := b.clear(); err != nil {
			return err
		}
		if err := launch.Inherit(b.dir, spec.Inherit, logName, b.conf); err != nil {
			return err
		}
		for name, data := range spec.Files {
			if err := launch.CheckName(name); err != nil {
				return err
			}
			if err := b.write(name, data); err != nil {
				return err
			}
		}
		return b.write(b.conf, []byte(n.conf))
	}
	stage = "start"
	if err := n.occupy(ctx, prepare); err != nil {
		return nil, err
	}
	return n, n.verify(ctx)
}

// occupy runs the node in an idle container if one still works, and otherwise in a new one.
func (n *node) occupy(ctx context.Context, prepare func(*box) error) error {
	for {
		b := n.d.takeIdle()
		if b == nil {
			break
		}
		n.box = b
		if err := b.leaveIdle(ctx, func() error { return prepare(b) }); err == nil {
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
	var cmd []string
	if n.d.custom() {
		cmd = launch.NewPlace(n.Port, mount, n.directives).Expand(n.d.cmd)
	}
	b, err := n.d.create(ctx, cmd)
	if err != nil {
		return err
	}
	n.box = b
	if err := prepare(b); err != nil {
		return err
	}
	return b.start(ctx)
}

// verify waits until the server is ready, and checks that the server that answers on the port is the one in this container.
func (n *node) verify(ctx context.Context) error {
	n.mu.Lock()
	n.done = n.box.doneChan()
	n.reports = crash.NewWatcher(n.box.tail(n.started), n.done)
	n.mu.Unlock()
	log := func() string {
		log := n.box.log()
		if log = log[min(n.mark, len(log)):]; !n.d.custom() && !strings.Contains(log, readyLine) {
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
		return &oracle.StartError{Node: n.name, Stage: stage, Cause: cause, Log: oracle.LogExcerpt(log), Addr: n.Addr(), Bus: n.BusAddr()}
	}
	await := n.awaitPing
	if !n.d.custom() {
		await = func(ctx context.Context) error { return n.box.awaitReady(ctx, n.mark) }
	}
	if err := await(ctx); err != nil {
		if errors.Is(err, launch.ErrEnded) {
			n.box.mu.Lock()
			status := n.box.status
			n.box.mu.Unlock()
			err = oracle.NewExitError(n.name, status, log())
		}
		return fail("wait for readiness", err)
	}
	if n.d.custom() {
		return nil
	}
	c := probe.Client(n.Addr())
	defer c.Close()
	text, err := c.Info(ctx, "server").Result()
	if err != nil {
		return fail("check identity", err)
	}
	if want := "config_file:" + mount + "/" + n.box.conf + "\r\n"; !strings.Contains(text, want) {
		return fail("check identity", fmt.Errorf("%w: the server on port %d is not the started one", launch.ErrPortTaken, n.Port.Client()))
	}
	return nil
}

func (n *node) Name() string { return n.name }

func (n *node) Conf() string { return n.conf }

// Dir implements oracle.Housed.
func (n *node) Dir() string { return n.box.dir }

func (n *node) Log() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.stopped {
		return n.lastLog
	}
	if !n.d.custom() && !n.wanted && !n.box.alive() {
		return n.box.log() + n.box.tail(n.started)()
	}
	return n.box.log()
}

func (n *node) file(name string) (string, error) {
	if err := launch.CheckName(name); err != nil {
		return "", fmt.Errorf("node %s: %w", n.name, err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.stopped {
		return "", fmt.Errorf("node %s: cannot access the file %s: the node was stopped and removed", n.name, name)
	}
	return filepath.Join(n.box.dir, name), nil
}

func (n *node) ReadFile(name string) ([]byte, error) {
	path, err := n.file(name)
	if err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

func (n *node) WriteFile(name string, data []byte) error {
	path, err := n.file(name)
	if err != nil {
		return err
	}
	return os.WriteFile(path, data, 0o600)
}

func (n *node) Done() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.done
}

func (n *node) Err() error {
	n.mu.Lock()
	quiet := n.wanted || n.stopped
	mark, started := n.mark, n.started
	n.mu.Unlock()
	if quiet || n.box.alive() {
		return nil
	}
	n.box.mu.Lock()
	status := n.box.status
	n.box.mu.Unlock()
	log := n.box.log()
	log = log[min(mark, len(log)):]
	if !n.d.custom() {
		log += n.box.tail(started)()
	}
	return oracle.NewExitError(n.name, status, log)
}

func (n *node) Kill() error {
	n.ops.Lock()
	defer n.ops.Unlock()
	return n.kill()
}

func (n *node) kill() error {
	n.mu.Lock()
	stopped := n.stopped
	if !stopped && n.box.alive() {
		n.wanted = true
	}
	n.mu.Unlock()
	if stopped || !n.box.alive() {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	_, err := n.d.eng.api.ContainerKill(ctx, n.box.c.GetContainerID(), client.ContainerKillOptions{Signal: "KILL"})
	if err != nil && !errdefs.IsConflict(err) && !errdefs.IsNotFound(err) {
		return fmt.Errorf("node %s: kill: %w", n.name, err)
	}
	select {
	case <-n.box.doneChan():
		n.setPaused(false)
		return nil
	case <-ctx.Done():
		return fmt.Errorf("node %s: kill: the engine did not report the server's exit: %w", n.name, ctx.Err())
	}
}

func (n *node) setPaused(p bool) {
	n.mu.Lock()
	n.paused = p
	n.mu.Unlock()
}

func (n *node) Restart(ctx context.Context) error {
	n.ops.Lock()
	defer n.ops.Unlock()
	n.mu.Lock()
	stopped := n.stopped
	n.mu.Unlock()
	if stopped {
		return fmt.Errorf("node %s: cannot restart: the node was stopped for good; only a running or killed node can restart", n.name)
	}
	if err := n.kill(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, n.d.opt.StartTimeout)
	defer cancel()
	defer context.AfterFunc(n.d.closing, cancel)()
	n.mu.Lock()
	n.wanted = false
	n.mark, n.started = len(n.box.log()), time.Now()
	n.mu.Unlock()
	if err := n.box.start(ctx); err != nil {
		return &oracle.StartError{Node: n.name, Stage: "start", Cause: err}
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
	n.ops.Lock()
	defer n.ops.Unlock()
	n.mu.Lock()
	already, stopped := n.paused == paused, n.stopped
	n.mu.Unlock()
	if stopped || !n.box.alive() {
		return fmt.Errorf("node %s: %s: the server is not running", n.name, verb)
	}
	if already {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := n.box.freeze(ctx, paused); err != nil {
		return fmt.Errorf("node %s: %s: %w", n.name, verb, err)
	}
	n.setPaused(paused)
	return nil
}

func (n *node) Stop() error {
	n.ops.Lock()
	defer n.ops.Unlock()
	return n.stop(true)
}

// stop ends the node. If reuse is true, its server may become idle instead of being removed with its container.
func (n *node) stop(reuse bool) error {
	n.mu.Lock()
	was, paused := n.stopped, n.paused
	if !was && n.box != nil {
		n.lastLog = n.box.log()
	}
	n.stopped = true
	n.mu.Unlock()
	if was {
		return nil
	}
	var err error
	switch {
	case n.box == nil:
		n.ReleasePorts()
	case reuse && !n.d.custom() && !paused && !n.borrowedPorts && !n.limited && n.box.alive() && n.d.closing.Err() == nil && n.retire() == nil:
		n.d.giveBack(n.box)
	default:
		err = n.box.remove()
		n.ReleasePorts()
	}
	n.d.mu.Lock()
	delete(n.d.nodes, n)
	n.d.mu.Unlock()
	return err
}

// retire turns the node's server into an idle one, which keeps its ports until it is reused or removed.
func (n *node) retire() error {
	// This is enough on a busy machine. A hung or hostile server is not worth a longer wait.
	ctx, cancel := context.WithTimeout(n.d.closing, 2*time.Second)
	defer cancel()
	return n.box.becomeIdle(ctx, n.Addr(), n.ReleasePorts)
}

package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/runenv"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/internal/family"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

type node struct {
	launch.Node

	d   *Driver
	log oracle.LogBuffer
	// shared is set if the server runs in a host with others.
	shared bool
	pace   oracle.Pace

	// hasOrphans is set once KillParent has spared the children of a server. It is guarded by Ops.
	hasOrphans bool

	mu   sync.Mutex
	inc  *incarnation // nil before the first launch
	info probe.Info
}

// Log includes everything that the server logged before its last reply.
func (n *node) Log() string {
	if inc := n.current(); inc != nil {
		inc.out.catchUp()
	}
	return n.log.String()
}

// NextReport implements crash.Watched.
func (n *node) NextReport() *crash.Report { return n.current().reports.Next() }

// newIncarnation prepares a run of the node's server in the process cmd. Its log begins at the current end of the node's log.
func (n *node) newIncarnation(cmd *exec.Cmd) *incarnation {
	inc := &incarnation{node: n, mark: n.log.Mark(), cmd: cmd, ready: make(chan struct{}), done: make(chan struct{})}
	appendLog := n.log.Listen(launch.ReadyLine, inc.ready)
	inc.onLog = func(p []byte) {
		n.CheckComplaint(p)
		n.d.noteDenial(p)
		appendLog(p)
	}
	return inc
}

// Told implements oracle.LogNotifier.
func (n *node) Told() <-chan struct{} { return n.log.Grown() }

// current returns the incarnation that launch started last.
func (n *node) current() *incarnation {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.inc
}

func (n *node) Done() <-chan struct{} { return n.current().done }

func (n *node) Err() error {
	if inc := n.current(); inc.hasEnded() {
		return inc.err
	}
	return nil
}

func (n *node) Kill() error {
	n.Ops.Lock()
	defer n.Ops.Unlock()
	return n.kill()
}

func (n *node) kill() error {
	inc := n.current()
	if inc == nil {
		return nil
	}
	count := inc.saveCounters()
	defer count()
	if err := inc.kill(); err != nil {
		return fmt.Errorf("node %s: %w", n.Name(), err)
	}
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
	return n.launch(ctx)
}

// SetPace implements oracle.PacedNode. Only a hosted node has an adjustable clock.
func (n *node) SetPace(p oracle.Pace) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.pace = p
	if n.inc != nil && n.inc.host != nil {
		n.inc.host.pace(n.inc, p)
	}
}

func (n *node) Pause() error  { return n.freeze(syscall.SIGSTOP) }
func (n *node) Resume() error { return n.freeze(syscall.SIGCONT) }

func (n *node) freeze(sig syscall.Signal) error {
	n.Ops.Lock()
	defer n.Ops.Unlock()
	inc := n.current()
	if inc.host != nil {
		return fmt.Errorf("node %s: cannot pause or resume (signal %d): the node shares its process with others", n.Name(), sig)
	}
	if err := inc.freeze(sig); err != nil {
		return fmt.Errorf("node %s: %v: %w", n.Name(), sig, err)
	}
	return nil
}

func (n *node) Stop() error {
	n.Ops.Lock()
	defer n.Ops.Unlock()
	return n.stop()
}

func (n *node) stop() error {
	if n.Stopped.Swap(true) {
		return nil
	}
	n.endCleanly()
	err := errors.Join(n.kill(), n.endOrphans())
	if n.d.counters != nil {
		n.d.counters.Collect()
	}
	if n.Dir() != "" {
		err = errors.Join(err, n.d.run.Remove(n.Dir()))
	}
	n.ReleasePorts()
	n.Forget()
	return err
}

// launch starts an incarnation and waits until it is ready and verified.
func (n *node) launch(ctx context.Context) error {
	ctx, cancel := context.WithCancel(transport.With(ctx, n.TLS))
	defer cancel()
	defer context.AfterFunc(n.d.nodes.Closing, cancel)()
	n.SetServing(false)
	place := n.Place(n.Dir())
	if n.shared {
		inc, err := n.launchHosted(place.Conf)
		if err != nil {
			return err
		}
		return n.verify(ctx, inc)
	}
	cmd, err := n.d.process(place)
	if err != nil {
		return &oracle.StartError{Node: n.Name(), Stage: "start", Cause: err, Dir: n.Dir()}
	}
	env := cmd.Environ()
	cmd.Env = append(env, crash.Env(env)...)
	if n.d.asksForLeaks {
		cmd.Env = append(cmd.Env, crash.AnnounceLeakCheck(cmd.Env))
	}
	cmd.Env = n.d.opt.Breakpoints.Env(ctx, cmd.Env)
	inc := n.newIncarnation(cmd)
	if inc.scheduler = runenv.Of(ctx).Scheduler; inc.scheduler != nil {
		cmd.Env = inc.scheduler.Env(cmd.Env)
	}
	r, w, err := os.Pipe()
	if err != nil {
		return n.startError("start", err)
	}
	inc.cmd.Stdout, inc.cmd.Stderr = w, w
	err = spawn(inc.cmd, n.d.confined(cmd, n.Dir(), spawnOptions{fixedAddresses: inc.scheduler != nil}))
	w.Close()
	if err != nil {
		r.Close()
		return n.startError("start", explainSpawn(err))
	}
	if n.d.cmd != nil {
		inc.family = family.Of(cmd.Process.Pid, n.Dir())
	}
	inc.out = newOutput(r, inc.onLog)
	inc.measure(clock.NewMeter(inc.processes))
	n.mu.Lock()
	n.inc = inc
	n.mu.Unlock()
	logDone := make(chan struct{})
	go func() {
		defer close(logDone)
		inc.out.follow()
	}()
	go inc.reap(r, logDone)
	return n.verify(ctx, inc)
}

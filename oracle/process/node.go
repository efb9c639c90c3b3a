package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"github.com/slotdiff/slotdiff/internal/crash"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/internal/family"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

type node struct {
	launch.Ports

	d    *Driver
	name string
	dir  string
	conf string
	log  *oracle.LogBuffer
	// directives are those of NodeSpec.
	directives [][2]string
	// shared is set if the server runs in a host with others.
	shared bool
	pace   oracle.Pace

	ops sync.Mutex // serializes start, Kill, Restart, Pause, Resume and Stop
	// hasOrphans is set once KillParent has spared the children of a server. It is guarded by ops.
	hasOrphans bool

	mu      sync.Mutex
	inc     *incarnation // nil before the first launch
	info    probe.Info
	stopped bool
}

func (n *node) Name() string { return n.name }

func (n *node) Conf() string { return n.conf }

// Dir implements oracle.Housed.
func (n *node) Dir() string { return n.dir }

// Log includes everything that the server logged before its last reply.
func (n *node) Log() string {
	if inc := n.current(); inc != nil {
		inc.out.catchUp()
	}
	return n.log.String()
}

// NextReport implements crash.Watched.
func (n *node) NextReport() *crash.Report { return n.current().reports.Next() }

// watch makes inc look for crash reports in the log after mark.
func (n *node) watch(inc *incarnation, mark int) {
	tail := n.log.Tail(mark)
	inc.reports = crash.NewWatcher(func() string {
		inc.out.catchUp()
		return tail()
	}, inc.done)
}

// Told implements oracle.LogNotifier.
func (n *node) Told() <-chan struct{} { return n.log.Grown() }

func (n *node) ReadFile(name string) ([]byte, error) {
	path, err := filePath(n.dir, name)
	if err != nil {
		return nil, fmt.Errorf("node %s: %w", n.name, err)
	}
	return os.ReadFile(path)
}

func (n *node) WriteFile(name string, data []byte) error {
	path, err := filePath(n.dir, name)
	if err != nil {
		return fmt.Errorf("node %s: %w", n.name, err)
	}
	if err := os.WriteFile(path, data, 0o600); err != nil || filepath.Ext(name) != ".so" {
		return err
	}
	return os.Chmod(path, 0o700) // Redis loads only executable modules
}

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
	n.ops.Lock()
	defer n.ops.Unlock()
	return n.kill()
}

func (n *node) kill() error {
	inc := n.current()
	if inc == nil {
		return nil
	}
	if err := inc.kill(); err != nil {
		return fmt.Errorf("node %s: %w", n.name, err)
	}
	return nil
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
	n.ops.Lock()
	defer n.ops.Unlock()
	inc := n.current()
	if inc.host != nil {
		return fmt.Errorf("node %s: cannot pause or resume (signal %d): the node shares its process with others", n.name, sig)
	}
	if err := inc.freeze(sig); err != nil {
		return fmt.Errorf("node %s: %v: %w", n.name, sig, err)
	}
	return nil
}

func (n *node) Stop() error {
	n.ops.Lock()
	defer n.ops.Unlock()
	return n.stop()
}

func (n *node) stop() error {
	n.mu.Lock()
	was := n.stopped
	n.stopped = true
	n.mu.Unlock()
	if was {
		return nil
	}
	err := errors.Join(n.kill(), n.endOrphans())
	if n.dir != "" {
		err = errors.Join(err, n.d.run.Remove(n.dir))
	}
	n.ReleasePorts()
	n.d.mu.Lock()
	delete(n.d.nodes, n)
	n.d.mu.Unlock()
	return err
}

// launch starts an incarnation and waits until it is ready and verified.
func (n *node) launch(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, n.d.opt.StartTimeout)
	defer cancel()
	defer context.AfterFunc(n.d.closing, cancel)()
	place := launch.NewPlace(n.Port, n.dir, n.directives)
	if n.shared {
		inc, mark, err := n.launchHosted(place.Conf)
		if err != nil {
			return err
		}
		return n.verify(ctx, inc, mark)
	}
	cmd, err := n.d.process(place)
	if err != nil {
		return &oracle.StartError{Node: n.name, Stage: "start", Cause: err, Dir: n.dir}
	}
	mark := n.log.Mark()
	inc := &incarnation{cmd: cmd, ready: make(chan struct{}), done: make(chan struct{})}
	inc.exit = func(status string) error {
		return oracle.NewExitError(n.name, status, strings.ReplaceAll(n.log.Since(mark), n.dir, "{dir}"))
	}
	n.watch(inc, mark)
	r, w, err := os.Pipe()
	if err != nil {
		return n.startError("start", err)
	}
	inc.cmd.Stdout, inc.cmd.Stderr = w, w
	err = spawn(inc.cmd)
	w.Close()
	if err != nil {
		r.Close()
		return n.startError("start", explainSpawn(err))
	}
	if n.d.cmd != nil {
		inc.family = family.Of(cmd.Process.Pid, n.dir)
	}
	inc.out = newOutput(r, n.log.Listen(readyLine, inc.ready))
	n.mu.Lock()
	n.inc = inc
	n.mu.Unlock()
	logDone := make(chan struct{})
	go func() {
		defer close(logDone)
		inc.out.follow()
	}()
	go inc.reap(r, logDone)
	return n.verify(ctx, inc, mark)
}

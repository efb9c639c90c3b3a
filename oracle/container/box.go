package container

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"
	"github.com/redis/go-redis/v9"
	"github.com/testcontainers/testcontainers-go"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

// Paths inside a container.
const (
	mount   = "/data"
	logName = "redis.log"
)

// box is the place of one server: a container, or a share of one, and a directory that it has in common with this machine. Its server is
// stopped, a node, or idle. An idle server is a former node that has no peers and no keys, accepts no new clients, and keeps its bus port
// until it becomes the next node.
type box struct {
	d      *Driver
	c      testcontainers.Container
	guest  bool      // the container is the host; see guest.go
	dir    string    // on this machine
	inside string    // the same directory, as the server sees it
	conf   string    // a file name unique on this machine, which identifies the box that a server runs in
	out    logWriter // the output of a guest
	// meter measures the own time of the server. Each start of a process replaces it.
	meter *clock.Meter

	mu      sync.Mutex
	running bool
	done    chan struct{} // created by start, and closed when the server has exited
	status  string        // its exit status
	client  idleClient    // the only connection to an idle server; a former node no longer listens
	leave   func()        // releases its ports
	exec    string        // the engine's id for a guest's process
	frozen  bool          // slotdiff has paused the server
	outMark int           // where the output of the current node's server begins
	// crashedBy replaces the exit status unless it is zero; see [box.finishCrash].
	crashedBy syscall.Signal
}

// idleClient is what a box needs of a *redis.Client. With that type in a field, each importer would compile its wrappers again.
type idleClient interface {
	Ping(ctx context.Context) *redis.StatusCmd
	Do(ctx context.Context, args ...any) *redis.Cmd
	Close() error
}

// confPath is the configuration file, as the server sees it.
func (b *box) confPath() string { return b.inside + "/" + b.conf }

// start starts or restarts the server.
func (b *box) start(ctx context.Context) error {
	b.mu.Lock()
	b.running, b.crashedBy = true, 0
	b.frozen = false
	b.done = make(chan struct{})
	b.mu.Unlock()
	b.meter = b.newMeter()
	start := b.c.Start
	if b.guest {
		start = b.startGuest
	}
	if err := start(ctx); err != nil {
		b.ended("it could not be started")
		return err
	}
	return nil
}

// ended records that the server has exited.
func (b *box) ended(status string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.running {
		b.running = false
		b.status = status
		close(b.done)
	}
}

func (b *box) alive() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.running
}

func (b *box) exitStatus() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.crashedBy != 0 {
		return "signal: " + b.crashedBy.String()
	}
	return b.status
}

func (b *box) doneChan() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.done
}

// kill ends the server as SIGKILL does, and waits until it is gone.
func (b *box) kill(ctx context.Context) (err error) {
	if b.guest {
		err = b.signalGuest(ctx, syscall.SIGKILL)
	} else {
		_, err = b.d.eng.api.ContainerKill(ctx, b.c.GetContainerID(), client.ContainerKillOptions{Signal: "KILL"})
	}
	if err != nil && !errdefs.IsConflict(err) && !errdefs.IsNotFound(err) {
		return err
	}
	select {
	case <-b.doneChan():
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the engine did not report the server's exit: %w", ctx.Err())
	}
}

// remove kills the server, and removes its directory and a container that is its own.
func (b *box) remove() (err error) {
	ctx, cancel := clock.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if !b.guest {
		err = b.d.eng.remove(ctx, b.c.GetContainerID())
	} else if b.alive() {
		err = b.kill(ctx)
	}
	b.ended("removed")
	b.d.forget(b)
	return errors.Join(err, b.left(), b.d.run.Remove(b.dir))
}

// freeze stops or continues the server. The engine's own pause sometimes fails on a busy machine, so Redis gets a signal instead. A custom
// server is paused through the engine, because a signal reaches only the first process, which may be a wrapper.
func (b *box) freeze(ctx context.Context, stop bool) (err error) {
	b.mu.Lock()
	b.frozen = stop
	b.mu.Unlock()
	api, id := b.d.eng.api, b.c.GetContainerID()
	switch {
	case b.guest && stop:
		err = b.signalGuest(ctx, syscall.SIGSTOP)
	case b.guest:
		err = b.signalGuest(ctx, syscall.SIGCONT)
	case !b.d.custom():
		signal := "SIGCONT"
		if stop {
			signal = "SIGSTOP"
		}
		_, err = api.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: signal})
	case stop:
		for range 5 {
			if _, err = api.ContainerPause(ctx, id, client.ContainerPauseOptions{}); err == nil {
				break
			}
		}
	default:
		_, err = api.ContainerUnpause(ctx, id, client.ContainerUnpauseOptions{})
	}
	return err
}

// pid returns the container's first process, if it is visible from here.
func (b *box) pid(ctx context.Context) (int, error) {
	res, err := b.d.eng.api.ContainerInspect(ctx, b.c.GetContainerID(), client.ContainerInspectOptions{})
	switch {
	case err != nil:
		return 0, err
	case res.Container.State == nil || !res.Container.State.Running:
		return 0, errors.New("the server is not running")
	case !b.contains(res.Container.State.Pid):
		return 0, fmt.Errorf("%w: the container's process is not visible from here", errors.ErrUnsupported)
	}
	return res.Container.State.Pid, nil
}

// contains reports whether a process is in the container. The engine's pids are valid here only if it runs on this kernel, in our pid
// namespace.
func (b *box) contains(pid int) bool {
	cgroup, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cgroup")
	return strings.Contains(string(cgroup), b.c.GetContainerID())
}

// clear empties the directory.
func (b *box) clear() error {
	entries, err := os.ReadDir(b.dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := os.RemoveAll(filepath.Join(b.dir, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

// log returns the server's log file, or the output of a custom server.
func (b *box) log() string {
	if b.d.custom() {
		return b.output(context.Background(), "all")
	}
	text, err := os.ReadFile(filepath.Join(b.dir, logName))
	if err != nil {
		return ""
	}
	var l oracle.LogBuffer
	l.Append(text)
	return l.String()
}

// output returns the given number of last lines, or "all", of the server's standard output and error. Redis reports configuration errors
// there.
func (b *box) output(ctx context.Context, lines string) string {
	if b.guest {
		return b.guestOutput()()
	}
	ctx, cancel := clock.WithTimeout(ctx, answerTime)
	defer cancel()
	res, err := b.d.eng.api.ContainerLogs(ctx, b.c.GetContainerID(),
		client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Tail: lines})
	if err != nil {
		return ""
	}
	defer res.Close()
	var out logWriter
	if _, err := stdcopy.StdCopy(&out, &out, res); err != nil {
		return out.String() + "\n" + err.Error()
	}
	return out.String()
}

// logWriter bounds the memory that a container's output takes.
type logWriter struct{ oracle.LogBuffer }

func (w *logWriter) Write(p []byte) (int, error) {
	w.Append(p)
	return len(p), nil
}

// idleConf, with a port, configures a server that has not been a node yet.
var idleConf = [][2]string{
	{"bind", "127.0.0.1"},
	{"dir", mount},
	{"logfile", mount + "/" + logName},
	{"save", ""},
	{"appendonly", "no"},
	{"always-show-logo", "no"},
	{"hz", "1"},
	{"maxclients", "16"}, // each possible client costs a system call when the server re-executes
	{"enable-debug-command", "yes"},
}

// becomeIdle resets the node that listens at place. If it succeeds, leave is called later, when the node's ports are free.
func (b *box) becomeIdle(ctx context.Context, place netip.AddrPort, leave func()) (err error) {
	c := probe.Client(place)
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	if err := c.Do(ctx, "DEBUG", "HELP").Err(); err != nil {
		return err // it could not be reused either
	}
	if err := reset(ctx, c); err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.running {
		return launch.ErrEnded
	}
	// To the node's watchers, its server has now exited.
	close(b.done)
	b.done = make(chan struct{})
	b.client, b.leave = c, leave
	return nil
}

// reset makes a server forget its peers and its keys, and stop listening for clients.
func reset(ctx context.Context, c *redis.Client) error {
	// Some versions lack some of these commands, so only the errors that matter are read.
	p := c.Pipeline()
	// A case may have left clients paused or an AOF rewrite running.
	p.Do(ctx, "CLIENT", "UNPAUSE")
	p.Do(ctx, "CONFIG", "SET", "appendonly", "no")
	// Make the idle server cheap: its cron costs CPU, and each possible client costs a system call when it re-executes.
	p.Do(ctx, "CONFIG", "SET", "hz", "1", "maxclients", "16")
	forgotten := p.Do(ctx, "CLUSTER", "RESET", "HARD")
	// From now on, only this connection reaches the server.
	closed := p.Do(ctx, "CONFIG", "SET", "port", "0")
	_, _ = p.Exec(ctx) // each command has its own error
	if closed.Err() != nil || forgotten.Err() == nil {
		return closed.Err()
	}
	// It is a master with keys.
	if err := c.Do(ctx, "FLUSHALL").Err(); err != nil {
		return err
	}
	return c.Do(ctx, "CLUSTER", "RESET", "HARD").Err()
}

// leaveIdle calls prepare to fill the directory, and makes the idle server restart with the configuration there.
func (b *box) leaveIdle(ctx context.Context, prepare func() error) error {
	if err := b.client.Ping(ctx).Err(); err != nil {
		return err
	}
	if err := prepare(); err != nil {
		return err
	}
	b.mu.Lock()
	b.outMark = b.out.Mark()
	b.mu.Unlock()
	if err := b.reexec(ctx); err != nil {
		return err
	}
	return b.left()
}

// left is called when an idle server has become the next node or has been removed.
func (b *box) left() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.client == nil {
		return nil
	}
	b.leave()
	err := b.client.Close()
	b.client, b.leave = nil, nil
	return err
}

// reexec makes the server re-execute itself. On success, the connection breaks without a reply.
func (b *box) reexec(ctx context.Context) error {
	reply, err := b.client.Do(ctx, "DEBUG", "CRASH-AND-RECOVER").Result()
	refused, isReply := errors.AsType[redis.Error](err)
	switch {
	case err == nil:
		return fmt.Errorf("DEBUG CRASH-AND-RECOVER did not restart the server: %v", reply)
	case isReply:
		return refused
	case ctx.Err() != nil:
		return ctx.Err()
	}
	return nil
}

// The pauses between two looks at the log of a starting server grow from firstLook, a part of the quickest start, to longestLook. On a busy machine a
// start takes ten times as long, and frequent looks would slow it further.
const (
	firstLook   = 8 * time.Millisecond
	longestLook = 40 * time.Millisecond
)

// awaitReady waits until launch.ReadyLine appears in the log after mark.
func (b *box) awaitReady(ctx context.Context, mark int) error {
	path := filepath.Join(b.dir, logName)
	done := b.doneChan()
	for pause := firstLook; ; pause = min(pause+pause/2, longestLook) {
		select {
		case <-done:
		case <-ctx.Done():
		case <-time.After(pause):
		}
		if text, err := os.ReadFile(path); err == nil && len(text) > mark && strings.Contains(string(text[mark:]), launch.ReadyLine) {
			return nil
		}
		select {
		case <-done:
			return launch.ErrEnded
		case <-ctx.Done():
			return fmt.Errorf("no line %q in its log: %w", launch.ReadyLine, ctx.Err())
		default:
		}
	}
}

package register

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// Watch returns a driver that records the crashes and the sanitizers' reports of its servers as rows of the build. A driver of servers
// that slotdiff does not own is returned as it is, and so is one that is nil or watched already.
func (b *Build) Watch(d oracle.Driver) oracle.Driver {
	switch d.(type) {
	case nil, oracle.Limited, *driver:
		return d
	}
	return &driver{d, b}
}

// BuildOf returns the build of a watched driver, and for any other a new one.
func BuildOf(d oracle.Driver) *Build {
	if watched, ok := d.(*driver); ok {
		return watched.build
	}
	return newBuild()
}

// Unwatched returns a driver whose servers get no rows. It is for a probe in which slotdiff itself may be why they fail.
func Unwatched(d oracle.Driver) oracle.Driver {
	if watched, ok := d.(*driver); ok {
		return watched.Driver
	}
	return d
}

type driver struct {
	oracle.Driver
	build *Build
}

func (d *driver) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	n := &node{driver: d}
	n.assign(ctx)
	started, err := d.Driver.Start(ctx, spec)
	if err != nil {
		n.noteFailedStart(ctx, err)
		return nil, err
	}
	n.Node, n.beforeStop = started, n.checkAtStop(ctx)
	d.build.mu.Lock()
	defer d.build.mu.Unlock()
	d.build.running[n] = true
	return n, nil
}

// flush records what the running servers have logged. Servers of a sanitizer build that belong to no input are stopped, so that they report
// their leaks.
func (b *Build) flush() {
	b.mu.Lock()
	running := slices.Collect(maps.Keys(b.running))
	b.mu.Unlock()
	var wg sync.WaitGroup
	for _, n := range running {
		if n.driver.Identity().FindsLeaks && n.run.Load().input.Name == "" {
			wg.Go(func() { _ = n.Stop() }) // the driver's Close reports leftover servers
		} else {
			n.inspect()
		}
	}
	wg.Wait()
}

// Assign attributes the later failures of a running node to the input of ctx.
func Assign(ctx context.Context, n oracle.Node) {
	if watched, ok := n.(*node); ok {
		watched.assign(ctx)
	}
}

func (n *node) assign(ctx context.Context) {
	run := runIn(ctx)
	n.run.Store(run)
	n.driver.build.meet(run.input)
}

// node is inspected whenever its process may have ended.
type node struct {
	oracle.Node
	driver *driver
	run    atomic.Pointer[Run]
	// recorded has the place of each failure that already has a row.
	recorded   sync.Map
	beforeStop func()
}

func (n *node) record(s failure.Signature, log func() string) {
	if _, old := n.recorded.LoadOrStore(s.Place(), true); !old {
		n.driver.build.add(n.run.Load(), s, log())
	}
}

// noteExit records the exit of a server, if err is one and it is a failure.
func (n *node) noteExit(err error) {
	exit, exited := errors.AsType[*oracle.ExitError](err)
	switch {
	case !exited || !exit.Failed():
	case n.Node == nil:
		n.record(failure.Exit(exit), exit.Error)
	default:
		n.record(failure.Exit(exit), n.Log)
	}
}

// noteFailedStart records a crash or a hang, if the error of a start is one. A caller that starts another server instead then cannot lose it.
func (n *node) noteFailedStart(ctx context.Context, err error) {
	n.noteExit(err)
	if errors.Is(err, oracle.ErrSilent) && ctx.Err() == nil {
		n.record(failure.Hang, err.Error)
	}
}

func (n *node) noteReports(reports ...*crash.Report) {
	for _, r := range reports {
		if r != nil && r.Key() != "" {
			n.record(failure.Logged(r.Identity()), n.Log)
		}
	}
}

func (n *node) inspect() {
	n.noteExit(n.Node.Err())
	n.noteReports(crash.Logged(n.Log())...)
}

// end records what a server logs while stop ends it. Only a sanitizer build gets the time to crash on its way out.
func (n *node) end(stop func()) {
	if n.Err() != nil || !n.driver.Identity().FindsLeaks {
		stop()
	} else {
		before := len(n.Log())
		stop()
		log := n.Log()
		n.noteReports(crash.All(log[min(before, len(log)):])...)
	}
	n.inspect()
}

func (n *node) Err() error {
	err := n.Node.Err()
	n.noteExit(err)
	return err
}

func (n *node) Kill() error {
	n.noteExit(n.Node.Err())
	return n.Node.Kill()
}

func (n *node) Restart(ctx context.Context) error {
	n.noteExit(n.Node.Err())
	err := n.Node.Restart(ctx)
	n.noteFailedStart(ctx, err)
	return err
}

func (n *node) Stop() (err error) {
	n.beforeStop()
	n.end(func() { err = n.Node.Stop() })
	b := n.driver.build
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.running, n)
	return err
}

// Exit implements [crash.Sanitized].
func (n *node) Exit() {
	if s, ok := n.Node.(crash.Sanitized); ok {
		n.end(s.Exit)
	}
}

// NextReport implements [crash.Watched].
func (n *node) NextReport() *crash.Report {
	r := crash.Survived(n.Node)
	n.noteReports(r)
	return r
}

// Package process runs servers as child processes. Each has its own directory, listens on loopback, and ends with
// slotdiff, however slotdiff ends.
//
// If the program can run many servers at once ([Hosting]), nodes that do not need their own process share a few.
//
// The kernel kills a child when slotdiff dies; if that fails, the next run finds its record and kills it. The package never signals a
// process that it did not start. Redis is up when its log says so and the server on the port reports the child's pid. A user's command
// (oracle.Command) is up when it answers PING.
package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/breakpoints"
	"github.com/slotdiff/slotdiff/oracle/confine"
	"github.com/slotdiff/slotdiff/oracle/counters"
	"github.com/slotdiff/slotdiff/oracle/internal/family"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// Binary is a server's executable.
type Binary struct {
	// Argv is the program and its arguments, with the placeholders {port}, {busport}, {dir}
	// and {conf}. If there is none, the configuration file's path is appended.
	Argv []string
	// Env is the environment. If it is nil, a fixed one is used, so that none of the user's settings reach the server.
	Env []string
	// Source and Digest go into the identity.
	Source, Digest string
}

// Options configure a Driver.
type Options struct {
	Binary Binary
	// Hosting, if set, lets nodes share processes.
	Hosting *Hosting
	// How goes into the identity. Empty means oracle.Process.
	How oracle.How
	// Product and Version are what the server must report. An empty value accepts any.
	Product, Version string
	// Rename and BuildID, if not empty, override the product and build id that the server reports.
	Rename, BuildID string
	// StartTimeout is how long a node may take to become ready. Zero means 20 s.
	StartTimeout time.Duration
	Extras
}

// Extras are the options that apply however a server was found. Each may be zero.
type Extras struct {
	// Progress receives status lines for the user.
	Progress func(string)
	// Failed receives the error of a server that has ended or fallen silent while Open identified it. Open itself goes on.
	Failed func(error)
	// Counters receives the coverage counters of the servers, and Breakpoints finds the lines that they execute.
	Counters    *counters.Store
	Breakpoints *breakpoints.Set
	// WantLeaks ends the servers of a sanitizer build cleanly, so that they report leaks.
	WantLeaks bool
}

// Driver is an oracle.Driver.
type Driver struct {
	opt Options
	run *rundir.Dir
	id  oracle.Identity

	// These are constant once Open has returned.
	defaults   launch.Directives
	cmd        *command    // nil unless the server is a user's command
	scripts    *rundir.Dir // holds the scripts that cmd finds first on its PATH
	learning   bool        // Open is trying cmd out
	reportsPID bool        // cmd's server has a process_id in INFO
	// asksForLeaks is set while Open finds out whether the server looks for leaks when it ends, and findsLeaks if it does.
	asksForLeaks, findsLeaks bool
	// rules is nil unless the servers are confined. ownPorts and usesContainers are what the first start of cmd has shown.
	rules                    *confine.Rules
	ownPorts, usesContainers bool
	// denial reports the first write that the kernel has denied.
	denial sync.Once

	nodes *launch.Group

	counters    *counters.Store // nil unless the servers' coverage is measured
	ownCounters *counters.Store // the same store as counters if Close must flush it, or nil

	hosting        sync.Mutex     // held while choosing or starting a host; acquired before a host's own lock
	hosts          []*host        // the running hosts
	hostGoroutines sync.WaitGroup // one goroutine per host
}

var (
	_ oracle.Driver       = (*Driver)(nil)
	_ oracle.Configurable = (*Driver)(nil)
)

// Open starts the server once to identify it and to learn which directives it accepts. It fails if the binary is unusable or has the wrong
// version.
func Open(ctx context.Context, opt Options) (*Driver, error) {
	if len(opt.Binary.Argv) == 0 {
		return nil, errors.New("process: no program given")
	}
	if launch.UsesCertificates(opt.Binary.Argv) && transport.In(ctx) == nil {
		return nil, errors.New("{cert}, {key} and {ca} need --tls")
	}
	opt.How = cmp.Or(opt.How, oracle.Process)
	opt.StartTimeout = cmp.Or(opt.StartTimeout, 20*time.Second)
	if opt.Binary.Env == nil {
		opt.Binary.Env = []string{"PATH=/usr/bin:/bin", "LC_ALL=C", "TZ=UTC"}
	}
	ignoreFileLimitSignal()
	d := &Driver{opt: opt, nodes: launch.NewGroup()}
	d.keepCounters()
	var err error
	if opt.How == oracle.Command {
		if d.cmd, err = newCommand(opt.Binary.Argv, d.opt.Binary.Env); err != nil {
			return nil, err
		}
	} else if _, err := exec.LookPath(opt.Binary.Argv[0]); err != nil {
		return nil, fmt.Errorf("process: %w", err)
	}
	if d.run, err = d.openDir(rundir.Open); err != nil {
		return nil, err
	}
	if d.cmd != nil {
		if d.scripts, err = d.openDir(rundir.OpenOnDisk); err == nil {
			err = d.cmd.intercept(d.scripts.Path())
		}
	}
	if err == nil {
		err = d.learnConfined(ctx)
	}
	if err != nil && d.cmd == nil {
		err = fmt.Errorf("process: %s: %w", opt.Binary.Argv[0], err)
	}
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

func (d *Driver) openDir(open func() (*rundir.Dir, []string, error)) (*rundir.Dir, error) {
	dir, swept, err := open()
	if err != nil {
		return nil, fmt.Errorf("process: %w", err)
	}
	if d.opt.Progress != nil {
		for _, s := range swept {
			d.opt.Progress("removed a leftover of a killed run: " + s)
		}
	}
	return dir, nil
}

// LeftOut implements oracle.Configurable.
func (d *Driver) LeftOut() []string { return d.defaults.LeftOut() }

// TakesConf implements oracle.Configurable.
func (d *Driver) TakesConf() bool { return launch.TakesConf(d.opt.Binary.Argv) }

// Identity implements oracle.Driver.
func (d *Driver) Identity() oracle.Identity { return d.id }

// Capabilities implements oracle.Driver.
func (d *Driver) Capabilities() oracle.Capabilities { return oracle.AllCapabilities }

// Paced implements oracle.Paced.
func (d *Driver) Paced() bool { return d.opt.Hosting != nil }

// Start implements oracle.Driver.
func (d *Driver) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	n, err := d.start(ctx, spec)
	if err != nil {
		return nil, err
	}
	return n, nil
}

// Close implements oracle.Driver.
func (d *Driver) Close() error {
	err := errors.Join(d.nodes.Close(), d.flushCounters())
	if d.scripts != nil {
		// An engine may have made a container after its client was killed.
		_, sweepErr := family.SweepOwn(d.run.Path())
		err = errors.Join(err, sweepErr, d.scripts.Close())
	}
	return errors.Join(err, d.endHosts(), d.run.Close())
}

func (d *Driver) start(ctx context.Context, spec oracle.NodeSpec) (*node, error) {
	return launch.Start(spec, func() (*node, error) { return d.startOnce(ctx, spec) })
}

func (d *Driver) startOnce(ctx context.Context, spec oracle.NodeSpec) (*node, error) {
	n := &node{d: d, shared: spec.Shared && !spec.Pauses && d.opt.Hosting != nil, pace: spec.Pace}
	n.TLS = transport.In(ctx)
	n.Ops.Lock()
	defer n.Ops.Unlock()
	if err := d.nodes.Add(&n.Node, spec, n.Stop); err != nil {
		return nil, err
	}
	if err := n.start(ctx, spec); err != nil {
		return nil, errors.Join(err, n.stop())
	}
	return n, nil
}

// start makes the node's directory and starts its first incarnation.
func (n *node) start(ctx context.Context, spec oracle.NodeSpec) error {
	dir, err := n.d.run.Node(spec.Name)
	if err != nil {
		return n.Failed("make directory", err)
	}
	if err := n.Populate(dir, spec, launch.ConfName, n.d.defaults.Conf(n.Port, dir, "", n.Own(dir))); err != nil {
		return err
	}
	return n.launch(ctx)
}

// process returns the process to start for a node.
func (d *Driver) process(place launch.Place) (*exec.Cmd, error) {
	if d.cmd != nil {
		return d.cmd.at(place)
	}
	argv := place.Expand(launch.Complete(d.opt.Binary.Argv))
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.Env = place.Dir, d.opt.Binary.Env
	return cmd, nil
}

// spawnOptions have an effect only on Linux.
type spawnOptions struct {
	// slack lets the kernel coalesce the process's wakeups. Zero keeps the default of 50 µs. Without it, a Go program that is idle every
	// other millisecond, as a host is, spends a tenth of its time in the short sleeps of its runtime's monitor.
	slack time.Duration
	// fixedAddresses turns off address space randomization, if the system allows that. Servers order some things by their addresses.
	fixedAddresses bool
	// rules, if not nil, confine the process. own has the paths in which it may write then.
	rules *confine.Rules
	own   []string
}

var (
	errNotRunning = errors.New("the server is not running")
	errNoEffect   = errors.New("the signal had no effect")
)

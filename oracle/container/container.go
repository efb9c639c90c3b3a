// Package container runs servers in containers of a local engine, through testcontainers-go. A container uses host
// networking and loopback addresses, runs as the current user, carries slotdiff's labels, and has a host directory as its working directory.
//
// A run starts more than a thousand nodes, and a container costs ten times as much as the Redis in it. Nodes with oracle.NodeSpec.Shared
// therefore run in one container; see guest.go. Processes are reused as well. A stopped node is reset, so that it has no peers, and keeps
// its ports until the server re-executes itself (DEBUG CRASH-AND-RECOVER) as the next node. The kernel then replaces the process image and
// the directory is emptied, so nothing of the earlier node remains. A server that cannot re-execute, because it died, is frozen or has the
// command disabled, is removed.
//
// Servers other than Redis and Valkey get a new container for each node; see custom.go.
//
// The package rejects engines on other machines or in other network namespaces. It uses no reaper: a run removes its own containers, and
// finds those of killed runs by their labels.
package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// Options configure a Driver.
type Options struct {
	// Image is the name of the image. If it is empty, the baseline's image is used: pulled if necessary, or else built from Debian's
	// packages.
	Image string
	// Args are the arguments of the image's server, with the placeholders {port}, {busport}, {dir} and {conf}.
	// If there is none, the configuration file's path is appended.
	Args []string
	// Product and Version are what the server must report. An empty value accepts any.
	Product, Version string
	// StartTimeout is how long a node may take to become ready. Zero means 30 s.
	StartTimeout time.Duration
	// PullTimeout is how long a pull may take. Zero means 10 minutes. A stalled pull is aborted earlier.
	PullTimeout time.Duration
	// Progress receives status lines for the user. It may be nil.
	Progress func(string)
}

// Driver is an oracle.Driver.
type Driver struct {
	opt      Options
	eng      *engine
	run      *rundir.Dir
	image    image
	entry    string   // the path of Redis in the image; empty for a custom server
	cmd      []string // the command of a custom server's containers, with placeholders
	id       oracle.Identity
	defaults launch.Directives
	learning bool // Open is trying cmd out
	labels   map[string]string

	nodes      *launch.Group
	watching   context.Context // canceled when Close has removed everything
	stopEvents context.CancelFunc
	events     sync.WaitGroup
	host       func() *box // starts the container of the guests once; nil if there can be none

	mu    sync.Mutex
	boxes map[*box]bool // all that exist
	idle  []*box
	made  int
}

var (
	_ oracle.Driver       = (*Driver)(nil)
	_ oracle.Configurable = (*Driver)(nil)
)

// Open connects to the engine, removes the leftovers of killed runs, gets the image, and starts the server once to identify it.
func Open(ctx context.Context, opt Options) (*Driver, error) {
	opt.StartTimeout = cmp.Or(opt.StartTimeout, 30*time.Second)
	if opt.Progress == nil {
		opt.Progress = func(string) {}
	}
	eng, err := connect(ctx)
	if err != nil {
		return nil, fmt.Errorf("container: %w", err)
	}
	swept, err := eng.sweep(ctx)
	var run *rundir.Dir
	var dirs []string
	if err == nil {
		run, dirs, err = rundir.Open()
	}
	for _, s := range append(swept, dirs...) {
		opt.Progress("removed a leftover of a killed run: " + s)
	}
	if err != nil {
		return nil, fmt.Errorf("container: %w", err)
	}
	d := &Driver{opt: opt, eng: eng, run: run, boxes: map[*box]bool{}, nodes: launch.NewGroup()}
	d.host = sync.OnceValue(d.startHost)
	d.watching, d.stopEvents = context.WithCancel(context.Background())
	if err := d.open(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("container: %w", err), d.Close())
	}
	return d, nil
}

func (d *Driver) open(ctx context.Context) (err error) {
	d.labels = runLabels(d.run.ID())
	if d.image, err = d.eng.ensureImage(ctx, d.opt); err != nil {
		return err
	}
	if err := d.watch(); err != nil {
		return err
	}
	return d.learn(ctx)
}

// Identity implements oracle.Driver.
func (d *Driver) Identity() oracle.Identity { return d.id }

// Capabilities implements oracle.Driver.
func (d *Driver) Capabilities() oracle.Capabilities { return oracle.AllCapabilities }

// LeftOut implements oracle.Configurable.
func (d *Driver) LeftOut() []string { return d.defaults.LeftOut() }

// TakesConf implements oracle.Configurable.
func (d *Driver) TakesConf() bool { return launch.TakesConf(d.cmd) }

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
	stopErr := d.nodes.Close()

	d.mu.Lock()
	left := slices.Collect(maps.Keys(d.boxes))
	d.idle = nil
	d.mu.Unlock()
	removeErr := launch.EndAll(left, (*box).remove)

	d.stopEvents()
	d.events.Wait()
	return errors.Join(stopErr, removeErr, d.run.Close(), d.eng.close())
}

// watch follows the engine's events, to notice immediately when a container's server exits.
func (d *Driver) watch() error {
	res := d.eng.api.Events(d.watching, client.EventsListOptions{
		Filters: make(client.Filters).Add("type", "container").Add("event", "die").Add("label", labelRun+"="+d.run.ID()),
	})
	select {
	case err := <-res.Err:
		return fmt.Errorf("subscribe to the container engine's events: %w", err)
	default:
	}
	d.events.Go(func() {
		for {
			select {
			case m := <-res.Messages:
				d.mu.Lock()
				for b := range d.boxes {
					if !b.guest && b.c.GetContainerID() == m.Actor.ID {
						b.ended(exitStatus(m.Actor.Attributes["exitCode"]))
					}
				}
				d.mu.Unlock()
			case err := <-res.Err:
				// The engine is gone or the driver is closing, so no more events will come.
				d.mu.Lock()
				for b := range d.boxes {
					b.ended(fmt.Sprintf("the container engine went away: %v", err))
				}
				d.mu.Unlock()
				return
			}
		}
	})
	return nil
}

// takeIdle returns a box with an idle server, or nil. It is a guest only if shared is set.
func (d *Driver) takeIdle(shared bool) *box {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i, b := range slices.Backward(d.idle) {
		if shared || !b.guest {
			d.idle = slices.Delete(d.idle, i, i+1)
			return b
		}
	}
	return nil
}

// giveBack keeps an idle server for the next node.
func (d *Driver) giveBack(b *box) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.nodes.Closing.Err() == nil {
		d.idle = append(d.idle, b)
	}
}

// newBox returns a box that has only its directory.
func (d *Driver) newBox() (*box, error) {
	d.mu.Lock()
	d.made++
	serial := d.made
	d.mu.Unlock()
	dir, err := d.run.Node("box")
	if err != nil {
		return nil, err
	}
	return &box{d: d, dir: dir, inside: mount, conf: fmt.Sprintf("redis-%s-%d.conf", d.run.ID(), serial)}, nil
}

// create creates a container without starting it. It cannot be canceled, because an interrupted request could leave a container that nobody
// tracks. cmd is the command of a custom server, and nil for Redis. A host sees the directories of all boxes.
func (d *Driver) create(ctx context.Context, cmd []string, host bool) (*box, error) {
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	ctx, cancel := clock.WithTimeout(context.WithoutCancel(ctx), d.opt.StartTimeout)
	defer cancel()
	b, err := d.newBox()
	if err != nil {
		return nil, err
	}
	req := testcontainers.ContainerRequest{
		Image:  d.image.name,
		Labels: maps.Clone(d.labels),
		Cmd:    []string{b.confPath()},
		ConfigModifier: func(c *container.Config) {
			c.User = ownUser()
			c.Env = append(c.Env, crash.Env(d.image.env)...)
			c.OpenStdin = host
			if cmd == nil || d.image.workDir == "" {
				c.WorkingDir = mount
			}
		},
		HostConfigModifier: func(h *container.HostConfig) {
			h.NetworkMode = "host"
			h.Binds = []string{b.dir + ":" + mount}
			h.LogConfig = container.LogConfig{Type: "json-file"}
			if host {
				h.Binds = []string{d.run.Path() + ":" + mount}
				h.PidsLimit = new(int64(-1)) // an engine's default is meant for one server
			}
		},
	}
	if cmd == nil {
		req.Entrypoint = []string{d.entry}
	} else {
		b.conf, req.Cmd = launch.ConfName, cmd
	}
	if host {
		req.Cmd = hostCmd
	}
	b.c, err = d.eng.provider.CreateContainer(ctx, req)
	if err != nil {
		return nil, errors.Join(err, d.run.Remove(b.dir))
	}
	return b, d.track(b)
}

// track makes Close remove a new box. If it is too late for that, it removes the box and fails.
func (d *Driver) track(b *box) error {
	d.mu.Lock()
	d.boxes[b] = true
	d.mu.Unlock()
	if d.nodes.Closing.Err() != nil {
		return errors.Join(launch.ErrClosed, b.remove())
	}
	return nil
}

// forget stops tracking a box that has been removed.
func (d *Driver) forget(b *box) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.boxes, b)
	d.idle = slices.DeleteFunc(d.idle, func(idle *box) bool { return idle == b })
}

package container

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/moby/moby/client"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

// A custom server is any server other than Redis or Valkey started with only a configuration file. It runs through the image's own
// ENTRYPOINT or CMD, logs to its standard output, is ready when it answers PING, and gets a new container for each node.

// custom reports whether the driver's server is a custom one.
func (d *Driver) custom() bool { return d.cmd != nil }

// commands returns the candidates for the container's command, the most likely first. As with docker run, args replace
// the image's CMD. They are appended to it if it is what names the server.
func (img image) commands(args []string) (cmds [][]string) {
	args = launch.Complete(args)
	namesProgram := !strings.HasPrefix(args[0], "-") && !strings.HasPrefix(args[0], "{")
	if len(img.entrypoint) > 0 || namesProgram {
		cmds = append(cmds, args)
	}
	switch {
	case len(img.cmd) == 0 || strings.HasPrefix(img.cmd[0], "-"):
	case len(img.cmd) == 3 && img.cmd[1] == "-c": // the shell form of CMD
		cmds = append(cmds, slices.Concat(img.cmd[:2], []string{img.cmd[2] + ` "$@"`, "sh"}, args))
	default:
		cmds = append(cmds, slices.Concat(img.cmd, args))
	}
	return cmds
}

// product returns the name for a server that reports none: "server" for the image example.org/team/server:1.
func (img image) product() string {
	name, _, _ := strings.Cut(path.Base(img.name), ":")
	name, _, _ = strings.Cut(name, "@")
	return name
}

// learnCustom finds out by trial how the image's server is started and which directives it accepts.
func (d *Driver) learnCustom(ctx context.Context) (info probe.Info, err error) {
	cmds := d.image.commands(d.opt.Args)
	if len(cmds) == 0 {
		return info, errors.New("the image has neither ENTRYPOINT nor CMD: name the program after the image")
	}
	d.entry, d.learning = "", true
	defer func() { d.learning = false }()
	unprotected := false
	try := func(ds launch.Directives) error {
		d.defaults = ds
		n, err := d.start(ctx, oracle.NodeSpec{Name: "probe"})
		if err != nil {
			return err
		}
		info, unprotected = launch.Describe(ctx, n.Addr(), d.image.product()), launch.IsUnprotected(ctx, n.Addr())
		return n.Stop()
	}
	var errs []error
	for _, d.cmd = range cmds {
		var accepted launch.Directives
		accepted, err = launch.Negotiate(d.cmd, try)
		if err == nil && unprotected && d.TakesConf() && try(accepted.Protected()) == nil {
			accepted = accepted.Protected()
		}
		d.defaults = accepted
		if err == nil || ctx.Err() != nil {
			return info, err
		}
		errs = append(errs, fmt.Errorf("%s: %w", strings.Join(slices.Concat(d.image.entrypoint, d.cmd), " "), err))
		if errors.Is(err, launch.ErrUnusable) {
			break
		}
	}
	return info, errors.Join(errs...)
}

// awaitPing waits until a custom server answers.
func (n *node) awaitPing(ctx context.Context) error {
	wait := launch.Wait{Addr: n.Addr(), HasPassword: launch.HasPassword(n.Directives), Ended: n.box.doneChan()}
	if n.d.learning {
		wait.Progress = n.d.opt.Progress
	}
	if n.d.learning || oracle.SetsPlace(n.Directives) {
		wait.Listeners = func() ([]netip.AddrPort, bool) {
			res, err := n.d.eng.api.ContainerInspect(ctx, n.box.c.GetContainerID(), client.ContainerInspectOptions{})
			if err != nil || res.Container.State == nil {
				return nil, false
			}
			return proc.Serving(proc.Tree(res.Container.State.Pid))
		}
	}
	return wait.Await(ctx)
}

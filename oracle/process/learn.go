package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

// learn fills in the identity and the default directives.
func (d *Driver) learn(ctx context.Context) error {
	learn := d.learnRedis
	if d.cmd != nil {
		learn = d.learnCommand
	}
	// An exit would write coverage counters a second time. A packaged server has no sanitizer.
	d.asksForLeaks = d.opt.WantLeaks && d.counters == nil && d.cmd != nil
	info, err := learn(ctx)
	d.asksForLeaks = false
	if err != nil {
		return err
	}
	d.id = info.Identity()
	d.id.How, d.id.Source, d.id.Digest = d.opt.How, d.opt.Binary.Source, d.opt.Binary.Digest
	d.id.Argv, d.id.FindsLeaks = launch.Complete(d.opt.Binary.Argv), d.findsLeaks
	d.id.Product = cmp.Or(d.opt.Rename, d.id.Product)
	d.id.BuildID = cmp.Or(d.opt.BuildID, d.id.BuildID)
	return d.id.CheckVersion(d.opt.Product, d.opt.Version)
}

// learnRedis asks a server like Redis which directives it has.
func (d *Driver) learnRedis(ctx context.Context) (probe.Info, error) {
	// In standalone mode every Redis starts with the same few directives, while in cluster mode the required ones depend on the version.
	// Some servers have only cluster mode.
	d.defaults = launch.Only("bind", "port", "dir", "logfile", "save")
	n, err := d.start(ctx, oracle.NodeSpec{Name: "probe", Shared: true})
	if exit, ok := errors.AsType[*oracle.ExitError](err); ok && !exit.Failed() {
		d.defaults["cluster-enabled"] = true
		if n2, err2 := d.start(ctx, oracle.NodeSpec{Name: "probe", Shared: true}); err2 == nil {
			n, err = n2, nil
		}
	}
	if err != nil {
		return probe.Info{}, err
	}
	c := probe.ClientOver(n.TLS, n.Addr())
	defer c.Close()
	d.defaults = launch.Listed(probe.Directives(ctx, c))
	return n.info, n.Stop()
}

// learnCommand finds out by trial which directives a user's server accepts.
func (d *Driver) learnCommand(ctx context.Context) (info probe.Info, err error) {
	d.learning = true
	defer func() { d.learning = false }()
	d.defaults, err = launch.Negotiate(d.opt.Binary.Argv, func(ds launch.Directives) error {
		d.defaults = ds
		n, err := d.startTrial(ctx)
		if err != nil {
			return err
		}
		if info = n.info; info.Version == "" && d.opt.Failed != nil {
			if err := d.checkAlive(ctx, n); err != nil {
				d.opt.Failed(err)
			}
		}
		d.observe(n)
		return d.stopProbe(n)
	})
	d.reportsPID = info.PID != 0
	if exit, ok := errors.AsType[*oracle.ExitError](err); ok {
		if hint := d.cmd.hint(d.opt.Binary.Argv, exit.Log); hint != "" {
			err = fmt.Errorf("%w\nhint: %s", err, hint)
		}
	}
	return info, err
}

// startTrial starts a server with the directives that are being tried. A crash is reported, also if it is the server's way to refuse a directive.
// A second start then shows whether the directives are the cause, and must be left out.
func (d *Driver) startTrial(ctx context.Context) (*node, error) {
	spec := oracle.NodeSpec{Name: "probe"}
	n, err := d.start(ctx, spec)
	if !oracle.HasFailed(err) || d.opt.Failed == nil {
		return n, err
	}
	d.opt.Failed(err)
	return d.start(ctx, spec)
}

// checkAlive finds out whether a server that has not described itself only lacks INFO, or has failed. It returns the failure, or nil.
func (d *Driver) checkAlive(ctx context.Context, n *node) error {
	limited, cancel := n.Starting(ctx, n.current().meter, d.opt.StartTimeout)
	defer cancel()
	switch err := (launch.Wait{Addr: n.Addr(), HasPassword: launch.HasPassword(n.Directives), Ended: n.Done()}).Await(limited); {
	case errors.Is(err, launch.ErrEnded):
		return n.Err()
	case err != nil && ctx.Err() == nil:
		return n.startError("check identity", err)
	}
	return nil
}

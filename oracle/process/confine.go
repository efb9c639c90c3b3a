package process

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/confine"
)

// observe notes what a user's server needs if it is confined. n is a node that has had no input, and so runs unconfined.
func (d *Driver) observe(n *node) {
	family := n.current().family
	if d.usesContainers = family.UsesContainers(); d.usesContainers {
		return
	}
	addrs, _ := family.Listeners()
	d.ownPorts = slices.ContainsFunc(addrs, func(a netip.AddrPort) bool { return !oracle.IsRunPort(a.Port()) })
}

// learnConfined is [Driver.learn], and confines the servers if ctx asks for that.
func (d *Driver) learnConfined(ctx context.Context) error {
	rules, gap := confine.RulesOf(ctx)
	if d.cmd == nil {
		d.rules = rules // a host outlives the server for which it was started
	}
	if err := d.learn(ctx); err != nil {
		return err
	}
	if d.usesContainers {
		d.id.Unconfined = confine.Gap(ctx, "its command starts a container")
		return nil
	}
	d.id.Unconfined = gap
	if rules == nil || d.cmd == nil {
		return nil
	}
	return d.confineCommand(ctx, rules)
}

// confineCommand confines the servers of a user's command from now on. Those that identified it had no input and were not confined, so a command
// such as go run has built its program by now.
func (d *Driver) confineCommand(ctx context.Context, rules *confine.Rules) error {
	d.rules = rules
	d.rules.OwnPorts = d.ownPorts
	temp := filepath.Join(d.scripts.Path(), "tmp")
	if err := os.Mkdir(temp, 0o700); err != nil {
		return err
	}
	d.rules.Writable = append(d.rules.Writable, temp)
	d.cmd.env = append(d.cmd.env, "TMPDIR="+temp)
	if cache := d.cmd.goCache(ctx); cache != "" {
		d.rules.Writable = append(d.rules.Writable, cache)
	}
	return d.checkConfined(ctx)
}

var goRun = lazyre.New(`(^|[\s/])go (-C \S+ )?(run|tool) `)

// goCache returns Go's build cache if the command has go run, which writes there even if nothing has changed. Otherwise it returns "".
func (c *command) goCache(ctx context.Context) string {
	if !goRun.MatchString(strings.Join(c.argv, " ")) {
		return ""
	}
	ask := exec.CommandContext(ctx, "go", "env", "GOCACHE")
	ask.Env = slices.Concat(c.env, c.assigns)
	out, _ := ask.Output() // without the cache, the user gets the message that names --allow-write
	return strings.TrimSpace(string(out))
}

// checkConfined returns an error that names the flag to add if a user's server starts only without confinement.
func (d *Driver) checkConfined(ctx context.Context) error {
	first := d.tryStart(ctx)
	if first == nil || ctx.Err() != nil {
		return first
	}
	if d.tryStart(ctx) == nil { // confinement was not the cause
		if d.opt.Failed != nil {
			d.opt.Failed(first)
		}
		return nil
	}
	d.rules.Writable = append(d.rules.Writable, "/")
	advice := "it must write outside its folder; add --allow-write PATH with that file or folder"
	if d.tryStart(ctx) != nil {
		advice = "it may need another program's port, or sudo; if you trust the input, add --unconfined"
	}
	return fmt.Errorf("the server does not start when it is confined, as it is for an input from a file: %s\n%w", advice, withoutBlame(first))
}

// withoutBlame keeps the words of an error, but not its type, by which callers would take it for a failure of the server.
func withoutBlame(err error) error { return errors.New(err.Error()) }

func (d *Driver) tryStart(ctx context.Context) error {
	n, err := d.start(ctx, oracle.NodeSpec{Name: "probe"})
	if err != nil {
		return err
	}
	return n.Stop()
}

// confined adds the driver's confinement to the options of a process whose folder is dir.
func (d *Driver) confined(cmd *exec.Cmd, dir string, o spawnOptions) spawnOptions {
	if d.rules == nil {
		return o
	}
	o.rules = d.rules
	o.own = append(confine.Outputs(cmd.Env, cmd.Dir), dir)
	if marks := d.opt.Breakpoints.Dir(); marks != "" {
		o.own = append(o.own, marks)
	}
	return o
}

// denied matches a line in which a program reports EACCES, or gcov that it cannot write its counters.
var denied = lazyre.New(`(?im)^.*(permission denied|^profiling:.*cannot (open|create)).*$`)

// noteDenial notifies the user of the first line in the log of a confined command that looks like the kernel's work. Such a command may go on
// without its file, and nothing else would show that.
func (d *Driver) noteDenial(log []byte) {
	if d.rules == nil || d.cmd == nil || d.opt.Progress == nil {
		return
	}
	line := denied.FindString(string(log))
	if line == "" {
		return
	}
	d.denial.Do(func() {
		d.opt.Progress(fmt.Sprintf("a confined server has logged %.200q; if that comes from your command and not from the input, add --allow-write PATH",
			strings.TrimSpace(line)))
	})
}

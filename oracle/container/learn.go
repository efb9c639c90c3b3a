package container

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/containerd/errdefs"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/confine"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

// learn starts the server to find out what it is and how it is configured.
func (d *Driver) learn(ctx context.Context) error {
	info, err := probe.Info{}, errNoEntry
	if len(d.opt.Args) == 0 {
		info, err = d.learnRedis(transport.With(ctx, nil)) // an idle server has no TLS
	}
	// A new implementation may also be named redis-server.
	if err != nil && d.opt.Image != "" && ctx.Err() == nil {
		info, err = d.learnCustom(ctx)
	}
	if err == nil {
		d.id = info.Identity()
		err = d.id.CheckVersion(d.opt.Product, d.opt.Version)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", d.image.name, err)
	}
	d.id.How = oracle.Container
	d.id.Unconfined = confine.Gap(ctx, "its container can dial every port of this machine")
	d.id.Source = d.image.source + ", " + d.eng.about
	d.id.Digest = d.image.digest
	if d.id.Argv = []string{d.entry, "{conf}"}; d.custom() {
		d.id.Argv = slices.Concat(d.image.entrypoint, d.cmd)
	} else if own := d.image.bypassed(); own != "" && d.opt.Image != "" {
		d.opt.Progress(fmt.Sprintf("%s: starting %s directly, without the image's entry point and command (%s), apart from --loadmodule; "+
			"to use them, write 'container:%s {conf}'", d.image.name, d.entry, own, d.opt.Image))
	}
	return nil
}

// bypassed returns what the image itself runs, if that is more than its server alone or the shell of a base image.
func (img image) bypassed() string {
	if words := slices.Concat(img.entrypoint, img.cmd); len(words) > 1 {
		return strings.Join(words, " ")
	}
	return ""
}

// modules returns a loadmodule directive for each --loadmodule that the image passes to its server. Without them, a server that is started
// directly would not be the one that the image runs.
func (img image) modules() (directives [][2]string) {
	options := strings.Split(strings.Join(slices.Concat(img.entrypoint, img.cmd), " "), " --")
	for _, option := range options[1:] {
		module, ok := strings.CutPrefix(option, "loadmodule ")
		if !ok {
			continue
		}
		if !path.IsAbs(module) {
			module = img.workDir + "/" + module // the server runs in the node's directory
		}
		directives = append(directives, [2]string{"loadmodule", module})
	}
	return directives
}

func (d *Driver) learnRedis(ctx context.Context) (info probe.Info, err error) {
	ctx, cancel := clock.WithTimeout(ctx, d.opt.StartTimeout)
	defer cancel()
	err = errNoEntry
	for _, d.entry = range d.image.entries() {
		if info, err = d.learnWith(ctx); !errors.Is(err, errNoEntry) {
			break
		}
	}
	return info, err
}

var (
	redisProgram = lazyre.New(`(^|[ /])(redis|valkey)-server( |$)`)
	// noProgram matches what a base image runs.
	noProgram = lazyre.New(`^(/bin/)?(bash|sh|)$`)
)

// entries returns the paths at which an image may have Redis or Valkey. A server can re-execute itself only if it was started by its full
// path. An image that runs another program has no entries, even if it is derived from Redis's.
func (img image) entries() []string {
	if img.entry != "" {
		return []string{img.entry}
	}
	line := strings.Join(slices.Concat(img.entrypoint, img.cmd), " ")
	if !redisProgram.MatchString(line) && !noProgram.MatchString(line) {
		return nil
	}
	for word := range strings.FieldsSeq(line) {
		if redisProgram.MatchString(word) && strings.Contains(word, "/") {
			return []string{word}
		}
	}
	all := []string{"/usr/local/bin/redis-server", "/usr/bin/redis-server", "/usr/local/bin/valkey-server", "/usr/bin/valkey-server"}
	if strings.Contains(img.name+line, "valkey") {
		all = append(all[2:], all[:2]...)
	}
	return all
}

var errNoEntry = errors.New("the image has no such program")

// learnWith starts d.entry as an idle server, and keeps its container for the first node.
func (d *Driver) learnWith(ctx context.Context) (info probe.Info, err error) {
	port, err := oracle.AcquirePort()
	if err != nil {
		return info, err
	}
	b, err := d.create(ctx, nil, false)
	if err != nil {
		port.Release()
		return info, err
	}
	addr := launch.Loopback(port.Client())
	c := probe.Client(addr)
	b.client, b.leave = c, port.Release
	defer func() {
		if err != nil {
			err = errors.Join(err, b.remove())
		}
	}()
	conf := oracle.ConfText(idleConf, [][2]string{{"port", fmt.Sprint(port.Client())}})
	if err := os.WriteFile(filepath.Join(b.dir, b.conf), []byte(conf), 0o600); err != nil {
		return info, err
	}
	if err := b.start(ctx); err != nil {
		if errdefs.IsInvalidArgument(err) || strings.Contains(err.Error(), "no such file") || strings.Contains(err.Error(), "not found") {
			return info, fmt.Errorf("%w: %w", errNoEntry, err)
		}
		return info, err
	}
	if err := b.awaitIdle(ctx, addr); err != nil {
		return info, fmt.Errorf("%w\n%s", err, oracle.LogExcerpt(b.log()+b.output(ctx, "30")))
	}
	if info, err = probe.AskOver(ctx, c); err != nil {
		return info, fmt.Errorf("its server is not reachable on 127.0.0.1; the engine's host network must be this machine's: %w", err)
	}
	d.defaults = launch.Listed(probe.Directives(ctx, c))
	if launch.IsUnprotected(ctx, addr) {
		d.defaults = d.defaults.Protected()
	}
	d.giveBack(b)
	return info, nil
}

// awaitIdle waits for the first Redis to start. With a user's image, it gives up on a server that answers PING but does not log as Redis
// does.
func (b *box) awaitIdle(ctx context.Context, addr netip.AddrPort) error {
	if b.d.opt.Image == "" {
		return b.awaitReady(ctx, 0)
	}
	if err := (launch.Wait{Addr: addr, Ended: b.doneChan()}).Await(ctx); err != nil {
		return err
	}
	if !strings.Contains(b.log(), launch.ReadyLine) {
		return fmt.Errorf("no line %q in its log", launch.ReadyLine)
	}
	return nil
}

// Package choose opens the driver that an --oracle or --target value selects, and explains what was chosen and why the
// alternatives were not.
//
// Only "auto", "live" and PRODUCT@VERSION fall back to another kind of server. Another release or the recording stands in only on a person's
// machine, because in CI nobody would read the warning.
package choose

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/ci"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/container"
	"github.com/slotdiff/slotdiff/oracle/external"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/oracle/provision"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// Choice is the result of resolving a spec.
type Choice struct {
	Spec     oracle.Spec
	Driver   oracle.Driver   // nil when recorded answers replace a server
	Identity oracle.Identity // of the driver, or of the recording
	Why      []string        // lines that explain the choice
}

// Recorded reports that no server runs.
func (c *Choice) Recorded() bool { return c.Driver == nil }

// Substitute reports whether another patch release runs in place of the recorded one, although the spec names no server.
func (c *Choice) Substitute() bool {
	isChosen := c.Spec.Kind == oracle.SpecAuto || c.Spec.Kind == oracle.SpecLive
	unnamed := isChosen || c.Spec.Kind == oracle.SpecProcess && c.Spec.Path == ""
	return unnamed && !c.Recorded() && !c.Identity.SameRelease(oracle.RecordedRelease())
}

// Open opens the driver that spec selects. The caller closes Choice.Driver.
func Open(ctx context.Context, spec oracle.Spec, extras process.Extras) (*Choice, error) {
	c, err := resolve(ctx, spec, extras)
	if err == nil && c.Identity.Unconfined != "" && extras.Progress != nil {
		extras.Progress(c.Identity.UnconfinedNote())
	}
	return c, err
}

func resolve(ctx context.Context, spec oracle.Spec, extras process.Extras) (*Choice, error) {
	c := &Choice{Spec: spec}
	if spec.Kind == oracle.SpecAuto || spec.Kind == oracle.SpecLive {
		return c, c.firstAvailable(ctx, extras)
	}
	if spec.Kind == oracle.SpecRecorded {
		c.record("as requested")
		return c, nil
	}
	if spec.Kind == oracle.SpecNone {
		return nil, errors.New("none names no server, and only slotdiff fuzz and its findings can do without a reference")
	}
	d, err := open(ctx, spec, extras)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", spec, err)
	}
	c.take(d, "requested as "+spec.String())
	return c, c.refuseSubstitute()
}

// allowsStandIn reports whether another release or the recording may replace the Redis that the spec means.
func (c *Choice) allowsStandIn() bool { return c.Spec.Kind != oracle.SpecLive && !ci.InJob() }

// howToNameRecording ends the error for a Redis that cannot be had.
const howToNameRecording = "to compare with the recorded answers instead, pass --oracle recorded"

// refuseSubstitute closes the driver and returns an error if it runs a substitute that is not allowed.
func (c *Choice) refuseSubstitute() error {
	if !c.Substitute() || c.allowsStandIn() {
		return nil
	}
	err := fmt.Errorf("Redis %[1]s cannot be had, only %[2]s; `slotdiff oracle get redis@%[1]s` says why. To use that release, pass --oracle redis@%[2]s; %[3]s", //nolint:staticcheck // it begins with a name
		references.DefaultVersion, c.Identity.Version, howToNameRecording)
	return errors.Join(err, c.Driver.Close())
}

// firstAvailable picks a container, a process, or the recorded answers if they may stand in.
func (c *Choice) firstAvailable(ctx context.Context, extras process.Extras) error {
	var not []string
	kinds := []oracle.SpecKind{oracle.SpecContainer, oracle.SpecProcess}
	if transport.In(ctx) != nil {
		slices.Reverse(kinds) // a container with TLS is not reused, which makes it slow
	}
	for _, kind := range kinds {
		d, err := open(ctx, oracle.Spec{Kind: kind}, extras)
		if err == nil {
			c.take(d, fmt.Sprintf("the first available of %s and %s", kinds[0], kinds[1]))
			c.Why = append(c.Why, not...)
			return c.refuseSubstitute()
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		not = append(not, fmt.Sprintf("no %s: %s", kind, oneLine(err)))
	}
	if !c.allowsStandIn() {
		return fmt.Errorf("no Redis %s can run here; %s\n  %s", references.DefaultVersion, howToNameRecording, strings.Join(not, "\n  "))
	}
	c.record("no server is available")
	c.Why = append(c.Why, not...)
	return nil
}

func (c *Choice) take(d oracle.Driver, why string) {
	c.Driver = d
	c.Identity = d.Identity()
	c.Why = append([]string{fmt.Sprintf("%s: %s", c.Identity, why)}, c.Why...)
}

func (c *Choice) record(why string) {
	c.Identity = oracle.Identity{Product: oracle.BaselineProduct, Version: oracle.BaselineVersion, How: oracle.Recorded, Source: "case files"}
	from := "in the case files"
	if c.Spec.Set != "" {
		from = "of " + c.Spec.Set
	}
	c.Why = append(c.Why, "NO SERVER RUNS, using the answers recorded "+from+": "+why)
}

func oneLine(err error) string {
	lines := strings.Split(err.Error(), "\n")
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return strings.Join(lines, "; ")
}

func open(ctx context.Context, spec oracle.Spec, extras process.Extras) (oracle.Driver, error) {
	if transport.In(ctx) != nil && spec.Kind != oracle.SpecRelease {
		return openTLS(ctx, spec, extras)
	}
	return openKind(ctx, spec, extras)
}

func openKind(ctx context.Context, spec oracle.Spec, extras process.Extras) (oracle.Driver, error) {
	switch spec.Kind {
	case oracle.SpecContainer:
		opt := container.Options{Image: spec.Image, Args: spec.Command, Progress: extras.Progress}
		if spec.Image == "" {
			opt.Product, opt.Version = oracle.BaselineProduct, references.DefaultVersion
		}
		return container.Open(ctx, opt)
	case oracle.SpecProcess, oracle.SpecDebian:
		srv, err := find(ctx, spec, extras.Progress)
		if err != nil {
			return nil, err
		}
		return process.Open(ctx, process.Options{
			Binary:  process.Binary{Argv: srv.Argv, Source: srv.Source, Digest: srv.Digest},
			Product: srv.Product,
			Version: srv.Version,
			Extras:  extras,
		})
	case oracle.SpecRelease:
		return firstSource(ctx, spec, func(source oracle.Spec) (oracle.Driver, error) { return open(ctx, source, extras) })
	case oracle.SpecAddr:
		return external.Open(ctx, spec.Addrs)
	case oracle.SpecCmd:
		return external.Command(ctx, spec.Command, extras)
	case oracle.SpecBundled:
		return bundled.Open(ctx, extras)
	}
	return nil, fmt.Errorf("choose: unknown kind of server %q", spec.Kind)
}

func find(ctx context.Context, spec oracle.Spec, progress func(string)) (*provision.Server, error) {
	switch {
	case spec.Kind == oracle.SpecDebian:
		return provision.Get(ctx, provision.Want{Product: spec.Product, Version: spec.Version}, progress)
	case spec.Path != "":
		return provision.At(ctx, spec.Path)
	}
	srv, err := provision.Find(ctx, provision.Baseline, progress)
	if err == nil || ctx.Err() != nil {
		return srv, err
	}
	// Another patch release is better than none; see [Choice.Substitute].
	if other, otherErr := provision.Find(ctx, provision.Want{Product: oracle.BaselineProduct, Version: oracle.BaselineVersion}, progress); otherErr == nil {
		return other, nil
	}
	return nil, err
}

// firstSource tries each source of a release until one works. Debian comes first for the releases whose answers were recorded from it.
func firstSource[T any](ctx context.Context, spec oracle.Spec, try func(oracle.Spec) (T, error)) (result T, err error) {
	release, err := provision.Pin(provision.Want{Product: spec.Product, Version: spec.Version})
	if err != nil {
		return result, err
	}
	sources := []oracle.Spec{{Kind: oracle.SpecDebian, Product: release.Product, Version: release.Version}}
	if image := provision.Image(release); image != "" {
		sources = append(sources, oracle.Spec{Kind: oracle.SpecContainer, Image: image})
	}
	if _, err := provision.Ready(release); err != nil && !provision.InDebian(release) {
		slices.Reverse(sources)
	}
	var errs []error
	for _, source := range sources {
		if result, err = try(source); err == nil || ctx.Err() != nil {
			return result, err
		}
		errs = append(errs, err)
	}
	return result, errors.Join(errs...)
}

// Get downloads whatever spec needs, and returns a description of what is now available.
func Get(ctx context.Context, spec oracle.Spec, progress func(string)) (string, error) {
	switch spec.Kind {
	case oracle.SpecAuto, oracle.SpecLive:
		s, err := Get(ctx, oracle.Spec{Kind: oracle.SpecContainer}, progress)
		if err == nil {
			return s, nil
		}
		s, err2 := Get(ctx, oracle.Spec{Kind: oracle.SpecProcess}, progress)
		if err2 == nil {
			return s, nil
		}
		return "", errors.Join(err, err2)
	case oracle.SpecRelease:
		return firstSource(ctx, spec, func(source oracle.Spec) (string, error) { return Get(ctx, source, progress) })
	case oracle.SpecContainer:
		s, err := container.Fetch(ctx, container.Options{Image: spec.Image, Progress: progress})
		if err != nil {
			return "", fmt.Errorf("%s: %w", spec, err)
		}
		return fmt.Sprintf("%s has image %s %s", s.Engine, s.Image, s.Digest), nil
	case oracle.SpecProcess, oracle.SpecDebian:
		srv, err := find(ctx, spec, progress)
		if err != nil {
			return "", fmt.Errorf("%s: %w", spec, err)
		}
		return fmt.Sprintf("%s %s, %s\n%s", srv.Product, srv.Version, srv.Source, strings.Join(srv.Argv, " ")), nil
	}
	return "", fmt.Errorf("%s: nothing to download; want auto, live, container[:IMAGE], process, PRODUCT@VERSION or debian:PRODUCT[@VERSION]", spec)
}

package servers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/netns"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/choose"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/oracle/provision"
)

// Isolate returns the context in which to open the servers for some cases. Those servers are confined if a case comes from a file.
//
// If a case names an address beyond loopback, or one from a file names a literal port, Isolate runs the whole command again in a network namespace, and
// returns the result as an error of [exit.OfRerun]. Inside that namespace, its context allows every address. If no namespace is possible, the runner
// refuses the cases that name such an address or the port of another program, and Isolate prints why. servers are the values of --oracle and --target.
func Isolate(ctx context.Context, list []*scenario.Case, stderr io.Writer, servers ...string) (context.Context, error) {
	ctx, ports := runner.Confine(ctx, list)
	var specs []oracle.Spec
	for _, text := range servers {
		if spec, err := oracle.ParseSpec(text); err == nil { // opening the server reports the error
			specs = append(specs, spec)
		}
	}
	if ctx, inside := netns.Enter(ctx); inside {
		if err := startInside(ctx, specs); err != nil && ctx.Err() == nil {
			netns.Decline(err)
		}
		return loopback.Isolated(ctx), nil
	}
	guard := loopback.In(ctx)
	needsNamespace := func(c *scenario.Case) bool { // no namespace makes a forbidden path safe
		return runner.StaysLocal(c, guard) != nil && runner.StaysLocal(c, loopback.OnlyPaths()) == nil
	}
	wouldRefuse := slices.ContainsFunc(list, needsNamespace)
	if !wouldRefuse && len(ports) == 0 {
		return ctx, nil
	}
	err := prepareIsolation(ctx, specs, reporting.Lines(stderr))
	if err == nil {
		var code int
		if code, err = netns.Rerun(ctx); err == nil {
			return ctx, exit.OfRerun(code, nil)
		}
		if !errors.Is(err, netns.ErrUnavailable) {
			return ctx, exit.OfRerun(exit.Code(err), err)
		}
	}
	if wouldRefuse {
		fmt.Fprintf(stderr, "cases that name addresses beyond loopback or ports of other programs are refused, because they cannot be isolated: %v\n", err)
	}
	return ctx, nil
}

// prepareIsolation downloads the servers in advance, because the namespace has no network. It returns an error for a server that would run outside the
// namespace, such as a container.
func prepareIsolation(ctx context.Context, specs []oracle.Spec, progress func(string)) error {
	if len(loopback.In(ctx).Nets()) > 0 {
		return errors.New("the networks of --allow-net would not be reachable from a network namespace")
	}
	for _, spec := range specs {
		switch spec.Kind {
		case oracle.SpecAddr, oracle.SpecContainer:
			return fmt.Errorf("%s runs outside slotdiff's network namespace; to run these cases, name a process: or cmd: server", spec)
		case oracle.SpecAuto, oracle.SpecLive:
			spec.Kind = oracle.SpecProcess
		case oracle.SpecRelease:
			release, err := provision.Pin(provision.Want{Product: spec.Product, Version: spec.Version})
			if err != nil {
				return err
			}
			spec.Kind, spec.Version = oracle.SpecDebian, release.Version
		}
		if spec.Kind == oracle.SpecProcess || spec.Kind == oracle.SpecDebian {
			if _, err := choose.Get(ctx, spec, progress); err != nil {
				return err
			}
		}
	}
	return nil
}

// startInside checks that the user's cmd: servers start inside the namespace. A command that calls docker run, for example, does not.
func startInside(ctx context.Context, specs []oracle.Spec) error {
	for _, spec := range specs {
		if spec.Kind != oracle.SpecCmd {
			continue
		}
		c, err := choose.Open(ctx, spec, process.Extras{})
		if err == nil {
			err = c.Driver.Close()
		}
		if err != nil {
			reason, _, _ := strings.Cut(err.Error(), "\n") // the server's log follows
			return errors.New(reason)
		}
	}
	return nil
}

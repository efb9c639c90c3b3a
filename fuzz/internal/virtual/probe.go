package virtual

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/base/clock"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/refkind"
	"github.com/slotdiff/slotdiff/internal/harness/register"
	"github.com/slotdiff/slotdiff/internal/harness/state"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file is the probe of the clock. It finds out whether the builds of a campaign can run in virtual time, and whether the target is to blame
// if they cannot. Each fuzzer brings a small input in its own format.

// Build is a server with a fuzzer's means to run the input of the probe.
type Build struct {
	Driver oracle.Driver
	// Hook is its topology hook, if it has one.
	Hook      string
	TurnLimit time.Duration
	// Run runs the input in virtual time on servers of d, and returns all that it has observed. If the input fails a check, the error is an
	// [*InputError]. Run is nil if the user or a saved input asks for virtual time: a server then only has to start.
	Run func(ctx context.Context, d oracle.Driver, library string) (observed string, _ error)
	// FailsInRealTime runs the input without the library, and reports whether a server stops there too. It passes a failure of the target on
	// to triage.
	FailsInRealTime func(context.Context) bool
}

// InputError says that the input of the probe has failed a check in virtual time. The library may be to blame, so the register has not seen it.
type InputError struct {
	// Reason is one line, which is the same whenever the input fails in this way.
	Reason    string
	Signature failure.Signature
	// Logs has the log of each node by its name.
	Logs map[string]string
	// Report passes the failure on to triage, as one of an episode.
	Report func()
}

func (e *InputError) Error() string { return e.Reason }

// IsUnsuited reports whether the way in which a build is run rules virtual time out.
func (b *Build) IsUnsuited(ctx context.Context) bool { return unsuited(ctx, b.Driver, b.Hook) != nil }

var errVaries = errors.New("two runs with one seed get different replies")

// Probe returns the library with which a build takes turns, or says why it cannot.
func (b *Build) Probe(ctx context.Context) (library string, err error) {
	if err := unsuited(ctx, b.Driver, b.Hook); err != nil {
		return "", err
	}
	if library, err = Library(ctx); err != nil {
		return "", err
	}
	d := register.Unwatched(b.Driver) // other probes have started the server without the library
	if err := check(ctx, Config{Library: library, TurnLimit: b.TurnLimit}, d); err != nil {
		return "", err
	}
	if b.Run == nil {
		return library, nil
	}
	var observed [2]string
	var both errgroup.Group
	for i := range observed {
		both.Go(func() (err error) {
			observed[i], err = b.Run(ctx, d, library)
			return err
		})
	}
	if err = both.Wait(); err == nil && observed[0] != observed[1] {
		err = errVaries
	}
	return library, err
}

// Pair is the builds of a campaign.
type Pair struct {
	// Reference is nil if there is none.
	Target, Reference *Build
	Kind              refkind.Kind
	// Required is set if the target must take turns when another build of it does.
	Required bool
}

// Probed is the result of [Pair.Probe].
type Probed struct {
	// Library is set if the target can take turns.
	Library string
	// Target and Reference say why a build cannot.
	Target, Reference error
	// Blamed is set if the target's reason must not let the campaign pass.
	Blamed bool

	kind refkind.Kind
}

// ProbeRounds is how often the target must fail the probe before it is said to be unable to take turns.
const ProbeRounds = 3

// Probe probes both builds. A failure of the target that a later round does not show is not the library's, which does the same in each run. It is
// reported like one in real time, and neither costs the episodes their clock.
func (p Pair) Probe(ctx context.Context) (got Probed) {
	got.kind = p.Kind
	library, err := p.Target.Probe(ctx)
	if p.Reference != nil {
		_, got.Reference = p.Reference.Probe(ctx)
		p.Reference.failsWithoutLibrary(ctx, got.Reference) // the register learns what the reference has
	}
	if p.Target.failsWithoutLibrary(ctx, err) {
		err = nil
	}
	first := err
	for round := 1; round < ProbeRounds && p.deservesRound(ctx, err, got.Reference); round++ {
		if library, err = p.Target.Probe(ctx); err == nil {
			p.Target.report(ctx, first)
		}
	}
	if got.Target, got.Blamed = err, p.blames(ctx, err, got.Reference); err == nil {
		got.Library = library
	}
	return got
}

// report passes on a failure in the probe that a later round has not shown. A stall at the start has no input, so it goes to the register.
func (b *Build) report(ctx context.Context, err error) {
	if failed, ok := errors.AsType[*InputError](err); ok {
		failed.Report()
	} else {
		enterStall(register.Probing(ctx, "a start in virtual time", func(ctx context.Context, d oracle.Driver) {
			_, err := (&Build{Driver: d, Hook: b.Hook, TurnLimit: b.TurnLimit}).Probe(ctx)
			enterStall(ctx, d, err)
		}), b.Driver, err)
	}
}

// enterStall does nothing unless err is a stall.
func enterStall(ctx context.Context, d oracle.Driver, err error) {
	if IsHang(err, "") {
		register.BuildOf(d).Add(ctx, failure.Hang, err.Error())
	} else if errors.Is(err, ErrStalled) {
		register.BuildOf(d).Add(ctx, failure.Stall, err.Error())
	}
}

// Why puts the reasons of both builds into one error. It is nil if both can take turns.
func (p Probed) Why() error {
	switch {
	case p.Target != nil && p.Reference == nil && p.kind == refkind.OtherBuild:
		return fmt.Errorf("%w; the target cannot: %w", clock.ErrOnlyTargetIsReal, p.Target)
	case p.Target != nil:
		return fmt.Errorf("%s%w", clock.CannotTakeTurns, p.Target)
	case p.Reference != nil:
		return fmt.Errorf("the reference cannot take turns: %w", p.Reference)
	}
	return nil
}

// failsWithoutLibrary reports whether a server that has stopped in its probe, with err, also does so in real time.
func (b *Build) failsWithoutLibrary(ctx context.Context, err error) bool {
	return stops(err) && b.FailsInRealTime(ctx)
}

// signatureOf is empty unless err is an [*InputError].
func signatureOf(err error) failure.Signature {
	if failed, ok := errors.AsType[*InputError](err); ok {
		return failed.Signature
	}
	return ""
}

// stops reports whether a server has crashed, hung or stalled on the input of the probe.
func stops(err error) bool { return signatureOf(err).Ended() || signatureOf(err).Halts() }

// isFatal is like stops, but leaves out a stall, which says nothing without another build.
func isFatal(err error) bool { return stops(err) && signatureOf(err) != failure.Stall }

// deservesRound reports whether it matters that the target's failure in the probe repeats.
func (p Pair) deservesRound(ctx context.Context, target, reference error) bool {
	return ctx.Err() == nil && (stops(target) || errors.Is(target, ErrStalled) || p.blames(ctx, target, reference))
}

// blames reports whether the target alone crashes or hangs in the probe, or alone keeps two builds in real time.
func (p Pair) blames(ctx context.Context, target, reference error) bool {
	switch {
	case target == nil || ctx.Err() != nil:
		return false
	case p.Kind != refkind.OtherBuild || reference != nil:
		return isFatal(target) && !stops(reference)
	}
	return isFatal(target) || p.Required && p.Target.shouldTakeTurns(ctx, target)
}

// shouldTakeTurns reports whether a server has Redis's event loop, and is run in a way that allows virtual time. err is that of its probe.
func (b *Build) shouldTakeTurns(ctx context.Context, err error) bool {
	if b.IsUnsuited(ctx) || errors.Is(err, errProxied) {
		return false
	}
	return signatureOf(err) != "" || errors.Is(err, errVaries) || b.hasEventLoop(ctx) // with the first two, it has started with the library
}

// hasEventLoop reports whether INFO names the back end that Redis's event loop has on Linux.
func (b *Build) hasEventLoop(ctx context.Context) bool {
	n, err := feature.Start(ctx, b.Driver, oracle.NodeSpec{Name: "probe"})
	if err != nil {
		return false // the first episode reports it
	}
	defer func() { _ = n.Stop() }() // the driver's Close reports what is left
	conn, err := client.Dial(ctx, n.Addr(), b.TurnLimit)
	if err != nil {
		return false
	}
	defer conn.Close()
	reply, _ := conn.Do("INFO", "server") // a server without it has no such loop
	return state.ParseInfo(reply)["multiplexing_api"] == "epoll"
}

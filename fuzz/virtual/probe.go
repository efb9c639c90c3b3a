package virtual

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file is the probe of the clock. It finds out whether the builds of a campaign can run in virtual time, and whether the target is to blame
// if they cannot. Each fuzzer brings a small input in its own format.

// Build is a server, together with the functions by which a fuzzer runs the probe's input on that server.
type Build struct {
	Driver oracle.Driver
	// Hook is the shell command that gives the server a topology, or empty.
	Hook      string
	TurnLimit time.Duration
	// Run runs the input in virtual time on servers of d, and returns all that it has observed. If the input fails a check, the error is an
	// [*InputError]. Run is nil if the user or a saved input asks for virtual time: a server then only has to start.
	Run func(ctx context.Context, d oracle.Driver, library string) (observed string, _ error)
	// FailsInRealTime runs the input without the library that servers preload for virtual time, and reports whether a server stops there too. It
	// passes a failure of the target on to triage.
	FailsInRealTime func(context.Context) bool
}

// InputError says that the input of the probe has failed a check in virtual time. The library that servers preload for virtual time may be to blame,
// so the failure has not been entered in the run's register of failures.
type InputError struct {
	// Reason is one line, which is the same whenever the input fails in this way.
	Reason    string
	Signature failure.Signature
	// Logs has the log of each node by its name.
	Logs map[string]string
	// Report passes the failure on to triage, as if an episode had found it.
	Report func()
}

// FailedInput returns the error for the violations of the probe's input, which what describes. A crash or a halt explains the others.
func FailedInput(what string, all record.Violations, logs map[string]string, report func()) error {
	v := cmp.Or(all.First(func(v *record.Violation) bool { return v.Check == record.Crash || v.Signature().Halts() }), all[0])
	return &InputError{Reason: what + " fails there: " + v.Cause, Signature: v.Signature(), Logs: logs, Report: report}
}

func (e *InputError) Error() string { return e.Reason }

// IsUnsuited reports whether the way in which a build is run rules virtual time out.
func (b *Build) IsUnsuited(ctx context.Context) bool { return unsuited(ctx, b.Driver, b.Hook) != nil }

var errVaries = errors.New("two runs with one seed get different replies")

// Probe checks that a build can take turns, that is, run in virtual time. It returns the path of the library to preload, or an error that says why
// the build cannot.
func (b *Build) Probe(ctx context.Context) (library string, err error) {
	if err := unsuited(ctx, b.Driver, b.Hook); err != nil {
		return "", err
	}
	if library, err = Library(ctx); err != nil {
		return "", err
	}
	if err := b.checkStart(ctx, library); err != nil {
		return "", err
	}
	if b.Run == nil {
		return library, nil
	}
	d := register.Unwatched(b.Driver)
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

// checkStart starts a server with the library. The library may be why it crashes, so a crash is entered in the register only if a second start does
// not repeat it.
func (b *Build) checkStart(ctx context.Context, library string) error {
	start := func() error {
		return check(ctx, Config{Library: library, TurnLimit: b.TurnLimit}, register.Unwatched(b.Driver))
	}
	err := start()
	first, hasEnded := errors.AsType[*endedError](err)
	if !hasEnded || !first.exit.Failed() {
		return err
	}
	probing, build := b.probingStart(ctx), register.BuildOf(b.Driver)
	cleared := build.SuspectIn(probing, failure.Exit(first.exit), first.exit.Error())
	if err = start(); ctx.Err() != nil {
		return err
	}
	if _, repeats := errors.AsType[*endedError](err); !repeats {
		build.Add(probing, failure.Exit(first.exit), first.exit.Error())
	}
	cleared()
	return err
}

// probingStart returns the context for the failures of a server that starts in virtual time.
func (b *Build) probingStart(ctx context.Context) context.Context {
	return register.Probing(ctx, "a start in virtual time", func(ctx context.Context, d oracle.Driver) {
		_, err := (&Build{Driver: d, Hook: b.Hook, TurnLimit: b.TurnLimit}).Probe(ctx)
		enterStall(ctx, d, err)
	})
}

// Pair is the builds of a campaign.
type Pair struct {
	// Reference is nil if the campaign has no live reference.
	Target, Reference *Build
	Kind              refkind.Kind
}

// Probed is the result of [Pair.Probe].
type Probed struct {
	// Library is the path of the library to preload. It is set if the target can run in virtual time.
	Library string
	// Target and Reference say why that build cannot run in virtual time. Each is nil if the build can.
	Target, Reference error
	// Blamed is set if the error in Target counts against the target, so that the campaign must not pass.
	Blamed bool

	kind refkind.Kind
}

// ProbeRounds is how often the target must fail the probe before it is said to be unable to run in virtual time.
const ProbeRounds = 3

// Probe probes both builds. The preloaded library behaves the same in every run, so a failure of the target that a later round does not show is the
// target's own. That failure is reported, as is a failure that also shows in real time. Neither kind keeps the episodes from running in virtual time.
// Later rounds have no breakpoints. A crash that those cause is thus reported too, and triage clears the target of it.
func (p Pair) Probe(ctx context.Context) (got Probed) {
	got.kind = p.Kind
	library, err := p.Target.Probe(ctx)
	if p.Reference != nil {
		_, got.Reference = p.Reference.Probe(ctx)
		p.Reference.failsWithoutLibrary(ctx, got.Reference) // records the reference's failures for the judge
	}
	if p.Target.failsWithoutLibrary(ctx, err) {
		err = nil
	}
	first, unarmed := err, register.BuildOf(p.Target.Driver).Breakpoints.Without(ctx)
	for round := 1; round < ProbeRounds && p.deservesRound(ctx, err, got.Reference); round++ {
		if library, err = p.Target.Probe(unarmed); err == nil {
			p.Target.report(ctx, first)
		}
	}
	if got.Target, got.Blamed = err, p.blames(ctx, err, got.Reference); err == nil {
		got.Library = library
	}
	return got
}

// report passes a failure in the probe on to triage, if a later round of the probe has not shown it. A stall while the server starts has no input to
// rerun, so it is entered in the run's register of failures instead.
func (b *Build) report(ctx context.Context, err error) {
	if failed, ok := errors.AsType[*InputError](err); ok {
		failed.Report()
	} else {
		enterStall(b.probingStart(ctx), b.Driver, err)
	}
}

// enterStall enters a hang or a stall in the register that records the failures of d's build. It does nothing for any other error.
func enterStall(ctx context.Context, d oracle.Driver, err error) {
	if errors.Is(err, ErrStalled) {
		register.BuildOf(d).Add(ctx, Halted(err, "").Signature(), err.Error())
	}
}

// Why puts the reasons of both builds into one error. It is nil if both can run in virtual time.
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

// isFatal reports whether a server has crashed or hung on the input of the probe. A stall does not count: the preloaded library may cause one, so it
// proves nothing without another build to compare with.
func isFatal(err error) bool { return stops(err) && signatureOf(err) != failure.Stall }

// deservesRound reports whether the target's failure in the probe is serious enough to probe again, to see whether the failure repeats.
func (p Pair) deservesRound(ctx context.Context, target, reference error) bool {
	return ctx.Err() == nil && (stops(target) || errors.Is(target, ErrStalled) || p.blames(ctx, target, reference))
}

// blames reports whether the result of the probe counts against the target. It does if only the target crashes or hangs. It also
// does if the target should be able to run in virtual time, and cannot although the other of two builds can.
func (p Pair) blames(ctx context.Context, target, reference error) bool {
	switch {
	case target == nil || ctx.Err() != nil:
		return false
	case p.Kind != refkind.OtherBuild || reference != nil:
		return isFatal(target) && !stops(reference)
	}
	return isFatal(target) || p.Target.shouldTakeTurns(ctx, target)
}

// shouldTakeTurns reports whether a server has Redis's event loop, and is run in a way that allows virtual time. err is the error of the server's
// probe.
func (b *Build) shouldTakeTurns(ctx context.Context, err error) bool {
	if b.IsUnsuited(ctx) || errors.Is(err, errProxied) {
		return false
	}
	return signatureOf(err) != "" || errors.Is(err, errVaries) || b.hasEventLoop(ctx) // the first two imply that the library works
}

// hasEventLoop reports whether INFO names the back end that Redis's event loop has on Linux.
func (b *Build) hasEventLoop(ctx context.Context) bool {
	n, err := feature.Start(ctx, b.Driver, oracle.NodeSpec{Name: "probe"})
	if err != nil {
		return false // the first episode reports a server that does not start
	}
	defer func() { _ = n.Stop() }() // the driver's Close reports a node that is left over
	conn, err := client.Dial(ctx, n.Addr(), b.TurnLimit)
	if err != nil {
		return false
	}
	defer conn.Close()
	reply, _ := conn.Do("INFO", "server") // a server without INFO does not have Redis's loop
	return state.ParseInfo(reply)["multiplexing_api"] == "epoll"
}

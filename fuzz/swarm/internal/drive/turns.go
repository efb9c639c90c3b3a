package drive

import (
	"context"
	_ "embed"
	"errors"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slotdiff/slotdiff/fuzz/internal/trace"
	"github.com/slotdiff/slotdiff/fuzz/internal/virtual"
	"github.com/slotdiff/slotdiff/internal/harness/register"
)

// This file finds out which servers and which traces can run in virtual time.

// StartsThreads reports whether a directive's value gives a server threads that cannot take turns. I/O threads spin while they wait.
func StartsThreads(name, value string) bool {
	return strings.EqualFold(name, "io-threads") && value != "1" || strings.EqualFold(name, virtual.AllocatorThread) && value != "no"
}

// NeedsRealTime reports whether a trace has TLS, threads that cannot take turns, background load or earlier episodes.
func NeedsRealTime(t *trace.Trace) bool {
	if t.TLS || slices.ContainsFunc(t.Start, func(d [2]string) bool { return StartsThreads(d[0], d[1]) }) {
		return true
	}
	return slices.ContainsFunc(t.Steps, func(s trace.Step) bool {
		if s.Is("CONFIG", "SET") && len(s.Args) > 3 {
			return StartsThreads(s.Args[2], s.Args[3])
		}
		return s.Verb == trace.Load || s.Verb == trace.Reset
	})
}

// TakesTurns reports whether [Server.EnableTurns] has succeeded.
func (s *Server) TakesTurns() bool { return s.library != "" }

// ShouldTakeTurns reports whether a server has Redis's event loop and is run in a way that allows virtual time. err is that of its probe.
func (s *Server) ShouldTakeTurns(ctx context.Context, err error) bool {
	return (s.hasEventLoop || s.TakesTurns()) && virtual.Unsuited(ctx, s.Driver, s.Hook) == nil && !errors.Is(err, virtual.ErrProxied)
}

// EnableTurns lets the server run traces in virtual time, or says why it cannot. Otherwise all of them run in real time. Other probes have started
// the server without the preload library, so a failure to start with it is not entered in the register.
func (s *Server) EnableTurns(ctx context.Context) (err error) {
	if err := virtual.Unsuited(ctx, s.Driver, s.Hook); err != nil {
		return err
	}
	config := s.virtualConfig(ctx, 0, Patience)
	if config.Library, err = virtual.Library(ctx); err != nil {
		return err
	}
	if err := virtual.Check(ctx, config, register.Unwatched(s.Driver)); err != nil {
		return err
	}
	s.library = config.Library
	return nil
}

// DisableTurns undoes [Server.EnableTurns].
func (s *Server) DisableTurns() { s.library = "" }

//go:embed probe.trace
var probeTrace string

// ProbeTrace returns the trace of [Server.Repeats].
func ProbeTrace() *trace.Trace {
	t, err := trace.Parse("probe.trace", probeTrace)
	if err != nil {
		panic(err)
	}
	return t
}

// ProbeError says that the probe's trace has failed a check.
type ProbeError struct{ *Result }

func (e ProbeError) Error() string { return "a simple trace fails there: " + e.Violations[0].Cause }

// Repeats runs a trace twice in virtual time, and returns an error unless both runs complete with the same replies. The preload library may be to
// blame for a [ProbeError], so it is for the caller to enter it in the register.
func (s *Server) Repeats(ctx context.Context) error {
	unwatched := *s
	unwatched.Driver = register.Unwatched(s.Driver)
	var runs [2]*Result
	var both errgroup.Group
	for i := range runs {
		both.Go(func() (err error) {
			runs[i], err = runInWorld(ctx, &unwatched, nil, ProbeTrace(), Options{Transcribe: true})
			switch {
			case err != nil || runs[i].Complete:
				return err
			case runs[i].Violations == nil:
				return errors.New("a simple trace ends early there")
			}
			return ProbeError{runs[i]}
		})
	}
	if err := both.Wait(); err != nil {
		return err
	}
	if runs[0].Transcript.Diff(&runs[1].Transcript) != "" {
		return errors.New("two runs with one seed get different replies")
	}
	return nil
}
